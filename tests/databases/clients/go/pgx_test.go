package main

// tests/databases/sql_clients_test.ts starts the servers for these tests.

import (
	"crypto/rand"
	"database/sql"
	"errors"
	"math"
	"net/url"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"orrery"
	"orrery/orrerytest"
)

const awkward = `it's $1 "ü" \ --`

var (
	client = must(orrery.NewClient(orrery.ClientOptions{URL: os.Getenv("NODE_URL")}))
	repeat = orrery.JobType[string, string]{Name: "payload"}
)

func equal[T any](t *testing.T, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// errorAs panics if a call hasn't failed with an E.
func errorAs[E error](_ any, err error) (found E) {
	if !errors.As(err, &found) {
		panic(err)
	}
	return found
}

func TestPgx(t *testing.T) {
	for server, modes := range map[string][]string{
		"DATABASE_URL": {"cache_statement", "describe_exec", "simple_protocol"},
		"BOUNCER_URL":  {"cache_describe", "exec", "simple_protocol"},
	} {
		for _, mode := range modes {
			t.Run(server+" "+mode, func(t *testing.T) {
				t.Parallel()
				pool := must(pgxpool.New(t.Context(), os.Getenv(server)+"?default_query_exec_mode="+mode))
				testCommitAndRollback(t, pool)
				testErrors(t, pool)
				testKeys(t, pool)
				testManualsTransaction(t, pool)
				pool.Close()
			})
		}
	}
}

func testCommitAndRollback(t *testing.T, pool *pgxpool.Pool) {
	ctx, job := t.Context(), repeat.Request(awkward, nil)
	tx := must(pool.Begin(ctx))
	rolledBack := must(orrery.SubmitPgx(ctx, tx, job))
	must(0, tx.Rollback(ctx))

	conn := must(pool.Acquire(ctx))
	defer conn.Release()
	tx = must(pool.Begin(ctx))
	ids := []string{must(orrery.SubmitPgx(ctx, tx, job)), must(orrery.SubmitPgx(ctx, conn.Conn(), job))}
	must(0, tx.Commit(ctx))
	for _, id := range ids {
		equal(t, must(repeat.Job(client, id).Result(ctx)), awkward)
	}
	equal(t, errorAs[*orrery.RefusedError](repeat.Job(client, rolledBack).Get(ctx)).Status, 404)
}

func testErrors(t *testing.T, pool *pgxpool.Pool) {
	ctx := t.Context()
	tx := must(pool.Begin(ctx))
	_, err := orrery.SubmitPgx(ctx, tx, orrery.JobRequest{Name: "payload", Payload: math.NaN()})
	equal(t, strings.Contains(err.Error(), "can't be sent as JSON"), true)
	refusal := errorAs[*pgconn.PgError](orrery.SubmitPgx(ctx, tx, repeat.Request("", &orrery.SubmitOptions{Priority: 10})))
	equal(t, refusal.Message, "orrery.submit: priority must be a whole number from 0 to 9")
	equal(t, tx.Commit(ctx), pgx.ErrTxCommitRollback)
	_, err = orrery.SubmitPgx(ctx, tx, repeat.Request("", nil))
	equal(t, errors.Is(err, pgx.ErrTxClosed), true)

	query, args, _ := repeat.Request("", nil).SQL(`o"ther`)
	equal(t, errorAs[*pgconn.PgError](pool.Exec(ctx, query, args...)).Message, `schema "o"ther" does not exist`)
}

func testKeys(t *testing.T, pool *pgxpool.Pool) {
	ctx, key := t.Context(), rand.Text()
	conn := must(pool.Acquire(ctx))
	defer conn.Release()
	submit := func(payload string, options orrery.SubmitOptions) (string, error) {
		options.Delay = time.Hour
		return orrery.SubmitPgx(ctx, conn, repeat.Request(payload, &options))
	}
	must(submit("", orrery.SubmitOptions{ID: key}))
	equal(t, errorAs[*pgconn.PgError](submit("", orrery.SubmitOptions{ID: key})).Code, "23505")
	once := orrery.SubmitOptions{IdempotencyKey: key}
	equal(t, must(submit("", once)), must(submit("", once)))

	unique := orrery.SubmitOptions{Unique: &orrery.Unique{Key: key}, Tags: []string{key}}
	first := repeat.Job(client, must(submit("first", unique)))
	eventually(t, func() bool { return must(client.FindUnique(ctx, key, "")) != nil })
	second := must(submit("second", unique))
	eventually(t, func() bool { return strings.Contains(strings.Join(must(first.Logs(ctx)), ""), second) })
	var payloads []string
	for job, err := range client.Jobs(ctx, url.Values{"tag": {key}}) {
		payloads = append(payloads, string(must(job, err).Payload))
	}
	equal(t, payloads, []string{`"first"`})
}

func eventually(t *testing.T, holds func() bool) {
	t.Helper()
	for limit := time.Now().Add(90 * time.Second); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(limit) {
			t.Fatal("the condition never held")
		}
	}
}

func TestATestSeesTheJobsOfATransaction(t *testing.T) {
	ctx, job := t.Context(), orrery.JobType[string, orrery.NoResult]{Name: "uncommitted"}
	tx := must(must(pgx.Connect(ctx, os.Getenv("DATABASE_URL"))).Begin(ctx))
	defer tx.Rollback(ctx)
	sqlTx := must(must(sql.Open("postgres", os.Getenv("DATABASE_URL")+"?sslmode=disable")).BeginTx(ctx, nil))
	equal(t, orrerytest.Payloads(t, orrerytest.SubmittedPgx(t, tx), job), nil)
	must(orrery.SubmitPgx(ctx, tx, job.Request(awkward, nil)))
	must(orrery.SubmitPgx(ctx, tx, job.Request("b", nil)))
	must(job.SubmitIn(ctx, sqlTx, "c", nil))
	equal(t, orrerytest.Payloads(t, orrerytest.SubmittedPgx(t, tx), job), []string{awkward, "b"})
	equal(t, orrerytest.Payloads(t, orrerytest.SubmittedIn(t, sqlTx), job), []string{"c"})
}

package orrery

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"reflect"
	"strings"
)

// Querier is a connection to the PostgreSQL database of Orrery's store: usually a [*sql.Tx].
// A [*sql.DB] is refused, because it would commit the job at once. For pgx, see [SubmitPgx].
type Querier interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// PgxQuerier is a pgx.Tx or a *pgx.Conn. Go infers R as pgx.Row, so this module doesn't
// depend on pgx.
type PgxQuerier[R Row] interface {
	QueryRow(ctx context.Context, query string, args ...any) R
}

// Row is the result of a query for one row.
type Row interface {
	Scan(dest ...any) error
}

// SubmitIn submits a job in tx and returns its id. The job exists if and only if tx commits. It
// needs PostgreSQL as the store, in the schema "orrery"; for another one, see [JobRequest.SubmitIn].
//
// If another job has its Unique key, no job is created, and that job's log says so. To have it run
// after that job, set OnConflict to [OnConflictQueueOne].
func (t JobType[P, R]) SubmitIn(ctx context.Context, tx Querier, payload P, options *SubmitOptions) (string, error) {
	return t.Request(payload, options).SubmitIn(ctx, tx, "")
}

// SubmitIn submits the job in tx and returns its id. schema is the store's; "" means "orrery".
func (j JobRequest) SubmitIn(ctx context.Context, tx Querier, schema string) (string, error) {
	if _, isPool := tx.(*sql.DB); isPool {
		return "", errPool("SubmitIn", "the *sql.Tx of db.BeginTx")
	}
	return submitBySQL(ctx, tx.QueryRowContext, j, schema)
}

// SubmitPgx is [JobType.SubmitIn] for pgx. It refuses a pool, which would commit the job at once.
// For a pgx.Batch, or another schema than "orrery", see [JobRequest.SQL].
//
//	id, err := orrery.SubmitPgx(ctx, tx, sendInvoice.Request(invoice, nil))
func SubmitPgx[R Row](ctx context.Context, tx PgxQuerier[R], job JobRequest) (string, error) {
	if reflect.ValueOf(tx).MethodByName("AcquireFunc").IsValid() { // Of pgx's types, only the pool has it.
		return "", errPool("SubmitPgx", "the pgx.Tx of pool.Begin")
	}
	return submitBySQL(ctx, tx.QueryRow, job, "")
}

func errPool(function, instead string) error {
	return fmt.Errorf("orrery: %s got a pool, so the job would exist even if you roll back: pass %s. "+
		"Without a transaction, use Submit", function, instead)
}

// SQL returns the statement that submits the job, and its arguments, for any driver of PostgreSQL. The statement
// returns one row with the job's id. schema is the store's; "" means "orrery".
func (j JobRequest) SQL(schema string) (query string, args []any, err error) {
	payload, err := encodeValue(j.Payload)
	if err != nil {
		return "", nil, fmt.Errorf("orrery: the job %q can't be sent as JSON: %w", j.Name, err)
	}
	options, err := encodeValue(j.Options.fields())
	if err != nil {
		return "", nil, fmt.Errorf("orrery: the options of %q can't be sent as JSON: %w", j.Name, err)
	}
	quoted := `"` + strings.ReplaceAll(cmp.Or(schema, "orrery"), `"`, `""`) + `"`
	// All arguments are text, so a driver can send them without preparing the statement.
	query = "select " + quoted +
		".submit($1::text, $2::text, idempotency_key => nullif($3::text, ''), options => $4::text::jsonb)"
	return query, []any{j.Name, string(payload), j.Options.IdempotencyKey, string(options)}, nil
}

func submitBySQL[R Row](ctx context.Context, queryRow func(context.Context, string, ...any) R, job JobRequest, schema string) (string, error) {
	query, args, err := job.SQL(schema)
	if err != nil {
		return "", err
	}
	var id string
	if err := queryRow(ctx, query, args...).Scan(&id); err != nil {
		return "", fmt.Errorf("orrery: submitting %q: %w", job.Name, err)
	}
	return id, nil
}

package manual

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"orrery"
)

// post refuses a request at once, and is slow to confirm one that it has accepted.
func post(ctx context.Context, user string) (*http.Response, error) {
	mails, isLimited := ctx.Value(providerKey{}).(*provider)
	if isLimited && !mails.accepts(user) || !isLimited && effects.try(user) != nil {
		return &http.Response{StatusCode: 429, Header: http.Header{"Retry-After": {"0.5"}}, Body: http.NoBody}, nil
	}
	time.Sleep(30 * time.Millisecond)
	return &http.Response{StatusCode: 200, Body: http.NoBody}, ctx.Err()
}

func sendAll(ctx context.Context, users []string) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, user := range users {
		run := func(ctx context.Context) (any, error) { return nil, send(ctx, user) }
		group.Go(func() error { return errorOf(orrery.StepWith(ctx, "send", run, &orrery.StepOptions[any]{Key: user})) })
	}
	return group.Wait()
}

func TestRateLimitRepeatsOnlyTheRefusedMail(t *testing.T) {
	submit := serve(t, func(ctx context.Context, _ string) error { return sendAll(ctx, users[:3]) })
	effects.restart("b")
	complete(t, submit(""))
	if got, want := effects.restart(""), map[string]int{"a": 1, "b": 2, "c": 1}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// provider accepts four mails a second, and none for the user "blocked".
type provider struct {
	mu       sync.Mutex
	bySecond map[int64]int
	sent     map[string]int
}

type providerKey struct{}

func (p *provider) accepts(user string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	second := time.Now().Unix()
	if user == "blocked" || p.bySecond[second] == 4 {
		return false
	}
	p.bySecond[second]++
	p.sent[user]++
	return true
}

// The provider's seconds are real ones, so only a long run has the recipe's own limit and hundreds of mails.
func TestRateLimitEndsOnlyTheJobThatIsAlwaysRefused(t *testing.T) {
	type load struct{ jobs, mailsEach int }
	loads, options := []load{{36, 1}, {1, 36}}, &orrery.SubmitOptions{MaxPostponements: 5}
	if os.Getenv("ORRERY_TESTS") == "long" {
		loads, options = []load{{250, 1}, {1, 150}}, nil
	}
	for _, load := range loads {
		t.Run(fmt.Sprintf("%d jobs of %d mails", load.jobs, load.mailsEach), func(t *testing.T) {
			t.Parallel()
			mails := &provider{bySecond: map[int64]int{}, sent: map[string]int{}}
			job := newsletter
			job.Name, job.Queue = rand.Text(), rand.Text()
			worker := must(orrery.NewWorker(client, orrery.WorkerOptions{
				Concurrency: 50, Logger: slog.New(slog.DiscardHandler),
				Handlers: []orrery.Handler{job.HandleNoResult(func(ctx context.Context, users []string) error {
					return sendAll(context.WithValue(ctx, providerKey{}, mails), users)
				})},
			}))
			check(worker.Start(t.Context()))
			defer worker.Stop(t.Context())
			var good []*orrery.JobHandle[orrery.NoResult]
			want := map[string]int{}
			for range load.jobs {
				var users []string
				for range load.mailsEach {
					user := fmt.Sprint(len(want))
					users, want[user] = append(users, user), 1
				}
				good = append(good, must(job.Submit(t.Context(), client, users, options)))
			}
			blocked := must(job.Submit(t.Context(), client, []string{"blocked"}, options))
			for _, one := range good {
				must(one.Result(t.Context()))
				if lines := fmt.Sprint(must(one.Logs(t.Context()))); strings.Contains(lines, "may be wrong") {
					t.Errorf("a good job has the log %s", lines)
				}
			}
			if _, err := blocked.Result(t.Context()); !strings.Contains(fmt.Sprint(err), "maxPostponements") {
				t.Errorf("the job that is always refused has ended with %v", err)
			}
			if !maps.Equal(mails.sent, want) {
				t.Errorf("the provider has sent %v", mails.sent)
			}
		})
	}
}

// tests/sdk/go_manual_test.ts appends the example of docs/go/retries.md.

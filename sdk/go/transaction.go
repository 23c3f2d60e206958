package orrery

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"strings"
)

// Querier is a connection to the PostgreSQL database of Orrery's store: usually a [*sql.Tx].
type Querier interface {
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

// SubmitIn submits a job in tx and returns its id. The job exists if and only if tx commits. It
// needs PostgreSQL as the store, in the schema "orrery"; for another one, see [JobRequest.SubmitIn].
//
// If another job has its Unique key, no job is created, and that job's log says so. To have it run
// after that job, set OnConflict to "queue-one".
func (t JobType[P, R]) SubmitIn(ctx context.Context, tx Querier, payload P, options *SubmitOptions) (string, error) {
	return t.Request(payload, options).SubmitIn(ctx, tx, "")
}

// SubmitIn submits the job in tx and returns its id. schema is the store's; "" means "orrery".
func (j JobRequest) SubmitIn(ctx context.Context, tx Querier, schema string) (string, error) {
	payload, err := encodeValue(j.Payload)
	if err != nil {
		return "", fmt.Errorf("orrery: the job %q can't be sent as JSON: %w", j.Name, err)
	}
	options, err := encodeValue(j.Options.fields())
	if err != nil {
		return "", fmt.Errorf("orrery: the options of %q can't be sent as JSON: %w", j.Name, err)
	}
	quoted := `"` + strings.ReplaceAll(cmp.Or(schema, "orrery"), `"`, `""`) + `"`
	query := "select " + quoted +
		".submit($1::text, $2::text, idempotency_key => nullif($3::text, ''), options => $4::text::jsonb)"
	var id string
	row := tx.QueryRowContext(ctx, query, j.Name, string(payload), j.Options.IdempotencyKey, string(options))
	if err := row.Scan(&id); err != nil {
		return "", fmt.Errorf("orrery: submitting %q: %w", j.Name, err)
	}
	return id, nil
}

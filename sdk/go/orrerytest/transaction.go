package orrerytest

import (
	"encoding/json"
	"testing"

	"orrery"
)

const submittedQuery = `select coalesce(json_agg(array[id, request, payload] order by n), '[]')::text from orrery.inbox`

// SubmittedIn returns the jobs that were submitted by SQL, as far as tx sees them and no node has taken them yet.
// So use a test database without a node: `orrery prepare-store` creates the schema "orrery" there, and tx needs
// the same role.
func SubmittedIn(t testing.TB, tx orrery.Querier) []Submission {
	t.Helper()
	return scanSubmissions(t, tx.QueryRowContext(t.Context(), submittedQuery))
}

// SubmittedPgx is [SubmittedIn] for pgx.
func SubmittedPgx[R orrery.Row](t testing.TB, tx orrery.PgxQuerier[R]) []Submission {
	t.Helper()
	return scanSubmissions(t, tx.QueryRow(t.Context(), submittedQuery))
}

func scanSubmissions(t testing.TB, row orrery.Row) (jobs []Submission) {
	t.Helper()
	var text string
	var calls [][3]string
	check(t, row.Scan(&text))
	check(t, json.Unmarshal([]byte(text), &calls))
	for _, columns := range calls {
		job, err := readSubmission([]byte(columns[1]))
		check(t, err)
		job.ID, job.Payload = columns[0], json.RawMessage(columns[2])
		jobs = append(jobs, job)
	}
	return jobs
}

package orrery

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"log"
	"strings"
	"testing"
)

type fakeRow struct{}

func (fakeRow) Scan(...any) error { return nil }

type fakePgxTx struct{}

func (fakePgxTx) QueryRow(context.Context, string, ...any) fakeRow { return fakeRow{} }

type fakePgxPool struct{ fakePgxTx }

func (*fakePgxPool) AcquireFunc() {}

type noDatabase struct{ driver.Connector }

func (noDatabase) Connect(context.Context) (driver.Conn, error) {
	return nil, errors.New("no database")
}

func TestAPoolInPlaceOfATransactionCausesOneWarning(t *testing.T) {
	var logged strings.Builder
	defer log.SetOutput(log.Writer())
	log.SetOutput(&logged)
	warnedOfPool.Clear()
	ctx, job, db := t.Context(), JobRequest{Name: "mail"}, sql.OpenDB(noDatabase{})
	must(SubmitPgx(ctx, fakePgxTx{}, job))
	equal(t, strings.Contains(logged.String(), "got a pool"), false)
	for range 2 {
		must(SubmitPgx(ctx, &fakePgxPool{}, job))
		_, err := job.SubmitIn(ctx, db, "")
		contains(t, err.Error(), "no database")
	}
	equal(t, strings.Count(logged.String(), "SubmitPgx got a pool"), 1)
	equal(t, strings.Count(logged.String(), "SubmitIn got a pool"), 1)
	equal(t, db.Close(), nil)
}

package orrery

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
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

func TestAPoolInPlaceOfATransactionIsRefused(t *testing.T) {
	ctx, job, db := t.Context(), JobRequest{Name: "mail"}, sql.OpenDB(noDatabase{})
	must(SubmitPgx(ctx, fakePgxTx{}, job))
	_, err := SubmitPgx(ctx, &fakePgxPool{}, job)
	contains(t, err.Error(), "SubmitPgx got a pool")
	_, err = job.SubmitIn(ctx, db, "")
	contains(t, err.Error(), "pass the *sql.Tx of db.BeginTx")
	equal(t, db.Close(), nil)
}

package orrery

import (
	"context"
	"testing"
)

func TestAParentWhoseResultIsLeftOutSaysSo(t *testing.T) {
	told := `{"large":{"state":"completed","omitted":true},"zero":{"state":"completed","result":0}}`
	ctx := context.WithValue(t.Context(), attemptKey{}, &attempt{assignment: &assignment{Parents: told}})
	parents := must(Parents[int](ctx))
	equal(t, parents["large"].Omitted, true)
	equal(t, parents["zero"].Omitted, false)
}

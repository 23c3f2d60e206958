package orrery

import (
	"fmt"
	"testing"
	"time"
)

type uuid [16]byte

func (u uuid) String() string { return fmt.Sprintf("%x-%x", u[:1], u[1:2]) }

func TestKeyIsTextDigitsOrAUUID(t *testing.T) {
	for key, want := range map[any]string{StateFailed: "failed", 0: "0", uint64(1 << 63): "9223372036854775808", time.March: "3", uuid{1, 2}: "01-02"} {
		equal(t, must(keyText(key)), want)
	}
}

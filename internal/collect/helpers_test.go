package collect

import (
	"testing"
)

func digestKey() []byte { return []byte("a test's key") }

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

package worker

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/ledger"
	"github.com/etcd-drill/etcd-drill/recovery"
)

// A cluster whose machines are replaced and never repaired comes to know tens of thousands of members.
func TestAnAnswerMayNameManyMembers(t *testing.T) {
	said := Response{Source: &recovery.Source{Path: "backup.db"}}
	for id := range identity.MemberID(100_000) {
		said.Source.Members = append(said.Source.Members, ledger.MemberSeat{ID: 1<<63 + id})
	}
	var heard Response
	if err := Decode(encoded(t, said), &heard); err != nil || !reflect.DeepEqual(heard, said) {
		t.Errorf("got %v", err)
	}
}

func TestAMessageThatIsCutIsNotCalledTooLong(t *testing.T) {
	var heard Response
	truncated := encoded(t, Response{Forked: true})
	truncated.Truncate(truncated.Len() - 1)
	if err := Decode(truncated, &heard); err == nil || errors.Is(err, ErrTooLong) {
		t.Errorf("got %v", err)
	}
	long := Response{Failure: &Failure{Why: strings.Repeat(" ", maxMessageBytes)}}
	if err := Decode(encoded(t, long), &heard); !errors.Is(err, ErrTooLong) {
		t.Errorf("got %v, want ErrTooLong", err)
	}
}

func encoded(t *testing.T, message any) *bytes.Buffer {
	t.Helper()
	var buffer bytes.Buffer
	if err := Encode(&buffer, message); err != nil {
		t.Fatal(err)
	}
	return &buffer
}

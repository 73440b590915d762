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

// A cluster whose machines are replaced rather than repaired can accumulate tens of thousands of members.
func TestResponseWithManyMembers(t *testing.T) {
	sent := Response{Source: &recovery.Source{Path: "backup.db"}}
	for id := range identity.MemberID(100_000) {
		sent.Source.Members = append(sent.Source.Members, ledger.MemberSeat{ID: 1<<63 + id})
	}
	var received Response
	if err := Decode(encoded(t, sent), &received); err != nil || !reflect.DeepEqual(received, sent) {
		t.Errorf("got error %v or a different response, want an identical response", err)
	}
}

func TestDecodeDistinguishesTruncatedFromTooLong(t *testing.T) {
	var received Response
	truncated := encoded(t, Response{Forked: true})
	truncated.Truncate(truncated.Len() - 1)
	if err := Decode(truncated, &received); err == nil || errors.Is(err, ErrTooLong) {
		t.Errorf("got %v, want an error other than ErrTooLong", err)
	}
	long := Response{Failure: &Failure{Why: strings.Repeat(" ", maxMessageBytes)}}
	if err := Decode(encoded(t, long), &received); !errors.Is(err, ErrTooLong) {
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

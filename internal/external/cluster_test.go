package external

import (
	"reflect"
	"testing"

	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

func TestAMemberIsAskedAtOneEndpoint(t *testing.T) {
	a, again := fetch.MemberStatus{Endpoint: "a", Member: 1}, fetch.MemberStatus{Endpoint: "a2", Member: 1}
	b := fetch.MemberStatus{Endpoint: "b", Member: 2}
	mute, deaf := fetch.MemberStatus{Endpoint: "m", Fault: "mute"}, fetch.MemberStatus{Endpoint: "d", Fault: "deaf"}
	got := dedupeByMember([]fetch.MemberStatus{mute, a, again, b, deaf})
	if want := []fetch.MemberStatus{mute, a, b, deaf}; !reflect.DeepEqual(got, want) {
		t.Errorf("%+v, want %+v", got, want)
	}
}

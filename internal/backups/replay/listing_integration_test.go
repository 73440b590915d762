//go:build integration

package replay

import (
	"fmt"
	"slices"
	"testing"
)

func listed(t *testing.T, o Options, base, l raftLog) Result {
	t.Helper()
	result, err := Run(t.Context(), withTools(o, []string{backupOf(t, base), stopped(t, 1, l, l.last())}))
	check(t, err)
	return result
}

func TestCascadeIsOneRow(t *testing.T) {
	t.Parallel()
	const (
		definition = "/registry/apiextensions.k8s.io/customresourcedefinitions/relics.shop.example"
		dependent  = "k8s\x00\x12\x08\x0a\x06\x6a\x04\x22\x02r1" // only metadata.ownerReferences[0].uid is set
	)
	base := soleVoter().put(definition, "/registry/shop.example/relics/b/r2", "/registry/secrets/a/unrelated").request(
		putRequest("/registry/shop.example/relics/a/r1", `{"metadata":{"uid":"r1"}}`),
		putRequest("/registry/configmaps/a/dependent", dependent),
	)
	l := base.request(putRequest(definition, `{"metadata":{"deletionTimestamp":"2026-01-02T03:04:05Z"}}`)) // revision 7
	for _, key := range []string{
		"/registry/shop.example/relics/a/r1", "/registry/shop.example/relics/b/r2", definition, "/registry/configmaps/a/dependent",
		"/registry/secrets/a/unrelated",
	} {
		l = l.request(deleteRequest(key, ""))
	}
	var got []string
	for _, d := range listed(t, Options{}, base, l).Deletions {
		got = append(got, fmt.Sprintf("%d %d %s%s", d.BeforeRevision, d.Keys, d.Definition, d.Namespace))
	}
	if want := []string{"7 4 relics.shop.example", "12 1 a"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestPrefixListsEveryChange(t *testing.T) {
	t.Parallel()
	base := soleVoter().put("/app/a")
	l := base.put("/app/a", "/other", "/app/b").request(compaction(5), deleteRequest("/app/a", ""))
	want := []Change{
		{Revision: 3, Key: "/app/a", Kind: "updated"},
		{Revision: 5, Key: "/app/b", Kind: "created"},
		{Revision: 6, Key: "/app/a", Kind: "deleted"},
	}
	if got := listed(t, Options{Prefix: "/app/"}, base, l).Changes; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

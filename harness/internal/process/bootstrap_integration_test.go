//go:build integration

package process_test

import (
	"context"
	"encoding/json"
	"net/http"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/version"
	"golang.org/x/mod/semver"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// hookedSite is a site that calls beforeStart with a node's name before it starts that node.
type hookedSite struct {
	harness.Site
	beforeStart func(name string)
}

func (s *hookedSite) NewNode(ctx context.Context, spec harness.NodeSpec) (harness.Node, error) {
	node, err := s.Site.NewNode(ctx, spec)
	return hookedNode{Node: node, site: s, name: spec.Name}, err
}

type hookedNode struct {
	harness.Node
	site *hookedSite
	name string
}

func (n hookedNode) Start(ctx context.Context) error {
	n.site.beforeStart(n.name)
	return n.Node.Start(ctx)
}

// prepareHooked prepares a new cluster of three members, which it also returns in the order of their peer URLs.
func prepareHooked(t *testing.T) (site *hookedSite, cluster *harness.Cluster, members []*harness.Member) {
	t.Helper()
	run, err := harness.NewRun(harness.RunConfig{StateDir: t.TempDir(), WorkDir: filepath.Join(t.TempDir(), "work")})
	check(t, err)
	t.Cleanup(func() { check(t, run.Close(false)) })
	opened, err := open(t).Open(t.Context(), run)
	check(t, err)
	t.Cleanup(func() { check(t, opened.Close(t.Context(), false)) })
	site = &hookedSite{Site: opened}
	layout, err := harness.NewLayout(site, 3, identity.FreshToken())
	check(t, err)
	slices.SortFunc(layout.Seats, func(a, b harness.Seat) int { return strings.Compare(b.PeerURL, a.PeerURL) })
	cluster, err = harness.Prepare(t.Context(), site, harness.ClusterSpec{Layout: layout})
	check(t, err)
	members = cluster.Members()
	slices.Reverse(members)
	return site, cluster, members
}

func TestMemberWithLowestPeerURLStartsFirst(t *testing.T) {
	site, cluster, members := prepareHooked(t)
	limit := time.Now().Add(time.Second) // on a slow machine, the other members stop waiting
	site.beforeStart = func(name string) {
		if name == members[0].Name() || time.Now().After(limit) {
			return
		}
		if _, err := members[0].ListAsPeer(t.Context()); err != nil {
			t.Errorf("%s starts before the first member responds: %v", name, err)
		}
	}
	check(t, cluster.Start(t.Context()))
}

func TestReadyClusterHasItsVersionDespiteALateMember(t *testing.T) {
	site, cluster, members := prepareHooked(t)
	site.beforeStart = func(name string) {
		if name != members[2].Name() {
			return
		}
		if err := members[0].AwaitReady(t.Context(), cluster.ID(), time.Minute); err != nil {
			t.Error(err)
		}
	}
	check(t, cluster.Start(t.Context()))
	check(t, cluster.AwaitReady(t.Context(), time.Minute))
	for _, m := range members {
		endpoint, err := m.Endpoint(t.Context())
		check(t, err)
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, endpoint.Client+"/version", nil)
		check(t, err)
		response, err := http.DefaultClient.Do(request)
		check(t, err)
		var got version.Versions
		check(t, json.NewDecoder(response.Body).Decode(&got))
		check(t, response.Body.Close())
		if semver.MajorMinor("v"+got.Cluster) != semver.MajorMinor("v"+got.Server) {
			t.Errorf("%s runs etcd %s with cluster version %s", m.Name(), got.Server, got.Cluster)
		}
	}
}

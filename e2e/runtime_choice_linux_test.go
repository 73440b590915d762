//go:build e2e

package e2e

import (
	"bytes"
	"context"
	"encoding/json"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"strings"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/host"
	"github.com/etcd-drill/etcd-drill/internal/ops/doctor"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// userWithRestrictedEngine returns a user of --runtime auto whose engine refuses containers with CAP_SYS_ADMIN, as an authorization plugin
// may.
func userWithRestrictedEngine() user {
	GinkgoHelper()
	requireEngine()
	socket, isLocal := strings.CutPrefix(harness.EngineOf(suite.runtime).Host, "unix://")
	if !isLocal || os.Geteuid() != 0 {
		needs.Missing(GinkgoT(), "root and a local container engine")
	}
	engine := &httputil.ReverseProxy{
		Rewrite: func(r *httputil.ProxyRequest) { r.Out.URL.Scheme, r.Out.URL.Host = "http", "engine" },
		Transport: &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}},
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/containers/create") {
			body, _ := io.ReadAll(r.Body) // the engine rejects a partial request
			if bytes.Contains(body, []byte("SYS_ADMIN")) {
				http.Error(w, "authorization denied by plugin", http.StatusForbidden)
				return
			}
			r.Body = io.NopCloser(bytes.NewReader(body))
		}
		engine.ServeHTTP(w, r)
	}))
	DeferCleanup(server.Close)
	u := newUser()
	u.choice = host.Auto
	u.env = []string{"DOCKER_HOST=tcp://" + server.Listener.Addr().String()}
	return u
}

// stderrOf returns a command's standard error on one line.
func stderrOf(p *invocation) string {
	return strings.Join(strings.Fields(string(p.Err.Contents())), " ")
}

var _ = Describe("--runtime auto on an engine that refuses disk faults", Label("nightly"), func() {
	const why = "runtime process, because .*CAP_SYS_ADMIN.*authorization denied"

	It("selects local processes in a dry run and in doctor, and says why", func(ctx SpecContext) {
		u := userWithRestrictedEngine()
		preview := u.call("rehearse", "--dry-run", "--fault", "lose-power")
		preview.expectExit(ctx, 0)
		Expect(stderrOf(preview)).To(MatchRegexp(why))

		examined := u.call("doctor", "-w", "json")
		examined.expectExit(ctx, 0)
		var diagnosis doctor.Diagnosis
		Expect(json.Unmarshal(examined.Out.Contents(), &diagnosis)).To(Succeed())
		Expect(diagnosis.Findings).To(ContainElements(
			And(HaveField("What", "disk faults"), HaveField("State", doctor.Yes), HaveField("Detail", MatchRegexp(why))),
			And(HaveField("What", "partitions"), HaveField("Detail", "runtime docker")),
		))
	})

	It("selects local processes for a rehearsal, and says why", func(ctx SpecContext) {
		p := userWithRestrictedEngine().rehearse("--fault", "lose-power", "--members", "1")
		p.expectExit(ctx, 0)
		Expect(p.report().Runtime.Name).To(BeEquivalentTo(host.Process))
		Expect(stderrOf(p)).To(MatchRegexp(why))
	})

	It("says once what each runtime lacks if neither has the faults", func(ctx SpecContext) {
		const lacks = "containers: .*authorization denied.* local processes: packet loss"
		u := userWithRestrictedEngine()
		p := u.run("rehearse", "--fault", "lossy-network,lose-power")
		p.expectExit(ctx, 2)
		Expect(stderrOf(p)).To(And(MatchRegexp(lacks), Not(ContainSubstring("--runtime"))))
		preview := u.call("rehearse", "--dry-run", "--fault", "lossy-network,lose-power")
		preview.expectExit(ctx, 0)
		Expect(stderrOf(preview)).To(MatchRegexp("would not start: .*" + lacks))
	})
})

//go:build e2e

package e2e

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"

	. "github.com/onsi/ginkgo/v2"
	. "github.com/onsi/gomega"

	"github.com/etcd-drill/etcd-drill/harness/host"
)

// reachMembers is shell code that connects to every member in $ETCDCTL_ENDPOINTS with etcdctl and with curl, which does not exempt loopback
// from a proxy by itself.
const reachMembers = `
etcdctl --dial-timeout 30s --command-timeout 30s endpoint status
for url in $(echo "$ETCDCTL_ENDPOINTS" | tr , ' '); do
  curl --silent --show-error --fail ${ETCDCTL_CERT:+--cacert "$ETCDCTL_CACERT" --cert "$ETCDCTL_CERT" --key "$ETCDCTL_KEY"} "$url/version"
done
`

// reachDiscovered also connects to the members at the URLs that they advertise.
const reachDiscovered = reachMembers + "etcdctl --dial-timeout 30s --command-timeout 30s endpoint status --cluster\n"

// restoreOneMember is a runbook for a cluster of one member, with or without TLS.
const restoreOneMember = `
etcdutl snapshot restore "$DRILL_BACKUP" --name m1 --data-dir "$DRILL_m1_DATA_DIR.new" --initial-cluster "$DRILL_INITIAL_CLUSTER" \
  --initial-cluster-token restored --initial-advertise-peer-urls "$DRILL_m1_PEER_URL"
nohup etcd $DRILL_m1_FLAGS --data-dir "$DRILL_m1_DATA_DIR.new" >"$DRILL_m1_DATA_DIR.log" 2>&1 &
export ETCDCTL_ENDPOINTS="$DRILL_ENDPOINTS"
`

// fakeAPIServer is a kube-apiserver that only connects to etcd with the flags that it receives, and creates the file "reached" if it can.
const fakeAPIServer = `
[ "$1" != --version ] || { echo Kubernetes v1.36.3; exit; }
for flag; do case $flag in
  --etcd-servers=*) export ETCDCTL_ENDPOINTS="${flag#*=}" ;;
  --etcd-cafile=*) export ETCDCTL_CACERT="${flag#*=}" ;;
  --etcd-certfile=*) export ETCDCTL_CERT="${flag#*=}" ;;
  --etcd-keyfile=*) export ETCDCTL_KEY="${flag#*=}" ;;
esac; done
%s etcdctl --dial-timeout 30s --command-timeout 30s get /registry/namespaces/default --keys-only | grep -q default && touch %s/reached
exit 1
`

// handover is a feature that gives the cluster's address to another program. It runs the feature, and checks that the program got through.
type handover func(ctx SpecContext, u user, args ...string)

func (u user) putScript(name, code string) string {
	GinkgoHelper()
	path := u.put(name, []byte("#!/bin/sh\nset -e\n"+code))
	Expect(os.Chmod(path, 0o700)).To(Succeed())
	return path
}

func handovers() map[string]handover {
	backup := must(filepath.Abs("../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db"))
	etcd := func() string { return "--etcd=" + linked().Version } // the backup's own version would have to be built
	small := []string{"--keys", "100", "--workers", "4"}
	apiServer := func(u user) string {
		return "--kube-apiserver=" + u.putScript("kube-apiserver", fmt.Sprintf(fakeAPIServer, u.program, u.home))
	}
	return map[string]handover{
		"check --verify": func(ctx SpecContext, u user, args ...string) {
			u.run("check", append(args, backup, etcd(), "--verify", u.putScript("verify", reachDiscovered))...).expectExit(ctx, 0)
		},
		"rehearse --verify": func(ctx SpecContext, u user, args ...string) {
			args = append(args, "--recovery", "seed", "--verify", u.putScript("verify", reachDiscovered))
			u.run("rehearse", append(args, small...)...).expectExit(ctx, 0)
		},
		"rehearse --app": func(ctx SpecContext, u user, args ...string) {
			steps := "start|change) etcdctl put /$1 value ;;\ncheck)" + reachDiscovered + ";;"
			u.rehearseApp(steps, append(args, "--app-settle", "1s")...).expectExit(ctx, 0)
		},
		"check --kubernetes": func(ctx SpecContext, u user, args ...string) {
			Eventually(ctx, u.run("check", append(args, backup, etcd(), "--kubernetes", apiServer(u))...).Exited).Should(BeClosed())
			Expect(filepath.Join(u.home, "reached")).To(BeAnExistingFile())
		},
		"open": func(ctx SpecContext, u user, _ ...string) { // it always uses TLS
			Eventually(ctx, u.call("open", backup, etcd(), apiServer(u)).Exited).Should(BeClosed())
			Expect(filepath.Join(u.home, "reached")).To(BeAnExistingFile())
		},
		"rehearse --runbook": func(ctx SpecContext, u user, args ...string) {
			runbook := u.putScript("runbook", restoreOneMember+reachMembers)
			u.run("rehearse", append(append(args, "--runbook", runbook, "--members", "1", "--lose", "all"), small...)...).expectExit(ctx, 0)
		},
	}
}

var _ = Describe("another program reaches the cluster", Label("nightly"), func() { declareHandovers(true) })

// declareHandovers declares either the sample, which has every feature, and both runtimes with and without TLS, or all other
// combinations. Every feature runs with a proxy in the environment, which must not receive any request.
func declareHandovers(sample bool) {
	samples := []string{
		"check --verify, docker, TLS",
		"check --verify, process",
		"check --kubernetes, docker, TLS",
		"rehearse --verify, process, TLS",
		"rehearse --app, docker",
		"rehearse --runbook, process, TLS",
		"open, process, TLS",
	}
	for feature, run := range handovers() {
		for _, runtime := range []host.Choice{host.Docker, host.Process} {
			for suffix, args := range map[string][]string{"": nil, ", TLS": {"--tls"}} {
				name := fmt.Sprintf("%s, %s%s", feature, runtime, suffix)
				if feature == "rehearse --runbook" && runtime == host.Docker || feature == "open" && args == nil {
					continue // these combinations do not exist
				}
				if slices.Contains(samples, name) != sample {
					continue
				}
				if args == nil && strings.HasPrefix(feature, "check") {
					args = []string{"--tls=false"}
				}
				It(name, func(ctx SpecContext) {
					if runtime == host.Docker {
						requireEngine()
					}
					var requests atomic.Int64
					proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
						requests.Add(1)
						w.WriteHeader(http.StatusBadGateway)
					}))
					DeferCleanup(proxy.Close)
					u := newUser()
					u.choice = runtime
					u.env = []string{"no_proxy=", "NO_PROXY="}
					for _, variable := range []string{"http_proxy", "https_proxy", "HTTP_PROXY", "HTTPS_PROXY"} {
						u.env = append(u.env, variable+"="+proxy.URL)
					}
					run(ctx, u, args...)
					Expect(requests.Load()).To(BeZero(), "requests to the proxy")
				})
			}
		}
	}
}

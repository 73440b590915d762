package docker

import (
	"encoding/base64"
	"encoding/json"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/moby/moby/api/types/registry"

	"github.com/etcd-drill/etcd-drill/internal/sys/subprocess"
)

func TestPullUsesDockerLogin(t *testing.T) {
	const login = `{"auth": "dGVzdGVyOnNlY3JldA=="}` // tester:secret
	for name, c := range map[string]struct{ image, config string }{
		"a host":      {"r.example:5000/etcd:1", `{"auths": {"r.example:5000": ` + login + `}}`},
		"a URL":       {"r.example/etcd:1", `{"auths": {"https://r.example/v2/": ` + login + `}}`},
		"Docker Hub":  {"docker.io/team/etcd:1", `{"auths": {"https://index.docker.io/v1/": ` + login + `}}`},
		"a helper":    {"r.example/etcd:1", `{"credHelpers": {"r.example": "test"}}`},
		"a key store": {"r.example/etcd:1", `{"credsStore": "test", "auths": {"r.example": {}}}`},
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			helper := "#!/bin/sh\necho '{\"Username\": \"tester\", \"Secret\": \"secret\"}'\n"
			check(t, subprocess.WriteProgram(filepath.Join(dir, "docker-credential-test"), []byte(helper), 0o700))
			check(t, os.WriteFile(filepath.Join(dir, "config.json"), []byte(c.config), 0o600))
			t.Setenv("DOCKER_CONFIG", dir)
			engine, api := newImageEngine(t)
			engine.registry[c.image] = func(w http.ResponseWriter, r *http.Request, e *imageEngine) {
				var auth registry.AuthConfig
				text, _ := base64.URLEncoding.DecodeString(r.Header.Get(registry.AuthHeader))
				if json.Unmarshal(text, &auth) != nil || auth.Username != "tester" || auth.Password != "secret" {
					denied(w, r, e)
					return
				}
				serves(c.image, "3.7.5")(w, r, e)
			}
			r := runtimeOn(t, api, c.image)
			t.Setenv("PATH", dir)
			_, err := r.Prepare(t.Context(), "")
			check(t, err)
		})
	}
}

// A pull-through cache is silent while it fetches a layer, and nothing can replace an image that the user specified.
func TestPullWaitsForSpecifiedImage(t *testing.T) {
	const image = "r.example/etcd:1"
	engine, api := newImageEngine(t)
	engine.registry[image] = serves(image, "3.7.5")
	r := runtimeOn(t, api, image)
	r.stall = time.Nanosecond
	_, err := r.Prepare(t.Context(), "")
	check(t, err)
}

func TestImageWithoutEtcdutl(t *testing.T) {
	const image = "r.example/etcd:1"
	for version, restorer := range map[string]string{"3.5.21": "etcdctl", "3.6.5": ""} {
		engine, api := newImageEngine(t)
		engine.addImage(image, map[string]string{"etcd": version, "etcdctl": version})
		r := runtimeOn(t, api, image)
		for range 2 { // the second result comes from the cache directory
			r.images = r.newStock()
			prepared, err := r.Prepare(t.Context(), "")
			switch {
			case restorer != "" && (err != nil || prepared.Version != version || prepared.Restorer != restorer):
				t.Errorf("etcd %s: got %+v, %v; want it to restore with %s", version, prepared, err, restorer)
			case restorer == "" && (err == nil || !strings.Contains(err.Error(), "Use --etcd")):
				t.Errorf("etcd %s: got %v, want an error with a remedy", version, err)
			}
		}
	}
}

func TestBinariesThatNoContainerCanRun(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("the test uses its own binary as a Linux binary")
	}
	own, err := os.ReadFile("/proc/self/exe")
	check(t, err)
	for name, c := range map[string]struct {
		header, arch string
		mismatch     bool
	}{
		"macOS":                             {"\xcf\xfa\xed\xfe\x0c\x00\x00\x01", runtime.GOARCH, true},
		"a wrapper script":                  {"#!/bin/sh\n", runtime.GOARCH, true},
		"Linux":                             {string(own[:64]), runtime.GOARCH, false},
		"an engine of another architecture": {string(own[:64]), "mips", true},
	} {
		dir := t.TempDir()
		check(t, subprocess.WriteProgram(filepath.Join(dir, "etcd"), []byte(c.header), 0o700))
		engine, api := newImageEngine(t)
		engine.arch = c.arch
		if reason, err := runtimeOn(t, api, dir).PlatformMismatch(t.Context()); err != nil || (reason != "") != c.mismatch {
			t.Errorf("%s: got %q, %v; want a reason: %t", name, reason, err, c.mismatch)
		}
	}
}

func TestOnlyAChangeIsProgress(t *testing.T) {
	const (
		first  = `{"id": "a", "status": "Downloading", "progressDetail": {"current": 1, "total": 9}}`
		later  = `{"id": "a", "status": "Downloading", "progressDetail": {"current": 2, "total": 9}}`
		other  = `{"id": "b", "status": "Downloading", "progressDetail": {"current": 5, "total": 9}}`
		retry  = `{"id": "a", "status": "Retrying in 5 seconds"}`
		finish = `{"id": "b", "status": "Download complete"}`
	)
	for stream, want := range map[string]int{
		first + first + first:          1,
		first + other + first + other:  2,
		first + retry + first:          1,
		first + later + other + finish: 4,
	} {
		got := 0
		check(t, readMessages(io.NopCloser(strings.NewReader(stream)), func() { got++ }))
		if got != want {
			t.Errorf("got progress %d times, want %d for %s", got, want, stream)
		}
	}
}

//go:build e2e

package damage_test

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/drill/drilltest"
	"github.com/etcd-drill/etcd-drill/internal/protocol"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// ownEntryPoint is a way in which users test their backup and restore code.
type ownEntryPoint struct {
	name string
	run  func(*testing.T, ownDraw, *ownCode) outcome
}

// ownEntryPoints alternates between an application and the workload.
func ownEntryPoints() []ownEntryPoint {
	inGo := func(hasWorkload bool) func(*testing.T, ownDraw, *ownCode) outcome {
		return func(t *testing.T, d ownDraw, code *ownCode) outcome { return runFunctions(t, d, code, hasWorkload) }
	}
	return []ownEntryPoint{
		{name: "functions with an application", run: inGo(false)},
		{name: "commands with a file", run: runCommandsWithFile},
		{name: "commands with the protocol", run: runCommandsWithProtocol},
		{name: "functions with the workload", run: inGo(true)},
	}
}

// The size of the workload.
const (
	ownKeys    = 50
	ownWorkers = 2
)

// rehearseCommands returns the command for a draw, and its run directory.
func rehearseCommands(t *testing.T, d ownDraw, code *ownCode, args ...string) (*exec.Cmd, string) {
	dir := filepath.Join(t.TempDir(), "run")
	backup, restore := serveCommands(t, code)
	common := []string{
		"rehearse", "--quiet", "--out", dir, "--members", fmt.Sprint(d.members), "--seed", fmt.Sprint(d.seed),
		fmt.Sprint("--tls=", d.tls), fmt.Sprint("--auth=", d.auth), "--backup-command", backup, "--restore-command", restore,
	}
	return exec.CommandContext(t.Context(), buildProgram(t), slices.Concat(common, args)...), dir
}

func runCommandsWithFile(t *testing.T, d ownDraw, code *ownCode) outcome {
	file := filepath.Join(t.TempDir(), "draw.yaml")
	text := fmt.Sprintf("keys: %d\nworkers: %d\nsteps:\n  - %s\n", ownKeys, ownWorkers, strings.Join(d.steps(), "\n  - "))
	must(os.WriteFile(file, []byte(text), 0o600))
	cmd, dir := rehearseCommands(t, d, code, "--scenario", file)
	out, err := cmd.CombinedOutput()
	return outcome{isGreen: err == nil, text: string(out)}.stored(t, dir)
}

func runCommandsWithProtocol(t *testing.T, d ownDraw, code *ownCode) outcome {
	cmd, dir := rehearseCommands(t, d, code, "--app", "-")
	requests := value(cmd.StdinPipe())
	responses := json.NewDecoder(value(cmd.StdoutPipe()))
	must(cmd.Start())
	var last protocol.Response
	must(responses.Decode(&last))
	app := ownApplication{config: clientv3.Config{
		Endpoints: slices.Collect(maps.Values(last.Endpoints)),
		TLS:       clientTLS(last.CA, last.Cert, last.Key),
		Username:  last.User,
		Password:  last.Password,
	}}
	for _, step := range append(d.steps(), "finish") {
		if last.Result != "" || app.takesOver(t, step) {
			continue
		}
		value(fmt.Fprintln(requests, step))
		last = protocol.Response{}
		if must(responses.Decode(&last)); last.Error != "" && last.Result == "" {
			t.Errorf("%q was rejected: %s", step, last.Error)
		}
	}
	return outcome{isGreen: cmd.Wait() == nil || last.Result == report.Passed, text: last.Error}.stored(t, dir)
}

// clientTLS returns the configuration for a client's files, or nil if there are none.
func clientTLS(ca, cert, key string) *tls.Config {
	if ca == "" {
		return nil
	}
	return value(transport.TLSInfo{TrustedCAFile: ca, CertFile: cert, KeyFile: key}.ClientConfig())
}

func runFunctions(t *testing.T, d ownDraw, code *ownCode, hasWorkload bool) outcome {
	spec := drill.DefaultSpec()
	spec.Seed = d.seed
	spec.Members = d.members
	spec.TLS = d.tls
	spec.Auth = d.auth
	if hasWorkload {
		spec.Keys = ownKeys
		spec.Workers = ownWorkers
	}
	user := &userTest{TB: t}
	var etcd *drilltest.Cluster
	var wg sync.WaitGroup
	wg.Go(func() {
		etcd = drilltest.Start(user, spec)
		app := ownApplication{config: etcd.Config()}
		code.password = app.config.Password
		etcd.UseBackup(code.save)
		etcd.UseRestore(code.restore)
		if hasWorkload {
			etcd.StartWorkload()
		}
		for _, step := range d.steps() {
			if hasWorkload || !app.takesOver(t, step) {
				etcd.Do(step)
			}
		}
		etcd.Finish()
	})
	if wg.Wait(); etcd == nil {
		t.Fatal(user.failure)
	}
	return outcome{isGreen: user.failure == "", text: user.failure}.stored(t, etcd.Report().Folder)
}

// ownApplication sends the requests that the workload would send, so that the same steps work without the workload.
type ownApplication struct {
	config clientv3.Config
	writes int
}

// takesOver runs a step if it needs the workload, and reports whether it did.
func (a *ownApplication) takesOver(t *testing.T, step string) bool {
	var writes int
	if _, err := fmt.Sscanf(step, "writes: %d", &writes); err != nil && !strings.HasPrefix(step, "request:") {
		return false
	}
	a.config.Logger = zap.NewNop()
	client := value(clientv3.New(a.config))
	defer client.Close() //nolint:errcheck // every request has returned
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	check := func(_ any, err error) {
		if err != nil {
			t.Errorf("the application failed at %q: %v", step, err)
		}
	}
	switch step {
	case putKey:
		check(client.Put(ctx, plainKey, "saved"))
	case attachLease:
		lease, err := client.Grant(ctx, longTTL)
		if check(lease, err); err == nil {
			check(client.Put(ctx, leasedKey, "saved", clientv3.WithLease(lease.ID)))
		}
	case grantRole:
		check(client.UserAdd(ctx, account, "saved"))
		check(client.RoleAdd(ctx, account))
		check(client.RoleGrantPermission(ctx, account, plainKey, "", clientv3.PermissionType(clientv3.PermRead)))
		check(client.UserGrantRole(ctx, account, account))
	}
	for range writes {
		check(client.Do(ctx, a.nextWrite()))
	}
	return true
}

// nextWrite mostly creates a key, so that the data never returns to an earlier state. It also overwrites and deletes keys.
func (a *ownApplication) nextWrite() clientv3.Op {
	a.writes++
	switch a.writes % 5 {
	case 3:
		return clientv3.OpPut(fmt.Sprint("/app/", a.writes-2), "overwritten")
	case 4:
		return clientv3.OpDelete(fmt.Sprint("/app/", a.writes-2))
	}
	return clientv3.OpPut(fmt.Sprint("/app/", a.writes), "created")
}

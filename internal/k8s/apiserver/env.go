package apiserver

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

// This file runs a kube-apiserver on a cluster of a drill, and says what it shows of the objects in there.

// Env says where a kube-apiserver runs, and how it reaches its etcd.
type Env struct {
	RunID    string
	Dir      string            // for its files
	Log      string            // a new file for what it prints
	Images   harness.Images    // nil without a container engine
	Security *harness.Security // nil without TLS
	User     string            // of etcd; empty for none
}

// Options is what the user says of the kube-apiserver, see spec.Kubernetes. An empty prefix is the default.
type Options struct{ Server, Encryption, Prefix string }

// Read reads every object of the cluster through a kube-apiserver. That writes to the cluster. Beside an error it returns what is known.
func (p Env) Read(ctx context.Context, cluster *harness.Cluster, asked Options) (*report.APIServer, error) {
	result := &report.APIServer{}
	cfg, version, err := p.Config(ctx, cluster, asked)
	if err != nil {
		return result, err
	}
	result.Version = version
	client, err := cluster.Members()[0].Dial(ctx, harness.Patient)
	if err != nil {
		return result, err
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	checked, err := Check(ctx, cfg, client)
	if err == nil {
		describeChecked(checked, result)
	}
	return result, err
}

// Config returns how to start a kube-apiserver on the cluster, and its version.
func (p Env) Config(ctx context.Context, cluster *harness.Cluster, asked Options) (Config, string, error) {
	member := cluster.Members()[0]
	cfg := Config{
		RunID: p.RunID, Dir: filepath.Join(p.Dir, "apiserver"), Log: p.Log,
		Etcd: Etcd{Prefix: cmp.Or(asked.Prefix, DefaultPrefix)}, Encryption: asked.Encryption,
	}
	endpoint, err := member.Endpoint(ctx)
	if err != nil {
		return cfg, "", err
	}
	cfg.Etcd.URLs = []string{endpoint.Client}
	if p.Security != nil {
		cfg.Etcd.Authority, cfg.Etcd.Certificate, cfg.Etcd.Key, err = p.Security.ClientFiles(cmp.Or(p.User, "etcd-drill"))
		if err != nil {
			return cfg, "", err
		}
	}
	client, err := member.Dial(ctx, harness.Patient)
	if err != nil {
		return cfg, "", err
	}
	defer client.Close() //nolint:errcheck // every call has been answered by then
	facts, err := ReadFacts(ctx, client, cfg.Etcd.Prefix)
	if err != nil {
		return cfg, "", err
	}
	search := Search{Asked: asked.Server, Facts: facts, Dir: filepath.Join(p.Dir, "program"), Images: p.Images}
	program, err := search.Find(ctx)
	if err == nil {
		err = facts.CheckVersion(program)
	}
	cfg.Program, cfg.ServiceRange = program.Path, facts.ServiceRange
	return cfg, program.Version, err
}

// describeChecked completes the result. An object that this kube-apiserver does not serve, or not without a webhook, is only a warning.
func describeChecked(checked Checked, result *report.APIServer) {
	result.Ready, result.Objects, result.Warnings = checked.Ready, checked.Objects, checked.Hazards
	unserved, unconverted := map[string]int{}, map[string]int{}
	note := func(key, why string) {
		result.UnreadCount++
		if len(result.Unread) < maxUnread {
			result.Unread = append(result.Unread, report.UnreadObject{Key: key, Why: why})
		}
	}
	for _, unread := range checked.Unread {
		switch {
		case unread.Resource == "":
			unserved[unread.Key.Resource()]++
		case strings.Contains(unread.Why, "conversion webhook for"):
			unconverted[unread.Resource]++
		case unread.Encrypted:
			note(unread.Path, "it cannot be decrypted with the given --encryption-provider-config: "+unread.Why)
		default:
			note(unread.Path, unread.Why)
		}
	}
	for _, wrong := range checked.Wrong {
		note(wrong.String(), "kube-apiserver shows it in a state that etcd does not hold")
	}
	for _, resource := range slices.Sorted(maps.Keys(unserved)) {
		result.Warnings = append(result.Warnings, fmt.Sprintf("The objects of %s (%d) were not read: this kube-apiserver does not serve them.",
			resource, unserved[resource]))
	}
	for _, resource := range slices.Sorted(maps.Keys(unconverted)) {
		result.Warnings = append(result.Warnings, fmt.Sprintf("The objects of %s (%d) can be read when their conversion webhook runs.",
			resource, unconverted[resource]))
	}
}

// maxUnread bounds the unreadable objects in a report.
const maxUnread = 100

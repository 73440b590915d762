package apiserver

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// CheckResult is the result of reading all objects in etcd through a kube-apiserver.
type CheckResult struct {
	Ready   time.Duration // how long the server took to become ready
	Objects int           // number of objects that were read with the same revision and UID as in etcd
	Unread  []Unread      // objects that could not be read
	// Wrong holds the listed objects that differ from etcd or do not exist in etcd.
	Wrong []kubediff.Object
	// Hazards describes settings that can prevent the restored Kubernetes cluster from working.
	Hazards []string
}

// ReadyTimeout is how long a kube-apiserver may take to become ready. It allows for a server that cannot read an object, which abandons
// the corresponding readiness check after a minute.
const ReadyTimeout = 80 * time.Second

// Check starts a kube-apiserver, reads every object through it, compares the objects with etcd, and stops the server.
func Check(ctx context.Context, cfg Config, client clientv3.KV) (checked CheckResult, err error) {
	start := time.Now()
	server, err := Start(ctx, cfg)
	if err != nil {
		return checked, err
	}
	defer func() { err = errors.Join(err, server.Stop()) }()
	before, err := ReadKeys(ctx, client, cfg.Etcd.Prefix) // overlaps with the server's startup
	if err != nil {
		return checked, err
	}
	err = server.WaitReady(ctx, ReadyTimeout, func(ctx context.Context, notReady *NotReadyError) error {
		return server.findUnreadable(ctx, before, notReady)
	})
	if unreadableErr := new(unreadableError); errors.As(err, &unreadableErr) && (!unreadableErr.Encrypted || cfg.Encryption != "") {
		err = nil // the server will never become ready, but it can serve the other objects
	}
	if err != nil {
		return checked, err
	}
	checked.Ready = time.Since(start)
	resources, err := server.Resources(ctx)
	if err != nil {
		return checked, fmt.Errorf("read objects through kube-apiserver: %w", err)
	}
	listed, err := server.List(ctx, resources)
	if err != nil {
		return checked, fmt.Errorf("read objects through kube-apiserver: %w", err)
	}
	after, err := ReadKeys(ctx, client, cfg.Etcd.Prefix)
	if err != nil {
		return checked, err
	}
	compared := kubediff.Compare(before, after, listed)
	if checked.Unread, err = server.Explain(ctx, resources, compared.Missing); err != nil {
		return checked, err
	}
	checked.Objects = compared.Same + len(compared.Missing) - len(checked.Unread)
	checked.Wrong = append(compared.Lost, compared.Changed...)
	settings, err := server.Settings(ctx)
	if err != nil {
		return checked, fmt.Errorf("read settings through kube-apiserver: %w", err)
	}
	checked.Hazards = settings.Hazards()
	return checked, nil
}

// unreadableError indicates that a server cannot become ready because its caches are waiting for an object that it cannot read.
type unreadableError struct{ Unread }

func (e *unreadableError) Error() string {
	if e.Encrypted {
		return fmt.Sprintf("%s cannot be decrypted: %s; specify the cluster's EncryptionConfiguration with --encryption-provider-config",
			e.Path, e.Reason)
	}
	return fmt.Sprintf("%s cannot be read: %s", e.Path, e.Reason)
}

// maxSuspects limits how many objects findUnreadable requests.
const maxSuspects = 10

// findUnreadable requests the first few objects whose stored values look unreadable. It returns an *unreadableError for the first one
// that the server fails to read.
func (c *Client) findUnreadable(ctx context.Context, stored kubediff.Keyspace, notReady *NotReadyError) error {
	var suspects []kubediff.Key
	for _, key := range stored.Keys {
		if (key.Encrypted || (key.UnknownEncoding && notReady.onlyCaches())) && key.IsExposed() && len(suspects) < maxSuspects {
			suspects = append(suspects, key)
		}
	}
	if len(suspects) == 0 {
		return nil
	}
	resources, err := c.Resources(ctx)
	if err != nil {
		return nil //nolint:nilerr // the server may respond on the next attempt
	}
	unread, err := c.Explain(ctx, resources, suspects)
	for _, object := range unread {
		if object.Failed && err == nil {
			return &unreadableError{object}
		}
	}
	return nil
}

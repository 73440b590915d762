package apiserver

import (
	"context"
	"errors"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
)

// Checked is what a kube-apiserver shows of an etcd.
type Checked struct {
	Ready   time.Duration // from the start until it was ready
	Objects int           // that can be read, each with the revision and UID in etcd
	Unread  []Unread      // the others
	// Wrong are objects that are listed in another state than in etcd, or that etcd does not hold.
	Wrong   []kubediff.Object
	Hazards []string
}

// ReadyWithin is how long a kube-apiserver may take. One that cannot read an object gives up its check of that after a minute.
const ReadyWithin = 80 * time.Second

// Check starts a kube-apiserver on the etcd, reads every object through it, and ends it.
func Check(ctx context.Context, cfg Config, client clientv3.KV) (checked Checked, err error) {
	began := time.Now()
	server, err := Start(ctx, cfg)
	if err != nil {
		return checked, err
	}
	defer func() { err = errors.Join(err, server.Stop()) }()
	before, err := ReadKeys(ctx, client, cfg.Etcd.Prefix) // while it starts
	if err != nil {
		return checked, err
	}
	err = server.AwaitReady(ctx, ReadyWithin, func(ctx context.Context, stuck *NotReadyError) error {
		return server.unreadable(ctx, before, stuck)
	})
	if found := new(unreadableError); errors.As(err, &found) && (!found.Encrypted || cfg.Encryption != "") {
		err = nil // it will never be ready, and the other objects can be read
	}
	if err != nil {
		return checked, err
	}
	checked.Ready = time.Since(began)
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

// unreadableError is why a server does not become ready: its caches wait for an object that it cannot read.
type unreadableError struct{ Unread }

func (u *unreadableError) Error() string {
	if u.Encrypted {
		return fmt.Sprintf("%s cannot be decrypted: %s; give the --encryption-provider-config of the cluster", u.Path, u.Why)
	}
	return fmt.Sprintf("%s cannot be read: %s", u.Path, u.Why)
}

// maxSuspects bounds the objects that are asked for.
const maxSuspects = 10

// unreadable asks for the first objects whose values look as if the server could not read them.
func (c *Client) unreadable(ctx context.Context, reading kubediff.Reading, stuck *NotReadyError) error {
	var suspects []kubediff.Key
	for _, key := range reading.Keys {
		if (key.Encrypted || key.Foreign && stuck.onlyCaches()) && key.Shown() && len(suspects) < maxSuspects {
			suspects = append(suspects, key)
		}
	}
	if len(suspects) == 0 {
		return nil
	}
	resources, err := c.Resources(ctx)
	if err != nil {
		return nil //nolint:nilerr // it may answer later
	}
	unread, err := c.Explain(ctx, resources, suspects)
	for _, one := range unread {
		if one.Failed && err == nil {
			return &unreadableError{one}
		}
	}
	return nil
}

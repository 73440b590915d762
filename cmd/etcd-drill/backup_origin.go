package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/backupdir"
	"github.com/etcd-drill/etcd-drill/internal/diagnose"
	"github.com/etcd-drill/etcd-drill/internal/probe"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/shell"
	"github.com/etcd-drill/etcd-drill/recovery/fetch"
)

// backupOrigin is the cluster from which the backup command saves a snapshot.
type backupOrigin struct {
	target *fetch.Living
	// host is this host's name if the cluster has only loopback addresses.
	host string
	// problem sets the exit code that check has for a split cluster. It is nil otherwise.
	problem error
}

func (o backupOrigin) source(cluster identity.ClusterID) backupdir.Source {
	return backupdir.Source{Cluster: cluster, Host: o.host}
}

// errRestartedEmpty is returned if the only member that can be read is not part of the cluster that is being backed up.
var errRestartedEmpty = errors.New("no backup was taken, because the member runs as a separate cluster")

// locate returns the cluster at the given URLs or, if there are none, that of the member on this host.
func (c *backupCommand) locate(ctx context.Context, urls []string) (o diagnose.Options, err error) {
	o = diagnose.Options{Worker: selfWorker(), SkipHashes: true}
	if len(urls) == 1 {
		if _, err := c.runningCluster(urls[0]); err != nil { // it rejects unusable certificates, which connect only warns about
			return o, err
		}
		err = c.connect(&o, urls[0])
		return o, err
	}
	if o.Local, err = c.localMember(ctx); err != nil {
		return o, err
	}
	if err := c.useCertificates(o.Local.Client, c.flagSet); err != nil {
		return o, err
	}
	err = c.connect(&o, o.Local.ClientURLs[slices.IndexFunc(o.Local.ClientURLs, isURL)])
	return o, err
}

// chooseOrigin decides which members to save a snapshot from. It prefers those at o.URLs, and never chooses a separate cluster.
func (c *backupCommand) chooseOrigin(ctx context.Context, o diagnose.Options) (origin backupOrigin, err error) {
	if origin.target, err = c.runningCluster(strings.Join(o.URLs, ",")); err != nil {
		return origin, err
	}
	diagnoseCtx, cancel := context.WithTimeout(ctx, diagnose.Timeout)
	defer cancel()
	d := diagnose.Run(diagnoseCtx, o)
	if !slices.ContainsFunc(d.Members, func(m diagnose.Member) bool { return !slices.ContainsFunc(m.PeerURLs, probe.IsLoopback) }) {
		origin.host, _ = os.Hostname() // without it, the source is less specific
	}
	if d.Condition != diagnose.Healthy && d.Condition != diagnose.Unknown {
		fmt.Fprintln(wrapped(os.Stderr), "Warning:", shell.Escape(d.Summary), "Run `etcd-drill diagnose`.")
	}
	for _, m := range d.Members {
		if m.State == diagnose.Separate {
			origin.target.Omit = append(origin.target.Omit, m.ID)
			origin.problem = errorForResult(report.Failed)
		}
	}
	urls := d.BackupURLs(o.URLs)
	urls = slices.DeleteFunc(urls, func(url string) bool {
		return !slices.Contains(o.URLs, url) && o.Credentials.LoginFor(url) != o.Credentials.Login
	})
	switch {
	case len(urls) > 0:
		origin.target.Endpoints = urls
	case origin.problem != nil:
		return origin, errRestartedEmpty
	}
	// A member whose former peers are all down looks like a healthy cluster of one. Only the earlier backups show the difference.
	last, err := c.dir.Last(origin.source(d.Cluster))
	if len(d.Members) == 1 && d.Quorum && last.Members > 1 && d.Members[0].Revision < last.Revision {
		return origin, fmt.Errorf("%w: it is alone and at revision %d, but the last backup has %d members and revision %d. "+
			"Run `etcd-drill diagnose`. If this is intended, use a new backup directory",
			errRestartedEmpty, d.Members[0].Revision, last.Members, last.Revision)
	}
	return origin, err
}

package phase

import (
	"context"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/scenario/profile"
	"github.com/etcd-drill/etcd-drill/internal/spec"
	"github.com/etcd-drill/etcd-drill/internal/sys/problem"
)

const (
	tokenKeyFile = "token-key.pem"
	tokenKeyBits = 2048
)

// selectProfile asks the builds which features of Spec.Profile they have, and generates the key that those need.
func (d *Drill) selectProfile(ctx context.Context) (err error) {
	cluster := profile.Cluster{Flags: slices.Concat(d.opts.EtcdArgs, d.spec.EtcdArgs()), HasAuth: d.spec.Auth}
	builds := spec.Builds(d.spec)
	for _, prepared := range d.preparedBuilds()[:len(builds)] {
		cluster.Versions = append(cluster.Versions, prepared.Version)
	}
	asked := 0
	cluster.Accepts = func(flag string) (bool, error) {
		for _, build := range builds {
			asked++
			if reason, err := d.flagRejection(ctx, fmt.Sprintf("profile-check-%d", asked), build.Name, flag); reason != "" || err != nil {
				return false, err
			}
		}
		return true, nil
	}
	if d.profile, err = profile.Select(d.spec.Profile, cluster); err != nil {
		return fmt.Errorf("ask etcd about the flags of the profile %s: %w", d.spec.Profile, err)
	}
	if d.checkWholeProfile() != nil {
		if err := d.events.Emit(artifacts.EventWarning, "the run cannot pass: %s", strings.Join(d.profile.Skipped, "; ")); err != nil {
			return err
		}
	}
	if !d.profile.NeedsKey() {
		return nil
	}
	return d.shareTokenKey()
}

// checkWholeProfile returns an error if the user has asked for a feature that the members do not use. The run still looks for failures, so
// that a hunt's finding can be reproduced on the same build.
func (d *Drill) checkWholeProfile() error {
	if len(d.profile.Skipped) == 0 || !spec.NeedsWholeProfile(d.requested) {
		return nil
	}
	return problem.Next(fmt.Errorf("not all features of the profile %s were tested", d.spec.Profile),
		"Provide what the warning says is missing, or use the profile %s and set the other features as etcd flags", profile.Default)
}

// preparedBuilds returns the run's builds in order. With a single build, the last one is the first again.
func (d *Drill) preparedBuilds() []harness.Prepared {
	return slices.Concat([]harness.Prepared{d.originalEtcd}, d.intermediateEtcd, []harness.Prepared{d.restoreEtcd})
}

// shareTokenKey gives every member the same key to sign its tokens. Like a member's TLS key, it is removed when the run ends.
func (d *Drill) shareTokenKey() error {
	key, err := rsa.GenerateKey(rand.Reader, tokenKeyBits)
	if err != nil {
		return fmt.Errorf("generate the key for tokens: %w", err)
	}
	place, err := d.site.Place("m1") // all members have the same FilesDir
	if err != nil {
		return err
	}
	d.security.Share(tokenKeyFile, pem.EncodeToMemory(&pem.Block{Type: "RSA PRIVATE KEY", Bytes: x509.MarshalPKCS1PrivateKey(key)}))
	d.profile = d.profile.WithKeyAt(path.Join(place.FilesDir, tokenKeyFile))
	return nil
}

// profileArgs returns the profile's flags as etcd's command-line arguments.
func (d *Drill) profileArgs() (args []string) {
	for _, flag := range d.profile.Flags {
		args = append(args, "--"+flag)
	}
	return args
}

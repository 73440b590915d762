// Package kube runs etcd members in pods of Kubernetes: a harness.Runtime.
//
// A member is a pod without a controller, so that nobody but the drill starts it again; its disk is a PersistentVolumeClaim. Package
// inside runs in the pod, and is reached through the API server alone. It must not know what the members are for.
//
// What is released here stays, but nothing new is promised: programs of others use the public packages.
package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"regexp"
	"slices"
	"sync"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/harness/release"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
)

// DefaultImage is what make image calls the image of etcd-drill.
const DefaultImage = "etcd-drill:devel"

// Config says what a Runtime runs, and on which cluster.
type Config struct {
	// Etcd is the etcd to run by default, as release.Parse returns it; the linked one if empty, or else release.Default.
	Etcd string
	// Linked is the etcd that is part of this program, and so of Image.
	Linked release.Linked
	// CacheDir is where programs that were built from source are kept. Required.
	CacheDir string
	// Kubeconfig and Context choose the cluster as kubectl does. Without any configuration it is the cluster of the pod in which this
	// program runs.
	Kubeconfig, Context string
	// Namespace is where everything is made; empty for a new namespace for every run.
	Namespace string
	// StorageClass is that of the members' volumes; the default of the cluster if empty.
	StorageClass string
	// VolumeSize is that of a member's volume; 10Gi if empty.
	VolumeSize string
	// PodTemplate is a file with a pod that is merged into those of members; empty for none.
	PodTemplate string
	// LoseNode is a shell command that stops the machine $NODE if $ACTION is stop, and starts it if that is start; empty to cordon it.
	LoseNode string
	// Image is that of this program, which runs in every pod of a member; DefaultImage if empty.
	Image string
	// Forward has members reached through the API server even where their addresses answer.
	Forward bool
	// Progress is told about long work in words; nil for nobody.
	Progress func(string)
	// Log receives what may help to understand a decision; nil for silence.
	Log *slog.Logger
}

// Runtime runs members on one Kubernetes cluster. It is safe for concurrent use.
type Runtime struct {
	cfg      Config
	template fields // nil for none
	api      *kubeclient.Client
	home     string // the namespace of what belongs to no run
	version  string // of the cluster
	arch     string // of its machines, as Go names it
	etcds    *release.Stock[etcd]
	reach    sync.Mutex
	reached  *bool // whether this machine reaches the addresses of pods; nil before the first try
}

var (
	_ harness.Runtime  = (*Runtime)(nil)
	_ harness.Resident = (*Runtime)(nil)
)

// New connects to the cluster, and checks that this user may do there what a drill does. It returns an error wrapping ErrNoCluster
// or ErrNoRights where that is the reason.
func New(ctx context.Context, cfg Config) (*Runtime, error) {
	r, err := open(ctx, cfg)
	if err != nil {
		return nil, fmt.Errorf("open kube runtime: %w", err)
	}
	return r, nil
}

// quantity is the form of a number of bytes in Kubernetes (k8s.io/apimachinery/pkg/api/resource).
var quantity = regexp.MustCompile(`^\+?(\d+\.?\d*|\.\d+)([KMGTPE]i|[mkMGTPE]|[eE][+-]?\d+)?$`)

func open(ctx context.Context, cfg Config) (*Runtime, error) {
	cfg.Etcd, cfg.Image = cmp.Or(cfg.Etcd, cfg.Linked.Version, release.Default), cmp.Or(cfg.Image, DefaultImage)
	if cfg.VolumeSize = cmp.Or(cfg.VolumeSize, "10Gi"); !quantity.MatchString(cfg.VolumeSize) {
		return nil, fmt.Errorf("volume size %q: write it like 20Gi", cfg.VolumeSize)
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Progress == nil {
		cfg.Progress = func(string) {}
	}
	r := &Runtime{cfg: cfg}
	r.etcds = release.NewStock(r.find, func(found etcd) string { return found.prepared.Version })
	var err error
	if r.template, err = readTemplate(cfg.PodTemplate); err != nil {
		return nil, err
	}
	return r, r.connect(ctx)
}

// Name returns "kube".
func (r *Runtime) Name() string { return "kube" }

// Engine identifies the cluster by its API server and the namespace.
func (r *Runtime) Engine() harness.Engine {
	if r.cfg.Namespace == "" {
		return harness.Engine{Host: r.api.Server}
	}
	return harness.Engine{Host: r.api.Server + ", namespace " + r.cfg.Namespace}
}

// Close has nothing to give back; pods belong to a Site.
func (r *Runtime) Close() error { return nil }

// Abilities tells that members can be frozen, and cut off if the pod template lets them change their network.
func (r *Runtime) Abilities(ctx context.Context) (harness.Abilities, error) {
	return harness.Abilities{
		Isolate: r.unableToCut(), Cut: r.unableToCut(), LoseMachine: r.unableToLose(ctx),
		RemoteDisks: true,
		FaultyDisks: harness.Unsupported("volumes of Kubernetes cannot be made to fail; use --runtime process"),
		SlowNetwork: harness.Unsupported("the network of pods cannot be slowed down; use --runtime process"),
	}, nil
}

// unableToCut returns why packets of members cannot be dropped; nil if the pod template lets them change their network.
func (r *Runtime) unableToCut() error {
	text, err := json.Marshal(merge(r.pod(podSpec{}), r.template))
	if err != nil {
		return err
	}
	var pod struct {
		Spec struct {
			Containers []struct {
				Name            string
				SecurityContext struct{ Capabilities struct{ Add []string } }
			}
		}
	}
	if err := json.Unmarshal(text, &pod); err != nil {
		return fmt.Errorf("merge pod template: %w", err)
	}
	for _, container := range pod.Spec.Containers {
		if container.Name == memberContainer && slices.Contains(container.SecurityContext.Capabilities.Add, "NET_ADMIN") {
			return nil
		}
	}
	return harness.Unsupported("members may not change their network; add the capability NET_ADMIN with --pod-template")
}

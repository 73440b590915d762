package kube

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"time"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// fields are those of an object of Kubernetes, as in a manifest.
type fields = map[string]any

// metadata is what this package reads of an object's metadata.
type metadata struct {
	Name, Namespace     string
	Labels, Annotations map[string]string
	CreationTimestamp   time.Time
	DeletionTimestamp   *time.Time // nil unless it is being deleted
}

// metadataOf returns the metadata of an object of a run. The folder of the run may be empty.
func metadataOf(name, runID, workDir string) fields {
	return fields{"name": name, "labels": fields{labelRun: runID}, "annotations": fields{annotationWork: workDir}}
}

// podObject is what this package reads of a pod.
type podObject struct {
	Metadata metadata
	Spec     struct {
		NodeName string
	}
	Status struct {
		Phase, Reason, Message, PodIP string

		Conditions                               []condition
		InitContainerStatuses, ContainerStatuses []container
	}
}

type condition struct{ Type, Status, Reason, Message string }

// container is the status of a container. Its state is the one that is not nil.
type container struct {
	Name, Image string
	State       struct {
		Waiting    *struct{ Reason, Message string }
		Running    *struct{}
		Terminated *termination
	}
}

// termination is how a container has ended.
type termination struct {
	ExitCode        int
	Reason, Message string
	FinishedAt      time.Time
}

// pathOf returns the path of an object in the core group, or of all of its kind if the name is empty. An empty namespace is for kinds that
// are in none, and for all namespaces.
func pathOf(namespace, kind, name string) string {
	path := "/api/v1/"
	if namespace != "" {
		path += "namespaces/" + namespace + "/"
	}
	path += kind
	if name != "" {
		path += "/" + name
	}
	return path
}

// list reads the objects that a selector chooses.
func (r *Runtime) list(ctx context.Context, namespace, kind, selector string, into any) error {
	return r.api.Get(ctx, pathOf(namespace, kind, "")+"?"+url.Values{"labelSelector": {selector}}.Encode(), into)
}

// create makes an object. A field that its kind does not have is an error.
func (r *Runtime) create(ctx context.Context, namespace, kind string, object fields) error {
	text, err := json.Marshal(object)
	if err == nil {
		_, err = r.api.Send(ctx, http.MethodPost, pathOf(namespace, kind, "")+"?fieldValidation=Strict", kubeclient.JSON, text)
	}
	return err
}

func (r *Runtime) patch(ctx context.Context, namespace, kind, name, patch string) error {
	_, err := r.api.Send(ctx, http.MethodPatch, pathOf(namespace, kind, name), kubeclient.MergePatch, []byte(patch))
	return err
}

// delete does not wait until the object is gone.
func (r *Runtime) delete(ctx context.Context, namespace, kind, name string) error {
	_, err := r.api.Send(ctx, http.MethodDelete, pathOf(namespace, kind, name)+"?gracePeriodSeconds=0", "", nil)
	return err
}

// discard deletes an object, and returns when Kubernetes knows of it no more. One that is not there is no error.
func (r *Runtime) discard(ctx context.Context, namespace, kind, name string) error {
	return await.Until(ctx, await.Condition{Name: "removal of " + kind + "/" + name, Timeout: discardWithin}, func(ctx context.Context) error {
		if err := r.delete(ctx, namespace, kind, name); !isNotFound(err) {
			return cmp.Or(err, errors.New("it is still there"))
		}
		return nil
	})
}

func isNotFound(err error) bool { return kubeclient.IsStatus(err, http.StatusNotFound) }

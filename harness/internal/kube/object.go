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

// fields is a Kubernetes object, or a part of one, in unstructured form.
type fields = map[string]any

// metadata is the subset of an object's metadata that this package reads.
type metadata struct {
	Name              string
	Namespace         string
	Labels            map[string]string
	Annotations       map[string]string
	CreationTimestamp time.Time
	DeletionTimestamp *time.Time // nil unless it is being deleted
}

// metadataOf returns the metadata for an object of a run. The workDir may be empty.
func metadataOf(name, runID, workDir string) fields {
	return fields{"name": name, "labels": fields{labelRun: runID}, "annotations": fields{annotationWork: workDir}}
}

// podObject is the subset of a Pod that this package reads.
type podObject struct {
	Metadata metadata
	Spec     struct {
		NodeName string
	}
	Status struct {
		Phase   string
		Reason  string
		Message string
		PodIP   string

		Conditions            []condition
		InitContainerStatuses []containerStatus
		ContainerStatuses     []containerStatus
	}
}

// condition is an entry in a pod's status.conditions.
type condition struct {
	Type    string
	Status  string
	Reason  string
	Message string
}

// containerStatus is the status of a container. At most one field of State is set.
type containerStatus struct {
	Name  string
	Image string
	State struct {
		Waiting    *struct{ Reason, Message string }
		Running    *struct{}
		Terminated *termination
	}
}

// termination is the state of a terminated container.
type termination struct {
	ExitCode   int
	Reason     string
	Message    string
	FinishedAt time.Time
}

// pathOf returns the API path of an object in the core group, or of its collection if name is empty. The namespace is empty for
// cluster-scoped kinds and for requests across all namespaces.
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

// list decodes the objects that match a label selector into result.
func (r *Runtime) list(ctx context.Context, namespace, kind, selector string, result any) error {
	return r.api.Get(ctx, pathOf(namespace, kind, "")+"?"+url.Values{"labelSelector": {selector}}.Encode(), result)
}

// create creates an object. The API server rejects unknown fields.
func (r *Runtime) create(ctx context.Context, namespace, kind string, object fields) error {
	text, err := json.Marshal(object)
	if err == nil {
		_, err = r.api.Send(ctx, http.MethodPost, pathOf(namespace, kind, "")+"?fieldValidation=Strict", kubeclient.JSON, text)
	}
	return err
}

// patch applies a merge patch to an object. A nil value removes its field.
func (r *Runtime) patch(ctx context.Context, namespace, kind, name string, patch fields) error {
	text, err := json.Marshal(patch)
	if err == nil {
		_, err = r.api.Send(ctx, http.MethodPatch, pathOf(namespace, kind, name), kubeclient.MergePatch, text)
	}
	return err
}

// delete requests the immediate deletion of an object, but does not wait for it.
func (r *Runtime) delete(ctx context.Context, namespace, kind, name string) error {
	_, err := r.api.Send(ctx, http.MethodDelete, pathOf(namespace, kind, name)+"?gracePeriodSeconds=0", "", nil)
	return err
}

// discard deletes an object and waits until it is gone. It succeeds if the object does not exist.
func (r *Runtime) discard(ctx context.Context, namespace, kind, name string) error {
	condition := await.Condition{Name: kind + "/" + name + " to be deleted", Timeout: deleteTimeout}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		if err := r.delete(ctx, namespace, kind, name); !isNotFound(err) {
			return cmp.Or(err, errors.New("the object still exists"))
		}
		return nil
	})
}

func isNotFound(err error) bool { return kubeclient.IsStatus(err, http.StatusNotFound) }

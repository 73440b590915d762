//go:build kube

package kube

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/etcd-drill/etcd-drill/harness"
	"github.com/etcd-drill/etcd-drill/internal/k8s/kubeclient"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

// TestNightly applies the manifests in deploy/ as described in docs/kubernetes-runtime.md, and runs the CronJob on a valid and on a corrupt
// backup.
// The service account has only the permissions from role.yaml.
func TestNightly(t *testing.T) {
	t.Parallel()
	d := deploy(t)
	const backup = "../../../recovery/testdata/kubernetes-1.36-etcd-3.6.16.db"
	content, err := os.ReadFile(backup)
	must(t, err)
	d.upload("etcd-2026-01-01.db", content)
	d.apply("role.yaml", "nightly.yaml")

	succeeded, log := d.run("etcd-drill", "good")
	if !succeeded || !strings.Contains(log, "PASSED") || !strings.Contains(log, "Would it come back?") {
		t.Errorf("valid backup: got success %t, want a passed job\n%s", succeeded, log)
	}
	copy(content[len(content)/2:], make([]byte, 8192)) // corrupt the backup by zeroing 8 KiB in the middle
	d.upload("etcd-2026-01-02.db", content)
	succeeded, log = d.run("etcd-drill", "damaged")
	if succeeded || !strings.Contains(log, "FAILED") {
		t.Errorf("corrupt backup: got success %t, want a failed job\n%s", succeeded, log)
	}
}

// deployment is a temporary namespace in which the test applies manifests.
type deployment struct {
	t         *testing.T
	runtime   *Runtime
	namespace string
}

func deploy(t *testing.T) *deployment {
	t.Helper()
	if os.Getenv("ETCD_DRILL_RUNTIME") != "kube" {
		needs.Missing(t, "ETCD_DRILL_RUNTIME=kube, which permits it to use the current Kubernetes cluster")
	}
	r, err := New(t.Context(), Config{CacheDir: os.Getenv("ETCD_DRILL_CACHE_DIR")})
	must(t, err)
	id := harness.NewRunID()
	d := &deployment{t, r, "etcd-drill-test-" + id}
	must(t, r.create(t.Context(), "", namespaces, fields{
		"apiVersion": "v1",
		"kind":       "Namespace",
		"metadata":   metadataOf(d.namespace, id, ""),
	}))
	t.Cleanup(func() {
		_, err := r.Sweep(context.Background(), id)
		must(t, err)
	})
	d.create([]byte(`{"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "backups"},
		"spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}`))
	return d
}

// upload writes a file to the backup volume.
func (d *deployment) upload(name string, content []byte) {
	d.t.Helper()
	r, err := New(d.t.Context(), d.runtime.cfg)
	must(d.t, err)
	must(d.t, json.Unmarshal([]byte(`{"spec": {
		"containers": [{"name": "etcd", "volumeMounts": [{"name": "backups", "mountPath": "/disk/input"}]}],
		"volumes": [{"name": "backups", "persistentVolumeClaim": {"claimName": "backups"}}]}}`), &r.template))
	p, err := r.start(d.t.Context(), podSpec{namespace: d.namespace, name: "place", etcd: etcdBuild{image: r.cfg.Image}})
	must(d.t, err)
	must(d.t, p.agent.SendInput(d.t.Context(), name, strings.NewReader(string(content))))
	must(d.t, p.discard(d.t.Context()))
}

// apply creates the objects in the given manifest files.
func (d *deployment) apply(files ...string) {
	d.t.Helper()
	for _, file := range files {
		content, err := os.ReadFile(filepath.Join("../../../deploy", file))
		must(d.t, err)
		manifest := strings.Replace(string(content), "--rpo=25h", "--rpo=876000h", 1) // the test's backup is old
		for document := range strings.SplitSeq(manifest, "\n---\n") {
			text, err := yaml.YAMLToJSON([]byte(document))
			must(d.t, err)
			d.create(text)
		}
	}
}

// object holds the fields of a manifest that create needs.
type object struct {
	APIVersion string
	Kind       string
	Metadata   struct{ Name string }
}

func (d *deployment) create(text []byte) {
	d.t.Helper()
	var o object
	must(d.t, json.Unmarshal(text, &o))
	_, err := d.runtime.api.Send(d.t.Context(), http.MethodPost, d.path(o), kubeclient.JSON, text)
	must(d.t, err)
}

// path returns the API path of the collection that o belongs to.
func (d *deployment) path(o object) string {
	prefix := "/api/"
	if strings.Contains(o.APIVersion, "/") {
		prefix = "/apis/"
	}
	return prefix + o.APIVersion + "/namespaces/" + d.namespace + "/" + strings.ToLower(o.Kind) + "s"
}

// run creates a Job from the CronJob, waits for it, and returns whether it succeeded and its pod's output.
func (d *deployment) run(cronJob, name string) (succeeded bool, log string) {
	d.t.Helper()
	d.createJob(cronJob, name)
	succeeded = d.awaitJob(name)
	return succeeded, d.jobLog(name)
}

// createJob creates a Job from the CronJob's template.
func (d *deployment) createJob(cronJob, name string) {
	d.t.Helper()
	ctx := d.t.Context()
	var found struct {
		Spec struct{ JobTemplate map[string]any }
	}
	must(d.t, d.runtime.api.Get(ctx, d.path(object{APIVersion: "batch/v1", Kind: "CronJob"})+"/"+cronJob, &found))
	job := found.Spec.JobTemplate
	job["apiVersion"] = "batch/v1"
	job["kind"] = "Job"
	job["metadata"] = map[string]any{"name": name}
	text, err := json.Marshal(job)
	must(d.t, err)
	d.create(text)
}

// awaitJob waits for the Job to finish and reports whether it succeeded.
func (d *deployment) awaitJob(name string) (succeeded bool) {
	d.t.Helper()
	jobs := d.path(object{APIVersion: "batch/v1", Kind: "Job"})
	finished := await.Condition{Name: "job " + name + " to finish", Interval: time.Second, Timeout: 5 * time.Minute}
	err := await.Until(d.t.Context(), finished, func(ctx context.Context) error {
		var job struct {
			Status struct{ Succeeded, Failed int }
		}
		if err := d.runtime.api.Get(ctx, jobs+"/"+name, &job); err != nil {
			return err
		}
		succeeded = job.Status.Succeeded > 0
		if !succeeded && job.Status.Failed == 0 {
			return errors.New("the job is still running")
		}
		return nil
	})
	must(d.t, err)
	return succeeded
}

// jobLog returns the output of all containers in the Job's pods, including any errors from reading it.
func (d *deployment) jobLog(name string) (log string) {
	d.t.Helper()
	ctx := d.t.Context()
	var pods struct {
		Items []struct {
			Metadata metadata
			Spec     struct{ InitContainers, Containers []struct{ Name string } }
		}
	}
	must(d.t, d.runtime.list(ctx, d.namespace, "pods", "job-name="+name, &pods))
	for _, pod := range pods.Items {
		for _, container := range append(pod.Spec.InitContainers, pod.Spec.Containers...) {
			path := pathOf(d.namespace, "pods", pod.Metadata.Name) + "/log?container=" + container.Name
			text, err := d.runtime.api.Send(ctx, http.MethodGet, path, "", nil)
			log += fmt.Sprintf("%s\n%v", text, err)
		}
	}
	return log
}

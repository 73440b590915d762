package drill_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/etcd-drill/etcd-drill/drill"
	"github.com/etcd-drill/etcd-drill/internal/artifacts"
	"github.com/etcd-drill/etcd-drill/internal/report"
	"github.com/etcd-drill/etcd-drill/internal/sys/etcdtest"
	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// TestPassedRequiresEvidence lets each workflow pass once. It then removes each part of that run's evidence in turn, and repeats the run
// with each of its collectors failing in turn.
func TestPassedRequiresEvidence(t *testing.T) {
	etcdtest.SkipIfShort(t)
	for name, run := range workflows() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var mu sync.Mutex
			collectors := map[string]bool{}
			ctx := drill.WithCollectorHook(t.Context(), func(ctx context.Context, collector string) context.Context {
				mu.Lock()
				defer mu.Unlock()
				collectors[collector] = true
				return ctx
			})
			opts := testOptions(t)
			if result, err := run(ctx, t, opts); err != nil || result.Result() != report.Passed {
				t.Fatalf("the healthy run did not pass: %v: %+v", err, result.Verdict)
			}
			dir := copyRun(t, opts.Folder)
			if got := resultOf(dir); got != report.Passed || len(collectors) == 0 {
				t.Fatalf("got %s for the stored run, which has the collectors %v", got, collectors)
			}
			t.Run("without a field", func(t *testing.T) {
				removeEachField(t, dir, artifacts.Folder(dir))
				if name == "rehearsal" { // the crash test is the same in every workflow
					removeEachField(t, dir, artifacts.Folder(dir).CrashTest())
				}
			})
			t.Run("without a file", func(t *testing.T) { removeEachFile(t, dir) })
			for collector := range collectors {
				if name == "application restore" && slices.Contains([]string{"keys before the fault", "application"}, collector) {
					continue // the same as after a restart, which is faster
				}
				if name == "rehearsal" || !slices.Contains([]string{"base", "probes", "compaction"}, collector) {
					t.Run("failing "+collector, func(t *testing.T) { failCollector(t, run, collector) })
				}
			}
		})
	}
}

// resultOf returns the result that `etcd-drill report` shows for a run directory.
func resultOf(dir string) report.Result {
	judgement, err := drill.JudgeAgain(dir)
	if err != nil {
		return report.NoVerdict
	}
	return judgement.Report.Result()
}

// failCollector repeats a run in which every request of one collector fails.
func failCollector(t *testing.T, run runFunc, collector string) {
	ctx := drill.WithCollectorHook(t.Context(), func(ctx context.Context, name string) context.Context {
		if name != collector {
			return ctx
		}
		ctx, cancel := context.WithCancelCause(ctx)
		cancel(errors.New("injected failure"))
		return ctx
	})
	opts := testOptions(t)
	if strings.Contains(t.Name(), "observation") {
		opts.ReadyWithin = time.Second // an observation retries until then
	}
	result, err := run(ctx, t, opts)
	if result.Result() == report.Passed || resultOf(opts.Folder) == report.Passed {
		t.Errorf("got %s with the error %v, and %s for the stored run; want neither to pass", result.Result(), err, resultOf(opts.Folder))
	}
}

// removeEachFile removes each file of the run in turn, other than its logs and results.
func removeEachFile(t *testing.T, dir string) {
	notEvidence := []string{
		"drill.json", "verdict.json", "report.json", "events.jsonl", "lost.jsonl", "changed-keys.jsonl",
		"operations.json",
	}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || !strings.Contains(entry.Name(), ".json") || slices.Contains(notEvidence, entry.Name()) {
			return err
		}
		if err := os.Rename(path, path+".away"); err != nil {
			return err
		}
		if got := resultOf(dir); got != report.NoVerdict {
			t.Errorf("without %s: got %s, want no verdict", strings.TrimPrefix(path, dir), got)
		}
		return os.Rename(path+".away", path)
	})
	if err != nil {
		t.Fatal(err)
	}
}

// removeEachField removes each field and list item in turn from the evidence in f, which belongs to the run in dir. It also stores the
// evidence anew without each decisive field, as a run would that failed to record the field.
func removeEachField(t *testing.T, dir string, f artifacts.Folder) {
	for path, typ := range map[string]reflect.Type{
		f.Evidence():    reflect.TypeFor[verify.Evidence](),
		f.Interrupted(): reflect.TypeFor[[]verify.Interruption](),
	} {
		original, err := os.ReadFile(path)
		if errors.Is(err, fs.ErrNotExist) && path == f.Interrupted() {
			continue
		}
		var document any
		decoder := json.NewDecoder(bytes.NewReader(original))
		decoder.UseNumber()
		if err := errors.Join(err, decoder.Decode(&document)); err != nil {
			t.Fatal(err)
		}
		for _, r := range removals(document, typ, "") {
			if err := artifacts.WriteJSON(path, r.rest); err != nil {
				t.Fatal(err)
			}
			if got := resultOf(dir); got != report.NoVerdict {
				t.Errorf("without %s in %s: got %s, want no verdict", r.path, strings.TrimPrefix(path, dir), got)
			}
			if path == f.Evidence() && isDecisive(r.field) && !r.empty {
				var evidence verify.Evidence
				if err := errors.Join(artifacts.ReadJSON(path, &evidence), f.WriteEvidence(evidence)); err != nil {
					t.Fatal(err)
				}
				if resultOf(dir) == report.Passed && !isWaived(evidence, r.field) {
					t.Errorf("a run that never recorded %s (%s) passes", r.field, r.path)
				}
			}
		}
		if err := os.WriteFile(path, original, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// removal is a JSON document without one of its parts.
type removal struct {
	path  string
	field string // the Go field of the part, as in "Evidence.Ran"; empty for an item of a list or map
	empty bool   // the part had its zero value
	rest  any
}

// removals returns the document without each of its fields in turn, and without the last item of each list. typ is the document's Go type,
// or nil if it is unknown.
func removals(document any, typ reflect.Type, path string) (all []removal) {
	for typ != nil && typ.Kind() == reflect.Pointer {
		typ = typ.Elem()
	}
	switch document := document.(type) {
	case []any:
		last := len(document) - 1
		if last < 0 {
			return nil
		}
		if typ != nil {
			typ = typ.Elem()
		}
		path = fmt.Sprintf("%s[%d]", path, last)
		all = append(all, removal{path: path, rest: document[:last]})
		for _, r := range removals(document[last], typ, path) {
			r.rest = append(slices.Clone(document[:last]), r.rest)
			all = append(all, r)
		}
	case map[string]any:
		for name, value := range document {
			field, fieldType := fieldFor(typ, name)
			rest := maps.Clone(document)
			delete(rest, name)
			all = append(all, removal{path: path + "." + name, field: field, empty: isEmpty(value), rest: rest})
			for _, r := range removals(value, fieldType, path+"."+name) {
				changed := maps.Clone(document)
				changed[name] = r.rest
				r.rest = changed
				all = append(all, r)
			}
		}
	}
	return all
}

// isEmpty reports whether a JSON value holds nothing but zero values.
func isEmpty(value any) bool {
	if fields, ok := value.(map[string]any); ok {
		return !slices.ContainsFunc(slices.Collect(maps.Values(fields)), func(v any) bool { return !isEmpty(v) })
	}
	return slices.Contains([]string{"<nil>", "", "0", "false", "0001-01-01T00:00:00Z"}, fmt.Sprint(value))
}

// fieldFor returns the name and type of the struct field with the given JSON name.
func fieldFor(typ reflect.Type, jsonName string) (string, reflect.Type) {
	if typ == nil || typ.Kind() != reflect.Struct {
		return "", nil
	}
	for field := range typ.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name == jsonName {
			return typ.Name() + "." + field.Name, field.Type
		}
	}
	return "", nil
}

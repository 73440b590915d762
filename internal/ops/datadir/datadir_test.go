package datadir

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestFailedOrAbortedRestoreLeavesNoTrace(t *testing.T) {
	for kind := range hostKinds() {
		for name, do := range map[string]job{
			"failed": func(t *testing.T, d *Dir, plan string) {
				wantError(t, d.Stage(t.Context(), Request{Plan: plan}, func(_ context.Context, target Layout) error {
					return errors.Join(writeMember(target, plan), syscall.ENOSPC)
				}), syscall.ENOSPC)
			},
			"empty": func(t *testing.T, d *Dir, plan string) {
				wantError(t, d.Stage(t.Context(), Request{Plan: plan}, func(context.Context, Layout) error { return nil }), ErrIncomplete)
			},
			"aborted": func(t *testing.T, d *Dir, plan string) {
				_, err := d.TempDir()
				check(t, errors.Join(err, stage(t, d, plan), d.Abort()))
			},
		} {
			t.Run(kind+"/"+name, func(t *testing.T) {
				h := newHost(t, kind)
				for range 2 { // without data, and then with data
					before := listing(t, h.root)
					h.run(t, do, "new")
					if after := listing(t, h.root); after != before {
						t.Fatalf("got:\n%s\nwant:\n%s", after, before)
					}
					check(t, writeMember(h.Layout, "old"))
				}
			})
		}
	}
}

func TestInterruptedAbortDoesNotBlockTheNextRestore(t *testing.T) {
	abort := func(t *testing.T, d *Dir, _ string) { check(t, d.Abort()) }
	for steps := 1; ; steps++ {
		h := newHost(t, "WAL elsewhere")
		h.run(t, func(t *testing.T, d *Dir, plan string) { check(t, stage(t, d, plan)) }, "new")
		if !h.crashAfter(t, steps, abort, "") {
			return
		}
		h.run(t, restore, "new")
		wantData(t, h.Layout, "new")
	}
}

func TestJournal(t *testing.T) {
	h := newHost(t, "default")
	d := h.open(t)
	wantError(t, d.StageUndo(nil), ErrNothingToUndo)
	wantError(t, d.Commit(t.Context()), ErrNoJob)
	request := Request{Plan: "a", Meta: map[string]string{"cluster": "1f"}}
	check(t, d.Stage(t.Context(), request, func(_ context.Context, target Layout) error { return writeMember(target, "a") }))
	wantError(t, stage(t, d, "b"), ErrPending)
	wantError(t, d.StageUndo(nil), ErrPending)
	wantError(t, d.Finish(), ErrPending)
	check(t, d.Commit(t.Context()))
	check(t, d.Close())

	status := h.status(t)
	if job := status.Pending; job == nil || job.Phase != Exchanged || job.Meta["cluster"] != "1f" || status.Completed("a") {
		t.Fatalf("got %+v, want an exchanged job with its metadata", status)
	}
	h.run(t, restore, "a")
	if status := h.status(t); !status.Completed("a") || status.Completed("b") || status.History[0].Kept != (Layout{}) {
		t.Fatalf("got %+v, want only plan a to be completed, without kept data", status)
	}
	h.run(t, func(t *testing.T, d *Dir, plan string) { wantError(t, stage(t, d, plan), ErrCompleted) }, "a")
}

func TestInvalidJournalIsRejected(t *testing.T) {
	for _, text := range []string{"", "{", `{"version":2}`, `{"version":1,"pending":{"in":"..","out":"a"}}`} {
		h := newHost(t, "default")
		p := resolved(t, h.Layout)
		check(t, errors.Join(writeMember(p.slot(stagingName).layout(), "new"), os.WriteFile(p.journalPath(), []byte(text), 0o600)))
		if _, err := Open(h.Layout); err == nil {
			t.Errorf("journal %q was accepted", text)
		}
		wantData(t, p.slot(stagingName).layout(), "new")
	}
}

func TestSecondRunIsRejected(t *testing.T) {
	h := newHost(t, "default")
	d := h.open(t)
	link := filepath.Join(h.root, "link")
	check(t, os.Symlink(h.DataDir, link))
	_, err := Open(Layout{DataDir: link})
	wantError(t, err, ErrBusy)
	check(t, d.Close())
	h.run(t, restore, "new")
}

func TestLockedDataIsNotTouched(t *testing.T) {
	for kind := range hostKinds() {
		for _, file := range []string{"database", "WAL"} {
			t.Run(kind+"/"+file, func(t *testing.T) {
				h := newHost(t, kind)
				check(t, writeMember(h.Layout, "old"))
				before := listing(t, h.root)
				var etcd lockSet
				if live := resolved(t, h.Layout).live(); file == "WAL" {
					check(t, etcd.add(live.wal+"/old.wal", lockWAL))
				} else {
					check(t, etcd.add(live.db(), flock))
				}
				wantError(t, CheckUnlocked(h.Layout), ErrLocked)
				h.run(t, func(t *testing.T, d *Dir, plan string) {
					check(t, stage(t, d, plan))
					wantError(t, d.Commit(t.Context()), ErrLocked)
					check(t, d.Abort())
				}, "new")
				if after := listing(t, h.root); after != before {
					t.Fatalf("got:\n%s\nwant:\n%s", after, before)
				}
				check(t, errors.Join(etcd.release(), CheckUnlocked(h.Layout)))
			})
		}
	}
}

func TestUndoRequiresTheKeptDataAndTheSameLayout(t *testing.T) {
	h := newHost(t, "WAL elsewhere")
	check(t, writeMember(h.Layout, "old"))
	h.run(t, restore, "new")
	refused := func(want error) job {
		return func(t *testing.T, d *Dir, _ string) { wantError(t, d.StageUndo(nil), want) }
	}
	host{DataDir: h.DataDir}.run(t, refused(ErrLayout), "")
	check(t, os.RemoveAll(h.status(t).History[0].Kept.WALDir))
	h.run(t, refused(ErrIncomplete), "")
	wantData(t, h.Layout, "new")
}

func TestKeptWALSurvivesWhenEtcdRecreatesTheWALDirectory(t *testing.T) {
	h := newHost(t, "WAL elsewhere")
	h.run(t, restore, "new")
	h.run(t, undo, "new")
	check(t, os.RemoveAll(h.WALDir)) // as etcd does when it starts without a WAL
	wantData(t, h.status(t).History[1].Kept, "new")
}

func TestUnsupportedLayouts(t *testing.T) {
	for name, prepare := range map[string]func(data string) (walDir string, err error){
		"WAL directory is the data directory": func(data string) (string, error) { return data, nil },
		"WAL directory is its parent":         func(data string) (string, error) { return filepath.Dir(data), nil },
		"WAL directory is member/snap":        func(data string) (string, error) { return data + "/member/snap", nil },
		"WAL directory is a file":             func(data string) (string, error) { return data + "/f", os.WriteFile(data+"/f", nil, 0o600) },
		"WAL directory links into itself":     func(data string) (string, error) { return data + "/l", os.Symlink("x/../l/wal", data+"/l") },
		"member is a link":                    func(data string) (string, error) { return "", os.Symlink("..", data+"/member") },
		"v2 proxy":                            func(data string) (string, error) { return "", os.Mkdir(data+"/proxy", 0o700) },
	} {
		t.Run(name, func(t *testing.T) {
			data := t.TempDir()
			walDir, err := prepare(data)
			check(t, err)
			_, err = Open(Layout{DataDir: data, WALDir: walDir})
			wantError(t, err, ErrLayout)
		})
	}
}

func TestOwnerAndPermissionsAreKept(t *testing.T) {
	want := owner{uid: os.Geteuid(), gid: os.Getegid()}
	if want.uid == 0 {
		want = owner{uid: 1234, gid: 5678}
	}
	for kind := range hostKinds() {
		t.Run(kind, func(t *testing.T) {
			h := newHost(t, kind)
			check(t, writeMember(h.Layout, "old"))
			live := resolved(t, h.Layout).live()
			modes := func(name string) map[string]os.FileMode {
				modes := map[string]os.FileMode{live.member: 0o750, live.member + "/snap": 0o710, live.wal: 0o770}
				for _, path := range memberFiles(live, name) {
					modes[path] = 0o640
				}
				return modes
			}
			for path, mode := range modes("old") {
				check(t, errors.Join(os.Chmod(path, mode), setOwner(path, want)))
			}
			h.run(t, restore, "new")
			for path, mode := range modes("new") {
				info, err := os.Stat(path)
				check(t, err)
				if info.Mode().Perm() != mode || ownerOf(info) != want {
					t.Errorf("%s has mode %v and owner %v, want %v and %v", path, info.Mode().Perm(), ownerOf(info), mode, want)
				}
			}
		})
	}
}

func TestRestoreLeavesUnrelatedFilesInTheWALDirectory(t *testing.T) {
	h := newHost(t, "WAL elsewhere")
	backup := filepath.Join(h.WALDir, "backup.db")
	check(t, errors.Join(writeMember(h.Layout, "old"), os.WriteFile(backup, nil, 0o600)))
	h.run(t, restore, "new")
	if !exists(backup) {
		t.Errorf("%s was moved", backup)
	}
}

//go:build integration

package main

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// ledgerKey is a key's state.
type ledgerKey struct {
	value                             string
	created, modified, version, lease int64
}

// ledgerState is what a cluster has acknowledged.
type ledgerState struct {
	revision int64
	keys     map[string]ledgerKey
	ttls     map[int64]int64
	roles    []string
}

// ledgerPut is the content of a put.
type ledgerPut struct {
	Value string
	Lease int64
}

// ledgerEffect is what one request changes. Its fields are exported so that a fixture can store them.
type ledgerEffect struct {
	Puts map[string]ledgerPut
	// Deleted is a key, a prefix that ends with a slash, or empty.
	Deleted string
	// Granted and Revoked are lease IDs, or 0.
	Granted, Revoked int64
	TTL              int64
	AddedRole        string
}

func (e ledgerEffect) deletes(key string, k ledgerKey) bool {
	return key == e.Deleted || strings.HasSuffix(e.Deleted, "/") && strings.HasPrefix(key, e.Deleted) || e.Revoked != 0 && k.lease == e.Revoked
}

// writeLedger has the effect of each acknowledged request, according to the request and its response.
type writeLedger []ledgerEffect

// state returns the state after all requests or, if revision is positive, before the request that has passed that revision.
func (l writeLedger) state(revision int64) *ledgerState {
	s := &ledgerState{revision: 1, keys: map[string]ledgerKey{}, ttls: map[int64]int64{}}
	for i, effect := range l {
		if s.apply(effect); revision > 0 && s.revision > revision {
			return l[:i].state(0)
		}
	}
	return s
}

// cutWorkload sends the requests of a Kubernetes API server, and those of simpler applications.
type cutWorkload struct {
	t         *testing.T
	random    *rand.Rand
	root, app *clientv3.Client
	ledger    writeLedger
	// failed has the transactions that got no response. etcd may have logged them.
	failed writeLedger
	*ledgerState
	count          int
	nextCompaction int64
	// isCompressible makes each value a repetition of a few random bytes, which keeps a fixture small.
	isCompressible bool
}

func newCutWorkload(t *testing.T, random *rand.Rand, earlier writeLedger) *cutWorkload {
	return &cutWorkload{t: t, random: random, ledger: slices.Clip(earlier), ledgerState: earlier.state(0)}
}

func (w *cutWorkload) acknowledge(effect ledgerEffect) {
	w.ledger = append(w.ledger, effect)
	w.apply(effect)
}

func (w *cutWorkload) enableAuth(m *soleMember) {
	ctx := w.t.Context()
	client, err := m.login("")
	succeed(w.t, err)
	w.root = client
	for _, name := range []string{"root", "app"} {
		succeed(w.t, w.addRole(name))
		_, userErr := client.UserAdd(ctx, name, name)
		_, roleErr := client.UserGrantRole(ctx, name, name)
		succeed(w.t, errors.Join(userErr, roleErr))
	}
	_, grantErr := client.RoleGrantPermission(ctx, "app", "/app/", "/app0", clientv3.PermissionType(clientv3.PermReadWrite))
	_, err = client.AuthEnable(ctx)
	succeed(w.t, errors.Join(grantErr, err, client.Close()))
}

func (w *cutWorkload) connect(m *soleMember) { succeed(w.t, w.tryConnect(m)) }

func (w *cutWorkload) tryConnect(m *soleMember) (err error) {
	for user, client := range map[string]**clientv3.Client{"root": &w.root, "app": &w.app} {
		connected, err := m.login(user)
		if err != nil {
			return err
		}
		*client = connected
		w.t.Cleanup(func() { _ = connected.Close() }) // the server has exited
	}
	return nil
}

// fillWALFile makes etcd start a new WAL file, with requests that it logs but rejects.
func (w *cutWorkload) fillWALFile() {
	for range 8 {
		if _, err := w.root.Put(w.t.Context(), "filler", strings.Repeat("x", 8_000_000), clientv3.WithLease(1)); err == nil {
			w.t.Fatal("etcd has accepted a missing lease")
		}
	}
}

// run sends requests, and calls done after each. A request that fails may have been applied, so it ends the test.
func (w *cutWorkload) run(count int, done func(isCompaction bool)) {
	ctx := w.t.Context()
	for range count {
		w.count++
		isCompaction := w.count%200 == 0
		var err error
		switch {
		case isCompaction:
			_, err = w.root.Compact(ctx, cmp.Or(w.nextCompaction, w.revision-100), clientv3.WithCompactPhysical())
			w.nextCompaction = w.revision
		case w.count%15 == 1:
			err = w.grantOrRevoke()
		case w.count%330 == 2:
			err = w.addRole(fmt.Sprint("role", w.count))
		case w.count == 1590: // an application tries to exceed its permissions
			if _, err = w.app.Put(ctx, "/objects/denied", "value"); errors.Is(err, rpctypes.ErrPermissionDenied) {
				err = nil
			}
		default:
			err = w.write()
		}
		succeed(w.t, err)
		done(isCompaction)
	}
}

func (w *cutWorkload) addRole(name string) error {
	w.acknowledge(ledgerEffect{AddedRole: name})
	_, err := w.root.RoleAdd(w.t.Context(), name)
	return err
}

// grantOrRevoke keeps so many leases that they need their own page.
func (w *cutWorkload) grantOrRevoke() error {
	if len(w.ttls) > 40 {
		id := slices.Min(slices.Collect(maps.Keys(w.ttls)))
		w.acknowledge(ledgerEffect{Revoked: id})
		_, err := w.root.Revoke(w.t.Context(), clientv3.LeaseID(id))
		return err
	}
	ttl := int64(30_000 + w.count)
	lease, err := w.root.Grant(w.t.Context(), ttl)
	if err == nil {
		w.acknowledge(ledgerEffect{Granted: int64(lease.ID), TTL: ttl})
	}
	return err
}

func (s *ledgerState) apply(e ledgerEffect) {
	if e.AddedRole != "" {
		s.roles = append(s.roles, e.AddedRole)
	}
	if e.Granted != 0 {
		s.ttls[e.Granted] = e.TTL
	}
	delete(s.ttls, e.Revoked)
	count := len(s.keys)
	if e.Deleted != "" || e.Revoked != 0 {
		maps.DeleteFunc(s.keys, e.deletes)
	}
	if len(e.Puts) > 0 || len(s.keys) < count {
		s.revision++
	}
	for key, put := range e.Puts {
		k := ledgerKey{value: put.Value, lease: put.Lease}
		k.created = cmp.Or(s.keys[key].created, s.revision)
		k.modified = s.revision
		k.version = s.keys[key].version + 1
		s.keys[key] = k
	}
}

func (w *cutWorkload) value() ledgerPut {
	value := make([]byte, 200+w.random.IntN(1200))
	if w.random.IntN(50) == 0 {
		value = make([]byte, 5000+w.random.IntN(15_000))
	}
	for i := range value {
		value[i] = byte(w.random.Uint32())
	}
	if w.isCompressible {
		const period = 7 // does not divide the size of a sector, so a misplaced sector changes the value
		copy(value, bytes.Repeat(value[:period], len(value)/period+1))
	}
	return ledgerPut{Value: string(value)}
}

func (w *cutWorkload) newKey(prefix string) string { return fmt.Sprint(prefix, w.random.Uint32()) }

func (w *cutWorkload) create() error { return w.swap(w.newKey("/objects/"), 0, new(w.value())) }

func (w *cutWorkload) anyObject() string {
	objects := slices.DeleteFunc(slices.Sorted(maps.Keys(w.keys)), func(key string) bool { return !strings.HasPrefix(key, "/objects/") })
	return objects[w.random.IntN(len(objects))]
}

// write sends one request that may change keys.
func (w *cutWorkload) write() error {
	group := fmt.Sprintf("/app/%02d/", w.random.IntN(20))
	switch n := w.random.IntN(100); {
	case n < 45:
		key := fmt.Sprint("/heartbeats/", w.random.IntN(8))
		return w.swap(key, w.keys[key].modified, new(w.value()))
	case n < 53:
		event := w.value()
		event.Lease = slices.Max(slices.Collect(maps.Keys(w.ttls)))
		return w.swap(w.newKey("/events/"), 0, &event)
	case n < 58:
		return w.create()
	case n < 66:
		key := w.anyObject()
		return w.swap(key, w.keys[key].modified, new(w.value()))
	case n < 71:
		key := w.anyObject()
		return w.swap(key, w.keys[key].modified, nil)
	case n < 75: // a conflict, or the creation of an existing key
		key := w.anyObject()
		return w.swap(key, int64(w.random.IntN(2))*(w.keys[key].modified-1), new(w.value()))
	case n < 88:
		return w.send(w.root, nil, map[string]ledgerPut{fmt.Sprint("/health/", w.random.IntN(3)): {Value: "ok"}}, "")
	case n < 96:
		return w.send(w.app, nil, map[string]ledgerPut{group + "a": w.value(), group + "b": w.value(), w.newKey(group): w.value()}, "")
	}
	return w.send(w.app, nil, nil, group)
}

// swap puts a key or, if next is nil, deletes it, provided that it was last written at a revision.
func (w *cutWorkload) swap(key string, revision int64, next *ledgerPut) error {
	guard := []clientv3.Cmp{clientv3.Compare(clientv3.ModRevision(key), "=", revision)}
	if next == nil {
		return w.send(w.root, guard, nil, key)
	}
	return w.send(w.root, guard, map[string]ledgerPut{key: *next}, "")
}

// send sends a transaction. It deletes a key, a prefix that ends with a slash, or nothing.
func (w *cutWorkload) send(client *clientv3.Client, guard []clientv3.Cmp, puts map[string]ledgerPut, deleted string) error {
	ctx, cancel := context.WithTimeout(w.t.Context(), 20*time.Second)
	defer cancel()
	var ops []clientv3.Op
	for _, key := range slices.Sorted(maps.Keys(puts)) {
		ops = append(ops, clientv3.OpPut(key, puts[key].Value, clientv3.WithLease(clientv3.LeaseID(puts[key].Lease))))
	}
	if strings.HasSuffix(deleted, "/") {
		ops = append(ops, clientv3.OpDelete(deleted, clientv3.WithPrefix()))
	} else if deleted != "" {
		ops = append(ops, clientv3.OpDelete(deleted))
	}
	request := ops[0]
	if len(ops) > 1 || guard != nil {
		request = clientv3.OpTxn(guard, ops, nil)
	}
	response, err := client.Do(ctx, request)
	effect := ledgerEffect{Puts: puts, Deleted: deleted}
	if err != nil {
		w.failed = append(w.failed, effect)
	} else if guard == nil || response.Txn().Succeeded {
		w.acknowledge(effect)
	}
	return err
}

// Package myapp is an example application for the manual of etcd-drill itself, and your tests do not need it. Like most etcd clients, it
// reads its keys once and then watches them.
//
// This package is an example, and not part of the supported API.
package myapp

import (
	"context"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const prefix = "/myapp/"

// App caches the keys under its prefix.
type App struct {
	client *clientv3.Client
	done   chan struct{}

	mu    sync.Mutex
	cache map[string]string
}

// Start connects to etcd and starts to fill the cache. It panics if the configuration is invalid.
func Start(config clientv3.Config) *App {
	client, err := clientv3.New(config) //nolint:forbidigo // an application uses etcd's own client
	if err != nil {
		panic(err)
	}
	app := &App{client: client, done: make(chan struct{})}
	go func() {
		defer close(app.done)
		for client.Ctx().Err() == nil {
			app.follow(client.Ctx())
		}
	}()
	return app
}

// follow reads all keys and applies their changes, until etcd cancels the watch.
func (a *App) follow(ctx context.Context) {
	list, err := a.client.Get(ctx, prefix, clientv3.WithPrefix())
	if err != nil {
		return
	}
	a.mu.Lock()
	a.cache = map[string]string{}
	for _, kv := range list.Kvs {
		a.cache[string(kv.Key)] = string(kv.Value)
	}
	a.mu.Unlock()
	for response := range a.client.Watch(ctx, prefix, clientv3.WithPrefix(), clientv3.WithRev(list.Header.Revision+1)) {
		a.mu.Lock()
		for _, event := range response.Events {
			a.cache[string(event.Kv.Key)] = string(event.Kv.Value) // empty for a delete
		}
		a.mu.Unlock()
	}
}

// Set writes a key to etcd.
func (a *App) Set(name, value string) error {
	ctx, cancel := context.WithTimeout(a.client.Ctx(), time.Minute)
	defer cancel()
	_, err := a.client.Put(ctx, prefix+name, value)
	return err
}

// Get returns the cached value of a key, or "".
func (a *App) Get(name string) string {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.cache[prefix+name]
}

// SetRoute writes the route to etcd.
func (a *App) SetRoute(route string) error { return a.Set("route", route) }

// Route returns the cached route.
func (a *App) Route() string { return a.Get("route") }

// Stop disconnects from etcd.
func (a *App) Stop() {
	_ = a.client.Close() // reports the cancellation of the client's own context
	<-a.done
}

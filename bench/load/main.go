// Command load generates the workload for bench/runbook.sh. It writes each key once, with a random value, using 64 concurrent writers.
//
// Usage: load -endpoint URL [-keys 10000] [-value-size 256]
package main

import (
	"context"
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"strings"

	clientv3 "go.etcd.io/etcd/client/v3"
	"golang.org/x/sync/errgroup"
)

const writers = 64

func main() {
	endpoint := flag.String("endpoint", "", "client URL of a member")
	keys := flag.Int("keys", 10000, "number of keys")
	size := flag.Int("value-size", 256, "value size in bytes")
	flag.Parse()
	if err := run(context.Background(), *endpoint, *keys, *size); err != nil {
		fmt.Fprintln(os.Stderr, "load:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, endpoint string, keys, size int) error {
	client, err := clientv3.New(clientv3.Config{Endpoints: strings.Fields(endpoint)})
	if err != nil {
		return fmt.Errorf("dial: %w", err)
	}
	defer client.Close() //nolint:errcheck // all requests have completed by then
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(writers)
	for i := range keys {
		group.Go(func() error {
			value := make([]byte, size)
			rand.Read(value) // never returns an error
			_, err := client.Put(ctx, fmt.Sprintf("/k/%09d", i), string(value))
			return err
		})
	}
	return group.Wait()
}

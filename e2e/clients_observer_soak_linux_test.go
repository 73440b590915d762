//go:build e2e && soak

package e2e

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// This file measures a run from outside. It must import nothing from this module, so that it cannot share a mistake with the measurement.

// outsideObserver sends the members of a run puts through etcd's HTTP gateway, in transactions whose condition is false.
type outsideObserver struct {
	mu           sync.Mutex
	acknowledged []time.Time
}

// observeFromOutside sends a put every 25 ms, to each member in turn, until done is closed. It finds the members among the descendants of
// the process, so it reaches no other cluster.
func observeFromOutside(ctx context.Context, pid int, done <-chan struct{}) *outsideObserver {
	o := &outsideObserver{}
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	client := &http.Client{Timeout: 5 * time.Second, Transport: &http.Transport{MaxIdleConnsPerHost: 100}}
	defer client.CloseIdleConnections()
	ticker := time.NewTicker(25 * time.Millisecond)
	defer ticker.Stop()
	var urls []string
	for turn := 0; ; turn++ {
		select {
		case <-done:
			return o
		case <-ctx.Done():
			return o
		case <-ticker.C:
		}
		if turn%10 == 0 {
			urls = slices.Compact(slices.Sorted(slices.Values(clientURLsBelow(strconv.Itoa(pid)))))
		}
		if len(urls) > 0 {
			url := urls[turn%len(urls)]
			wg.Go(func() { o.put(ctx, client, url) })
		}
	}
}

func (o *outsideObserver) put(ctx context.Context, client *http.Client, url string) {
	const body = `{"compare": [{"key": "b2Jz", "target": "VERSION", "result": "EQUAL", "version": "9"}],
		"success": [{"requestPut": {"key": "b2Jz", "value": "eA=="}}]}`
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url+"/v3/kv/txn", strings.NewReader(body))
	if err != nil {
		return
	}
	sent := time.Now()
	response, err := client.Do(request)
	if err != nil {
		return
	}
	defer response.Body.Close() //nolint:errcheck // read-only
	if _, err := io.Copy(io.Discard, response.Body); err == nil && response.StatusCode == http.StatusOK {
		o.mu.Lock()
		defer o.mu.Unlock()
		if !o.isLeftOver(sent) {
			o.acknowledged = append(o.acknowledged, time.Now())
		}
	}
}

// isLeftOver reports whether a put that has just been acknowledged was already under way when the cluster fell silent. A member that is
// resumed acknowledges such a put even without quorum.
func (o *outsideObserver) isLeftOver(sent time.Time) bool {
	if len(o.acknowledged) == 0 {
		return false
	}
	silentSince := o.acknowledged[len(o.acknowledged)-1]
	return time.Since(silentSince) > 500*time.Millisecond && sent.Before(silentSince.Add(100*time.Millisecond))
}

var listenClientURL = regexp.MustCompile(`--listen-client-urls[=\x00](http://127\.[\d.]+:\d+)`)

// clientURLsBelow returns the client URLs of a process's descendants. It ignores errors, because processes come and go.
func clientURLsBelow(pid string) (urls []string) {
	command, _ := os.ReadFile(fmt.Sprintf("/proc/%s/cmdline", pid))
	if match := listenClientURL.FindSubmatch(command); match != nil {
		urls = append(urls, string(match[1]))
	}
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%s/task/*/children", pid))
	for _, list := range lists {
		children, _ := os.ReadFile(list)
		for child := range strings.FieldsSeq(string(children)) {
			urls = append(urls, clientURLsBelow(child)...)
		}
	}
	return urls
}

// longestGap returns the longest time without an acknowledged put, by a clock that runs only while isMeasured returns true.
func (o *outsideObserver) longestGap(from, to time.Time, isMeasured func(time.Time) bool) (longest time.Duration) {
	var current time.Duration
	next, _ := slices.BinarySearchFunc(o.acknowledged, from, time.Time.Compare)
	for now := from; now.Before(to); now = now.Add(time.Millisecond) {
		wasServed := false
		for ; next < len(o.acknowledged) && !o.acknowledged[next].After(now); next++ {
			wasServed = true
		}
		switch {
		case !isMeasured(now):
		case wasServed:
			current = 0
		default:
			current += time.Millisecond
			longest = max(longest, current)
		}
	}
	return longest
}

// longestGapStartingIn returns the full length of the longest gap that starts in a period, however late it ends.
func (o *outsideObserver) longestGapStartingIn(from, to time.Time) (longest time.Duration) {
	for i, at := range o.acknowledged[1:] {
		if previous := o.acknowledged[i]; previous.After(from) && previous.Before(to) {
			longest = max(longest, at.Sub(previous))
		}
	}
	return longest
}

package keypage

import (
	"errors"
	"slices"
	"testing"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

func TestPagesReturnsEveryKeyOnce(t *testing.T) {
	keys := []string{"a", "b", "b\x00", "b\x00\x00", "c"}
	get := func(from string) (*clientv3.GetResponse, error) {
		start, _ := slices.BinarySearch(keys, from)
		end := min(start+2, len(keys))
		page := &clientv3.GetResponse{More: end < len(keys)}
		for _, key := range keys[start:end] {
			page.Kvs = append(page.Kvs, &mvccpb.KeyValue{Key: []byte(key)})
		}
		return page, nil
	}
	var got []string
	for page, err := range Pages(FirstKey, get) {
		if err != nil {
			t.Fatal(err)
		}
		for _, kv := range page.Kvs {
			got = append(got, string(kv.Key))
		}
	}
	if !slices.Equal(got, keys) {
		t.Errorf("got keys %q, want %q", got, keys)
	}
}

func TestPagesStopsAtTheFirstError(t *testing.T) {
	errRequest := errors.New("request failed")
	for want, get := range map[error]func(string) (*clientv3.GetResponse, error){
		errRequest:   func(string) (*clientv3.GetResponse, error) { return nil, errRequest },
		ErrEmptyPage: func(string) (*clientv3.GetResponse, error) { return &clientv3.GetResponse{More: true}, nil },
	} {
		var got []error
		for _, err := range Pages(FirstKey, get) {
			got = append(got, err)
		}
		if len(got) != 1 || !errors.Is(got[0], want) {
			t.Errorf("got errors %v, want only %v", got, want)
		}
	}
}

package harness

import (
	"slices"
	"strings"
	"testing"
)

func TestStartOptionsAffectPlacesAndFlags(t *testing.T) {
	for name, c := range map[string]struct {
		options   StartOptions
		scheme    string
		flags     []string
		forbidden []string
	}{
		"plain":        {StartOptions{}, "http", nil, []string{"--wal-dir", "file", "cert"}},
		"separate WAL": {StartOptions{SeparateWAL: true}, "http", []string{"--wal-dir=m1.etcd/wal-apart"}, []string{"file", "cert"}},
		"TLS": {
			StartOptions{TLS: true}, "https",
			[]string{
				"--cert-file=/etc/etcd/member.pem", "--key-file=/etc/etcd/member-key.pem", "--trusted-ca-file=/etc/etcd/ca.pem",
				"--client-cert-auth=true", "--peer-cert-file=/etc/etcd/member.pem", "--peer-key-file=/etc/etcd/member-key.pem",
				"--peer-trusted-ca-file=/etc/etcd/ca.pem", "--peer-client-cert-auth=true",
			},
			[]string{"--wal-dir"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			places := c.options.Places(HostPlaces{})
			layout, err := NewLayout(places, 1, "token")
			if err != nil {
				t.Fatal(err)
			}
			place, err := places.Place("m1")
			if err != nil {
				t.Fatal(err)
			}
			plain, err := HostPlaces{}.Place("m1")
			if err != nil {
				t.Fatal(err)
			}
			flags := Flags(layout, layout.Seats[0], place)
			for _, want := range append(c.flags,
				"--initial-cluster=m1="+c.scheme+"://m1:2380", "--initial-advertise-peer-urls="+c.scheme+"://m1:2380",
				"--listen-peer-urls="+c.scheme+"://0.0.0.0:2380", "--listen-client-urls="+c.scheme+"://0.0.0.0:2379",
				"--advertise-client-urls="+c.scheme+"://m1:2379",
			) {
				if !slices.Contains(flags, want) {
					t.Errorf("flag %s is missing from %v", want, flags)
				}
			}
			if extra := len(flags) - len(Flags(layout, layout.Seats[0], plain)); extra != len(c.flags) {
				t.Errorf("got %d more flags than with default options, want %d: %v", extra, len(c.flags), flags)
			}
			for _, forbidden := range c.forbidden {
				if slices.ContainsFunc(flags, func(flag string) bool { return strings.Contains(flag, forbidden) }) {
					t.Errorf("unexpected %q in flags %v", forbidden, flags)
				}
			}
		})
	}
}

func TestCtlFlags(t *testing.T) {
	for options, want := range map[StartOptions]string{
		{}: "--endpoints http://m1:2379",
		{TLS: true}: "--endpoints https://m1:2379 --cacert /etc/etcd/ca.pem --cert /etc/etcd/client.pem " +
			"--key /etc/etcd/client-key.pem",
	} {
		place, err := options.Places(HostPlaces{}).Place("m1")
		if err != nil {
			t.Fatal(err)
		}
		if got := strings.Join(CtlFlags(place), " "); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestListenURLsUsesLastFlag(t *testing.T) {
	got := ListenURLs([]string{
		"--listen-client-urls=http://a:1", "-listen-peer-urls=http://b:2,http://c:3", "--listen-client-urls=https://d:4", "--name=m1",
	})
	if want := (Endpoint{Client: "https://d:4", Peer: "http://b:2"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestCheckScheme(t *testing.T) {
	security, err := NewSecurity("test")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		options  StartOptions
		security *Security
		valid    bool
	}{
		{StartOptions{}, nil, true},
		{StartOptions{TLS: true}, security, true},
		{StartOptions{TLS: true}, nil, false},
		{StartOptions{}, security, false},
	} {
		layout, err := NewLayout(c.options.Places(HostPlaces{}), 2, "token")
		if err != nil {
			t.Fatal(err)
		}
		err = ClusterSpec{Layout: layout, Security: c.security}.checkScheme()
		if (err == nil) != c.valid {
			t.Errorf("options %+v, security %t: got %v, want success: %t", c.options, c.security != nil, err, c.valid)
		}
	}
}

package node

import (
	"maps"
	"slices"
	"strings"
	"testing"
)

func TestConfigured(t *testing.T) {
	const environment = "Environment=ETCD_NAME=a ETCD_ENABLE_V2=true ETCD_CORS= ETCD_OPTS=--debug ETCD_UNSUPPORTED_ARCH=arm LANG=C"
	files := map[string]string{
		"/etc/etcd.yml": "name: a\nproxy: 'off'\ncors:\nexperimental-snapshot-catch-up-entries: 1\n" +
			"client-transport-security: {auto-tls: false}\n",
	}
	for name, test := range map[string]struct{ command, flags, others, unseen string }{
		"variables": {command: "/usr/bin/etcd $ETCD_OPTS", flags: "debug=true", others: "enable-v2 name"},
		"a configuration file": {
			command: "/usr/bin/etcd --config-file=/etc/etcd.yml",
			flags:   "config-file=/etc/etcd.yml",
			others:  "experimental-snapshot-catchup-entries name proxy",
			unseen:  "client-transport-security",
		},
		"a wrapper": {command: "/usr/bin/run-etcd --rm", others: "enable-v2 name opts", unseen: "/usr/bin/run-etcd passes"},
	} {
		c := discover(t, Options{Root: newSystemd(t, files, unitText("etcd", test.command, environment))}).Configured()
		others := strings.Join(slices.Sorted(maps.Keys(c.Others)), " ")
		unseen := strings.Join(c.Unseen, "; ")
		saysWhatIsUnseen := strings.Contains(unseen, test.unseen) && (unseen == "") == (test.unseen == "")
		if strings.Join(c.Flags, " ") != test.flags || others != test.others || !saysWhatIsUnseen {
			t.Errorf("%s: got %+v, want %+v", name, c, test)
		}
	}
}

func TestConfiguredWithoutAUnit(t *testing.T) {
	getenv := func(name string) string { return map[string]string{"ETCD_NAME": "a"}[name] }
	if c := discover(t, Options{Root: t.TempDir(), Unit: NoUnit, Getenv: getenv}).Configured(); len(c.Unseen) == 0 {
		t.Errorf("got %+v, want its flags to be unseen", c)
	}
}

func TestConfiguredValuesAreKnownAndNoSecrets(t *testing.T) {
	const environment = "Environment=ETCD_NAME=a ETCD_V2_DEPRECATION=not-yet ETCD_INITIAL_CLUSTER_TOKEN=secret"
	unit := unitText("etcd", "/usr/bin/etcd --snapshot-count=5", environment)
	got := discover(t, Options{Root: newSystemd(t, nil, unit)}).Configured().Values
	if want := map[string]string{"name": "a", "v2-deprecation": "not-yet", "snapshot-count": "5"}; !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

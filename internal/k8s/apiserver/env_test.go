package apiserver

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestWhatAKubeAPIServerCannotShowIsToldApart(t *testing.T) {
	key := func(path string, encrypted bool) kubediff.Key {
		return kubediff.Key{Path: path, Meta: kubediff.Meta{Encrypted: encrypted}}
	}
	for name, c := range map[string]struct {
		unread Unread
		lost   int
		says   string
	}{
		"its webhook does not run": {
			Unread{Key: key("shop.example/relics/a", false), Resource: "relics", Why: "conversion webhook for x failed"}, 0,
			"webhook runs",
		},
		"its API is switched off": {Unread{Key: key("resourceclaims/default/a", false)}, 0, "does not serve"},
		"the key is wrong": {
			Unread{Key: key("secrets/default/a", true), Resource: "secrets", Why: "invalid padding"}, 1,
			"cannot be decrypted with the given",
		},
	} {
		var result report.APIServer
		describeChecked(Checked{Unread: []Unread{c.unread}}, &result)
		said := strings.Join(result.Warnings, "")
		for _, u := range result.Unread {
			said += u.Why
		}
		if result.UnreadCount != c.lost || !strings.Contains(said, c.says) {
			t.Errorf("%s: %+v", name, result)
		}
	}
}

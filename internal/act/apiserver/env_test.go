package apiserver

import (
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/k8s/kubediff"
	"github.com/etcd-drill/etcd-drill/internal/report"
)

func TestFillReportClassifiesUnreadObjects(t *testing.T) {
	key := func(path string, encrypted bool) kubediff.Key {
		return kubediff.Key{Path: path, Encrypted: encrypted}
	}
	for name, c := range map[string]struct {
		unread    Unread
		wantCount int
		wantText  string
	}{
		"conversion webhook not running": {
			Unread{Key: key("shop.example/relics/a", false), Resource: "relics", Reason: "conversion webhook for x failed"}, 0,
			"webhook runs",
		},
		"API disabled": {Unread{Key: key("resourceclaims/default/a", false)}, 0, "does not serve"},
		"wrong encryption key": {
			Unread{Key: key("secrets/default/a", true), Resource: "secrets", Reason: "invalid padding"}, 1,
			"cannot be decrypted with the given",
		},
	} {
		var result report.APIServer
		fillReport(CheckResult{Unread: []Unread{c.unread}}, &result)
		text := strings.Join(result.Warnings, "")
		for _, u := range result.Unread {
			text += u.Why
		}
		if result.UnreadCount != c.wantCount || !strings.Contains(text, c.wantText) {
			t.Errorf("%s: got %+v, want %d unreadable objects and the text %q", name, result, c.wantCount, c.wantText)
		}
	}
}

func TestBelongsToHandlesDifferentStorageNames(t *testing.T) {
	for path, name := range map[string]string{
		"ingress/a/b": "ingresses", "controllers/a/b": "replicationcontrollers", "minions/a": "nodes", "services/endpoints/a/b": "endpoints",
	} {
		if !belongsTo(kubediff.Key{Path: path}, Resource{Name: name}) {
			t.Errorf("%s does not belong to %s", path, name)
		}
	}
}

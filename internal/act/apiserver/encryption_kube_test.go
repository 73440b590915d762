//go:build kube

package apiserver

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/etcd-drill/etcd-drill/internal/sys/needs"
)

func TestRealServerExplainsMalformedEncryptionConfiguration(t *testing.T) {
	program := os.Getenv("ETCD_DRILL_KUBE_APISERVER")
	if !filepath.IsAbs(program) {
		needs.Missing(t, "the absolute path of a kube-apiserver in ETCD_DRILL_KUBE_APISERVER")
	}
	for name, c := range malformedConfigs() {
		t.Run(name, func(t *testing.T) {
			files, err := startupFailure(t, program, strings.Replace(validConfig, c.old, c.new, 1))
			t.Log(err)
			requireNoKey(t, err.Error()+files)
			if !strings.Contains(err.Error(), c.reason) {
				t.Errorf("the error does not contain %q", c.reason)
			}
		})
	}
}

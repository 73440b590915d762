package secret

import (
	"strings"
	"testing"
)

func TestSecretsAreRecognizedByTheirContext(t *testing.T) {
	for _, form := range []string{
		"+ export AWS_SECRET_ACCESS_KEY=%", "+ PGPASSWORD='%' psql", "tool --quiet --secret-key % b", "tool -a --api-token=% b",
		`{"clientSecret": "%"}`, "AZURE_STORAGE_KEY=%", "ansible-playbook -e vault_pass=%", "curl https://me:%@host/b",
		"curl 'https://host/b?se=1&sig=%'", "etcdctl --user root:% get", "ETCDCTL_USER=root:%", "curl -H 'Authorization: Bearer %' b",
		"restic -o s3.secretKey=%", "curl -u me:% b",
	} {
		for _, secret := range []string{"made-up+7f@3c2a", "a1b"} {
			if got, want := Mask(strings.Replace(form, "%", secret, 1)), strings.Replace(form, "%", Placeholder, 1); got != want {
				t.Errorf("got %q, want %q", got, want)
			}
		}
	}
}

func TestOtherTextIsUnchanged(t *testing.T) {
	for _, text := range []string{
		"etcdutl --initial-cluster-token new-12345678 --data-dir=/a", "DRILL_TOKEN=drill-12345678", `{"key":"/accounts/1"}`,
		"login --password-file /none --password-stdin -u me", "PWD=/none KEY=/accounts/1 USE_TOKEN=true", "http://[::1]:2379/a@b",
		"TLS_KEY=" + t.TempDir(), "tool --password $PASSWORD", "auth-token=jwt,ttl=5m", "BYPASS=everything --passive mode",
	} {
		if got := Mask(text); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
	}
}

func TestValuesAreMaskedWithoutTheirNames(t *testing.T) {
	env := []string{"A_SECRET=/made up's", "SSH_KEY=first-line\nsecond-line", "REPO=s3://me:in-the-url@host", "PASS=etcd", "HOME=/home/me"}
	m := NewMasker(env, []string{"tool", "--token", "an-argument", "--user", "me:a-login"}, "a-known-one")
	m.Mask("+ MY_TOKEN=set-by-the-script")
	got := m.Mask(`/made up's '/made up'\''s' second-line in-the-url etcd an-argument a-login a-known-one set-by-the-script etcdctl /home/me`)
	if want := strings.ReplaceAll("% '%' % % % % % % % etcdctl /home/me", "%", Placeholder); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

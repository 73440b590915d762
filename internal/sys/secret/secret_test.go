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
		"http://m1:2379/a@b", "docker://registry:5000/etcd@sha256:ab", "+ etcd --client-cert-auth=true --name m1", "+ USE_TOKEN=true",
		"+ TLS_KEY=" + t.TempDir() + " etcdctl get a", "+ flags='--name m1 --client-cert-auth=true'",
	} {
		if got := Mask(text); got != text {
			t.Errorf("got %q, want %q", got, text)
		}
	}
}

func TestValuesAreMaskedWithoutTheirNames(t *testing.T) {
	env := []string{"A_SECRET=/made up's", "SSH_KEY=first-line\nsecond-line", "REPO=s3://me:in-the-url@host", "PASS=etcd", "HOME=/home/me"}
	m := new(Masker).Learn(env, []string{"tool", "--token", "an-argument", "--user", "me:a-login"}, "a-known-one")
	m.Mask("+ MY_TOKEN=set-by-the-script")
	got := m.Mask(`/made up's '/made up'\''s' second-line in-the-url etcd an-argument a-login a-known-one set-by-the-script etcdctl /home/me`)
	if want := strings.ReplaceAll("% '%' % % % % % % % etcdctl /home/me", "%", Placeholder); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestAPasswordInAURLMayHaveSlashes(t *testing.T) {
	for _, password := range []string{"madeUp/Example012", "/made/up+", "7/madeUp", "12made/up"} {
		url := "https://ID:" + password + "@s3.invalid/a"
		if got, want := Mask("http://m1:2379,"+url), "http://m1:2379,https://ID:[secret]@s3.invalid/a"; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if got := new(Masker).Learn([]string{"MC_HOST_s3=" + url}, nil).Mask(password); got != Placeholder {
			t.Errorf("got %q for the password of a variable's URL", got)
		}
	}
}

func TestASecretIsMaskedToItsEnd(t *testing.T) {
	for text, want := range map[string]string{
		"+ PASSPHRASE=correct horse battery\n+ gpg correct horse battery\nfailed": "+ PASSPHRASE=%\n+ gpg %\nfailed",
		"++ export PASSPHRASE=no 1 knows\n":                                       "++ export PASSPHRASE=%\n",
		"+ export 'PASSPHRASE=made up'\nfailed":                                   "+ export 'PASSPHRASE=%\nfailed",
		"+(a.sh:3): PASS=\"made\" up":                                             "+(a.sh:3): PASS=%",
		"+ PASS=mäde-up-1\n+ [[ a == \\m\\ä\\d\\e\\-\\u\\p\\-\\1 ]]":              "+ PASS=%\n+ [[ a == % ]]",
		"+ PASS=$'made\\tup'":                                                     "+ PASS=%",
		"+ PASS='tis made up\n+ exit 1":                                           "+ PASS=%\n+ exit 1",
		"+ tool --passphrase=made up":                                             "+ tool --passphrase=%",
		"exit status 1: + PASS=made up":                                           "exit status 1: + PASS=%",
		"+ PGPASSWORD=made-up-1 psql\nrejected made-up-1":                         "+ PGPASSWORD=%\nrejected %",
		"+ SECRET='made\n+up\nit'\\''s here'\nfailed":                             "+ SECRET=%\n%\n%\nfailed",
		"+ A=-----BEGIN PRIVATE KEY-----\nbWFkZQ\n+dXA=\n-----END PRIVATE KEY-----": "+ A=-----BEGIN PRIVATE KEY-----\n%\n%\n" +
			"-----END PRIVATE KEY-----",
		"TOKEN=made-up ./restore.sh": "TOKEN=% ./restore.sh", // not a trace
	} {
		want = strings.ReplaceAll(want, "%", Placeholder)
		if got := Mask(text); got != want || Mask(got) != want {
			t.Errorf("got %q and then %q, want %q", got, Mask(got), want)
		}
	}
}

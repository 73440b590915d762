package release

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

func TestParse(t *testing.T) {
	base := t.TempDir()
	if err := os.Mkdir(filepath.Join(base, "bin"), 0o700); err != nil {
		t.Fatal(err)
	}
	bin := filepath.Join(base, "bin")
	for text, want := range map[string][2]string{
		"":                           {},
		"3.7.4":                      {"3.7.4"},
		"v3.7.4":                     {"3.7.4"},
		"3.6":                        {newest()[1]},
		"3.4.23":                     {"3.4.23"},
		"3.6.0-rc.5":                 {"3.6.0-rc.5"},
		"3.6,3.7":                    {newest()[1], Default},
		"bin":                        {bin},
		"./bin,3.7":                  {bin, Default},
		bin + "," + bin:              {bin, bin},
		"../nothing":                 {filepath.Join(filepath.Dir(base), "nothing")},
		"/nothing":                   {"/nothing"},
		"quay.io/coreos/etcd:v3.6.1": {"quay.io/coreos/etcd:v3.6.1"},
		"etcd":                       {"etcd"},
	} {
		original, restored, err := Parse(text, base)
		if err != nil || original != want[0] || restored != want[1] {
			t.Errorf("%q: got %q, %q, %v, want %q", text, original, restored, err, want)
		}
	}
	for _, text := range []string{"3", "3,6", "3.9", "3.6,", ",", "3.5,3.6,3.7", " 3.6"} {
		if _, _, err := Parse(text, base); !errors.Is(err, ErrChoice) {
			t.Errorf("%q: got %v, want ErrChoice", text, err)
		}
	}
}

func TestChoose(t *testing.T) {
	versionOf := func(string) (string, error) { return "3.6.17-dev", nil }
	for _, c := range []struct{ requested, configured, want string }{
		{"", "/bin", "/bin"}, {"/bin", "/bin", "/bin"}, {"/other", "/bin", "/other"}, {"an/image", "3.6.1", "an/image"},
		{"3.6", "/bin", "/bin"}, {"3.6.17-dev", "/bin", "/bin"}, {"3.6.16", "/bin", "3.6.16"}, {"3.7", "/bin", Default},
		{"3.6", "3.6.1", "3.6.1"}, {"3.6.16", "3.6.1", "3.6.16"}, {"3.6.1", "3.6.16", "3.6.1"}, {"3.5", "3.6.1", newest()[2]},
	} {
		if got, err := Choose(c.requested, c.configured, versionOf); err != nil || got != c.want {
			t.Errorf("%q with %q: got %q, %v, want %q", c.requested, c.configured, got, err, c.want)
		}
	}
	if _, err := Choose("3.9", Default, versionOf); !errors.Is(err, ErrChoice) {
		t.Errorf("unknown minor version: got %v, want ErrChoice", err)
	}
	broken := errors.New("broken")
	if _, err := Choose("3.6", "/bin", func(string) (string, error) { return "", broken }); !errors.Is(err, broken) {
		t.Errorf("got %v, want the error from versionOf", err)
	}
}

func TestRestorer(t *testing.T) {
	for version, want := range map[string]string{
		"3.4.23":     "etcdctl",
		"3.5.0":      "etcdutl",
		"3.5.0-rc.1": "etcdutl",
		"3.10.1":     "etcdutl",
		"3.8.0-dev":  "etcdutl",
	} {
		if got := Restorer(version); got != want {
			t.Errorf("%s: got %s, want %s", version, got, want)
		}
	}
}

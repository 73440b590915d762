package docker

import (
	"archive/tar"
	"bytes"
	"errors"
	"io"
	"strings"
	"testing"
)

func TestArchiveIsPrivateToUser(t *testing.T) {
	var buf bytes.Buffer
	if err := writeArchive(&buf, "1000:1001", "files/deep/key.pem", 3, strings.NewReader("key")); err != nil {
		t.Fatal(err)
	}
	want := map[string]int64{"files": 0o700, "files/deep": 0o700, "files/deep/key.pem": 0o600}
	for archive := tar.NewReader(&buf); ; {
		header, err := archive.Next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			t.Fatal(err)
		}
		if header.Mode != want[header.Name] || header.Uid != 1000 || header.Gid != 1001 {
			t.Errorf("%s: got mode %o and owner %d:%d, want a private mode and 1000:1001", header.Name, header.Mode, header.Uid, header.Gid)
		}
		delete(want, header.Name)
	}
	if len(want) > 0 {
		t.Errorf("the archive lacks %v", want)
	}
	if err := writeArchive(io.Discard, "nobody", "key.pem", 0, strings.NewReader("")); err == nil {
		t.Error("got no error for a non-numeric user, want one")
	}
}

package intake

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// kind classifies a file by its first bytes.
type kind int

const (
	kindOther    kind = iota // text, certificates, checksums; also what cannot be read
	kindForeign              // belongs to a different program
	kindSealed               // encrypted
	kindPacked               // compressed or archived; may contain a database
	kindDatabase             // possibly corrupt
	kindMember               // the database of a data directory
	kindAside                // the database of a data directory that was moved aside
	kindInUse                // the database of a running member
)

// kindOf classifies a file.
func kindOf(name string) (kind, error) {
	file, err := os.Open(name)
	if err != nil {
		return kindOther, err
	}
	defer func() { _ = file.Close() }() // read only
	reader := &watchedReader{from: file}
	content, err := peel(reader)
	if reader.err != nil {
		return kindOther, reader.err
	}
	known := formatOf(content.head)
	switch {
	case isDatabase(content.head) && len(content.packing) == 0:
		return kindDatabase, nil
	case isDatabase(content.head), content.archive != "":
		return kindPacked, nil
	case known != nil && known.sealed:
		return kindSealed, nil
	case known != nil:
		return kindForeign, nil
	}
	return kindOther, err
}

// watchedReader remembers a read error, which peel does not return while it only looks ahead.
type watchedReader struct {
	from io.Reader
	err  error
}

// Read implements io.Reader.
func (w *watchedReader) Read(data []byte) (int, error) {
	n, err := w.from.Read(data)
	if err != nil && !errors.Is(err, io.EOF) {
		w.err = err
	}
	return n, err
}

// format is a file format that etcd-drill recognizes but cannot open.
type format struct {
	is      string // completes the sentence "FILE is ..."
	next    string // the remedy
	command string // writes the content of FILE to standard output; empty if there is no usual command
	sealed  bool   // the file may contain a backup
	begins  []string
}

func encrypted(tool, command string, begins ...string) format {
	return format{is: "encrypted with " + tool, next: "decrypt it first", command: command, sealed: true, begins: begins}
}

func formats() []format {
	openssl := func(flags, begins string) format {
		f := encrypted("openssl", "openssl enc -d "+flags+"-aes-256-cbc -pbkdf2 -in FILE", begins)
		f.next += ", with the options that encrypted it"
		return f
	}
	return []format{
		encrypted("age", "age -d -i KEY FILE", "age-encryption.org/", "-----BEGIN AGE ENCRYPTED FILE-----"),
		encrypted("gpg", "gpg -d FILE",
			"-----BEGIN PGP MESSAGE-----", "\x85\x01\x0c\x03", "\x85\x01\x8c\x03", "\x85\x02\x0c\x03", "\x84\x5e\x03", "\x8c\x0d\x04"),
		openssl("", "Salted__"),
		openssl("-a ", "U2FsdGVkX1"), // the same in base64
		encrypted("ansible-vault", "ansible-vault decrypt --output - FILE", "$ANSIBLE_VAULT;"),
		encrypted("sops", "sops -d --input-type binary --output-type binary FILE", "{\n\t\"data\": \"ENC[", "data: ENC["),
		{
			is:     "packed in a format that etcd-drill does not know",
			next:   "unpack it first",
			sealed: true,
			begins: []string{"7z\xbc\xaf'\x1c", "Rar!\x1a\x07", "LZIP"},
		},
		{
			is:     "an SQLite database",
			next:   "a k3s server without --cluster-init uses it instead of etcd, so there is no etcd to restore",
			begins: []string{"SQLite format 3\x00"},
		},
	}
}

// formatOf returns the format that starts with these bytes, or nil.
func formatOf(head []byte) *format {
	for _, f := range formats() {
		if slices.ContainsFunc(f.begins, func(begin string) bool { return bytes.HasPrefix(head, []byte(begin)) }) {
			return &f
		}
	}
	return nil
}

// noneError marks a file that contains no backup, not even an encrypted one.
type noneError struct{ error }

// Unwrap returns the original error.
func (e noneError) Unwrap() error { return e.error }

// refuseForeign returns the error for a file that is not an etcd database. head is its first bytes.
func (u *unpacking) refuseForeign(name string, head []byte) error {
	f := formatOf(head)
	switch {
	case f != nil && f.sealed:
		return u.refuse("%s; %s", f.is, u.remedy(f))
	case f != nil:
		return noneError{u.refuse("%s; %s", f.is, f.next)}
	case onlyZeros(name):
		return u.fault(recovery.ErrEmpty, "it contains only zeros", nil)
	}
	content := http.DetectContentType(head)
	if content == "application/octet-stream" {
		content += "; if it is encrypted or packed, decrypt or unpack it first"
	}
	return noneError{u.refuse("not an etcd backup: its content looks like %s", content)}
}

// remedy says how to open the file that is being read. A file inside an archive has no path that a command could use.
func (u *unpacking) remedy(f *format) string {
	switch {
	case len(u.found.Packing) > 0:
		return "extract it, and " + f.next
	case f.command == "":
		return f.next
	}
	return f.next + ": " + u.feed(strings.Replace(f.command, "FILE", u.operand(), 1))
}

// onlyZeros reports whether a file contains only zero bytes, as it can after a crash or on a full disk.
func onlyZeros(name string) bool {
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // read only
	part, zeros := make([]byte, 1<<20), make([]byte, 1<<20)
	for {
		n, err := file.Read(part)
		if !bytes.Equal(part[:n], zeros[:n]) {
			return false
		}
		if err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

package intake

import (
	"bytes"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/etcd-drill/etcd-drill/recovery"
)

// kind classifies a file by its first bytes.
type kind int

const (
	kindOther      kind = iota // text, certificates, checksums and unreadable files
	kindForeign                // a known format that belongs to a different application
	kindOpaque                 // encrypted, or archived in an unsupported format
	kindCompressed             // compressed or archived; may contain a database
	kindDatabase               // possibly corrupt
	kindMember                 // the database of a data directory
	kindAside                  // the database of a data directory that was moved aside
	kindInUse                  // the database of a running member
)

// isDataDirectory reports whether the file is the database of a data directory.
func (k kind) isDataDirectory() bool { return k == kindMember || k == kindAside || k == kindInUse }

// mayHoldDatabase reports whether the file is a database, or is in a supported format from which one could be extracted.
func (k kind) mayHoldDatabase() bool {
	return k == kindCompressed || k == kindDatabase || k.isDataDirectory()
}

// kindOf classifies a file.
func kindOf(name string) (kind, error) {
	file, err := os.Open(name)
	if err != nil {
		return kindOther, err
	}
	defer func() { _ = file.Close() }() // read-only file
	reader := &errorRecorder{from: file}
	content, err := peel(reader)
	if reader.err != nil {
		return kindOther, reader.err
	}
	known := formatOf(content.head)
	switch {
	case isDatabase(content.head) && len(content.packing) == 0:
		return kindDatabase, nil
	case isDatabase(content.head), content.archive != "":
		return kindCompressed, nil
	case known != nil && known.mayContainBackup:
		return kindOpaque, nil
	case known != nil:
		return kindForeign, nil
	}
	return kindOther, err
}

// errorRecorder records read errors, which peel ignores while it looks ahead.
type errorRecorder struct {
	from io.Reader
	err  error
}

// Read implements io.Reader.
func (r *errorRecorder) Read(data []byte) (int, error) {
	n, err := r.from.Read(data)
	if err != nil && !errors.Is(err, io.EOF) {
		r.err = err
	}
	return n, err
}

// format is a file format that etcd-drill recognizes but cannot open.
type format struct {
	description      string   // completes the sentence "FILE is ..."
	remedy           string   // tells the user what to do
	how              string   // follows the remedy, if it needs details
	command          string   // writes the content of FILE to standard output; empty if there is no common command
	mayContainBackup bool     // false for formats that never hold etcd data
	magics           []string // the possible first bytes
}

// encryptedFormat returns the format of files that the given tool encrypts.
func encryptedFormat(tool, command string, magics ...string) format {
	return format{
		description:      "encrypted with " + tool,
		remedy:           "decrypt it",
		command:          command,
		mayContainBackup: true,
		magics:           magics,
	}
}

// formats returns all formats that are recognized but cannot be opened.
func formats() []format {
	openssl := func(flags, magic string) format {
		f := encryptedFormat("openssl", "openssl enc -d "+flags+"-aes-256-cbc -pbkdf2 -in FILE", magic)
		f.how = " with the same options that were used to encrypt it"
		return f
	}
	return []format{
		encryptedFormat("age", "age -d -i KEY FILE", "age-encryption.org/", "-----BEGIN AGE ENCRYPTED FILE-----"),
		encryptedFormat("gpg", "gpg -d FILE",
			"-----BEGIN PGP MESSAGE-----", "\x85\x01\x0c\x03", "\x85\x01\x8c\x03", "\x85\x02\x0c\x03", "\x84\x5e\x03", "\x8c\x0d\x04"),
		openssl("", "Salted__"),
		openssl("-a ", "U2FsdGVkX1"), // "Salted__" in base64
		encryptedFormat("ansible-vault", "ansible-vault decrypt --output - FILE", "$ANSIBLE_VAULT;"),
		encryptedFormat("sops", "sops -d --input-type binary --output-type binary FILE", "{\n\t\"data\": \"ENC[", "data: ENC["),
		{
			description:      "compressed in an unsupported format",
			remedy:           "decompress it",
			mayContainBackup: true,
			magics:           []string{"7z\xbc\xaf'\x1c", "Rar!\x1a\x07", "LZIP"},
		},
		{
			description: "an SQLite database",
			remedy:      "a k3s server without --cluster-init uses SQLite instead of etcd, so there is no etcd data to restore",
			magics:      []string{"SQLite format 3\x00"},
		},
	}
}

// formatOf returns the format that starts with these bytes, or nil.
func formatOf(head []byte) *format {
	for _, f := range formats() {
		if slices.ContainsFunc(f.magics, func(magic string) bool { return bytes.HasPrefix(head, []byte(magic)) }) {
			return &f
		}
	}
	return nil
}

// noBackupError wraps the error for a file that contains no backup, not even an encrypted one.
type noBackupError struct{ error }

// Unwrap returns the original error.
func (e noBackupError) Unwrap() error { return e.error }

// foreignFileError returns the error for a file that is not an etcd database. head contains the file's first bytes.
func (u *unpacker) foreignFileError(name string, head []byte) error {
	f := formatOf(head)
	switch {
	case f != nil && f.mayContainBackup:
		return u.refuse(f.description, u.remedy(f))
	case f != nil:
		return noBackupError{error: u.refuse(f.description, f.remedy)}
	case hasOnlyZeros(name):
		return u.fault(recovery.ErrEmpty, "it contains only zeros", nil)
	}
	if strings.HasSuffix(filepath.ToSlash(name), "/member/snap/db") {
		return u.fault(recovery.ErrNotBolt, "the member's database is damaged, but `etcd-drill replay` may recover its data from the WAL", nil)
	}
	content := http.DetectContentType(head)
	var remedy string
	if content == "application/octet-stream" {
		remedy = "if it is encrypted or compressed, decrypt or extract it first"
	}
	return noBackupError{error: u.refuse("not an etcd backup: its content looks like "+content, remedy)}
}

// remedy returns instructions for opening the current file. They include no command for a file inside an archive, which has no path.
func (u *unpacker) remedy(f *format) string {
	switch {
	case len(u.result.Packing) > 0:
		return "extract it from the outer archive or compressed file, then " + f.remedy + f.how
	case f.command == "":
		return f.remedy + " first" + f.how
	}
	return f.remedy + " first" + f.how + ": " + u.pipeCommand(strings.Replace(f.command, "FILE", u.operand(), 1))
}

// hasOnlyZeros reports whether a file contains only zero bytes, as it can after a crash or on a full disk.
func hasOnlyZeros(name string) bool {
	file, err := os.Open(name)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // read-only file
	chunk := make([]byte, 1<<20)
	zeros := make([]byte, 1<<20)
	for {
		n, err := file.Read(chunk)
		if !bytes.Equal(chunk[:n], zeros[:n]) {
			return false
		}
		if err != nil {
			return errors.Is(err, io.EOF)
		}
	}
}

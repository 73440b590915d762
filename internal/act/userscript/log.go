package userscript

import (
	"bufio"
	"bytes"
	"errors"
	"os"
	"syscall"

	"github.com/etcd-drill/etcd-drill/internal/sys/secret"
)

const (
	// maxLogBytes is the size at which the middle of a log is discarded.
	maxLogBytes = 4 << 20
	// keptLogBytes is the number of bytes kept at each end of the log. The beginning shows whether etcdutl restored anything.
	keptLogBytes = 1 << 20
	// maxLineBytes is the length at which a line is truncated. etcd's longest log entries fit.
	maxLineBytes = 8 << 10
)

// appendBounded appends text to a log that was opened with O_RDWR and O_APPEND. The children of an earlier script may be writing to the
// same log through another descriptor, so the file is locked.
func appendBounded(log *os.File, text string) (err error) {
	if syscall.Flock(int(log.Fd()), syscall.LOCK_EX) == nil { // some file systems have no locks
		defer func() { err = errors.Join(err, syscall.Flock(int(log.Fd()), syscall.LOCK_UN)) }()
	}
	if _, err := log.WriteString(text); err != nil {
		return err
	}
	info, err := log.Stat()
	if err != nil || info.Size() <= maxLogBytes {
		return err
	}
	end := make([]byte, keptLogBytes)
	if _, err := log.ReadAt(end, info.Size()-keptLogBytes); err != nil {
		return err
	}
	if err := log.Truncate(keptLogBytes); err != nil {
		return err
	}
	_, end, _ = bytes.Cut(end, []byte("\n"))
	_, err = log.WriteString("\n[output omitted]\n" + string(end))
	return err
}

// readLine returns the next line, or its first maxLineBytes. hasEndMark reports whether the line ended with endMark, the
// marker that Script.Run writes after the script has exited. The marker is removed from the line.
func readLine(r *bufio.Reader) (line string, truncated, hasEndMark bool, err error) {
	// A long line arrives in several parts. Only its beginning is kept, and enough of its end to find an endMark that spans two parts.
	var head, suffix []byte
	length := 0
	for err = bufio.ErrBufferFull; errors.Is(err, bufio.ErrBufferFull); {
		var part []byte
		part, err = r.ReadSlice('\n')
		length += len(part)
		head = append(head, part[:min(len(part), maxLineBytes-len(head))]...)
		suffix = append(lastBytes(suffix, len(endMark)), lastBytes(part, len(endMark))...)
	}
	hasEndMark = bytes.HasSuffix(suffix, []byte(endMark))
	if hasEndMark {
		length -= len(endMark)
	}
	return string(head[:min(length, len(head))]), length > len(head), hasEndMark, err
}

// lastBytes returns the last n bytes of data, or all of data if it is shorter.
func lastBytes(data []byte, n int) []byte { return data[max(len(data)-n, 0):] }

// markTruncated marks a masked line as truncated. It also removes the end of the line, because a secret that was cut in half
// there is not recognized by the masker.
func markTruncated(line string, mask *secret.Masker) string {
	return line[:max(len(line)-mask.Longest(), 0)] + " [line truncated]\n"
}

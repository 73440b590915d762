package intake

import (
	"bufio"
	"compress/gzip"
	"errors"
	"io"
	"strings"
)

// gzipMagic starts each member of a gzip stream.
const gzipMagic = "\x1f\x8b"

// errAfterGzip means that a complete gzip member is followed by data that does not start like a member. The data could be unrelated
// output, or a member whose first bytes are corrupt.
var errAfterGzip = errors.New("unexpected data after the gzip stream")

// gzipMembers reads all members of a gzip stream. Like gzip(1), it ignores zeros after a member, which appear when a tool pads its output
// to a block size.
type gzipMembers struct {
	member *gzip.Reader
	in     *bufio.Reader
}

func gunzip(r io.Reader) (io.Reader, error) {
	in := bufio.NewReader(r)
	member, err := gzip.NewReader(in)
	if err != nil {
		return nil, err
	}
	member.Multistream(false)
	return &gzipMembers{member: member, in: in}, nil
}

// Read implements io.Reader.
func (g *gzipMembers) Read(data []byte) (int, error) {
	for {
		n, err := g.member.Read(data)
		if !errors.Is(err, io.EOF) {
			return n, err
		}
		if n > 0 {
			return n, nil
		}
		if err := g.nextMember(); err != nil {
			return 0, err
		}
	}
}

// nextMember skips any padding and opens the next member. It returns io.EOF if there is none.
func (g *gzipMembers) nextMember() error {
	for {
		next, err := g.in.Peek(1)
		if err != nil {
			return err
		}
		if next[0] != 0 {
			break
		}
		_, _ = g.in.Discard(1) // cannot fail, because the byte is buffered
	}
	magic, _ := g.in.Peek(len(gzipMagic)) // Reset reports a read error or a truncated header
	if !strings.HasPrefix(gzipMagic, string(magic)) {
		return errAfterGzip
	}
	if err := g.member.Reset(g.in); err != nil {
		return err
	}
	g.member.Multistream(false)
	return nil
}

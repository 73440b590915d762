package node

import (
	"encoding/binary"
	"encoding/hex"
	"net/netip"
	"net/url"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/etcd-drill/etcd-drill/internal/sys/bounded"
)

// maxCallers is more than the number of peers that a member has in practice.
const maxCallers = 8

// Callers guesses the peer URLs of the hosts that are or were recently connected to the member's peer port. A member that has restarted
// as a cluster of its own has no other record of its former peers, but they keep connecting to it. Callers returns nil except on Linux.
func (m Member) Callers() (peerURLs []string) {
	for _, peerURL := range m.AdvertisedPeerURLs() {
		own, err := url.Parse(peerURL)
		if err != nil {
			continue
		}
		for _, table := range []string{"tcp", "tcp6"} {
			text, _ := bounded.ReadFile(filepath.Join("/", m.host.root, "proc/net", table), bounded.Record) // the guess is best effort
			for line := range strings.Lines(string(text)) {
				fields := strings.Fields(line)
				if len(fields) < 3 {
					continue
				}
				local, remote := parseSocket(fields[1]), parseSocket(fields[2])
				if strconv.Itoa(int(local.Port())) == own.Port() && remote.Port() != 0 && !isLocalAddress(remote.Addr().String()) {
					peerURLs = append(peerURLs, own.Scheme+"://"+netip.AddrPortFrom(remote.Addr(), local.Port()).String())
				}
			}
		}
	}
	slices.Sort(peerURLs)
	peerURLs = slices.Compact(peerURLs)
	return peerURLs[:min(len(peerURLs), maxCallers)]
}

// parseSocket parses an address in /proc/net/tcp, which consists of 32-bit words in the machine's byte order. It returns the zero value
// for any other text.
func parseSocket(text string) netip.AddrPort {
	words, portText, _ := strings.Cut(text, ":")
	raw, rawErr := hex.DecodeString(words)
	port, portErr := strconv.ParseUint(portText, 16, 16)
	if rawErr != nil || portErr != nil || len(raw) != 4 && len(raw) != 16 {
		return netip.AddrPort{}
	}
	for word := range slices.Chunk(raw, 4) {
		binary.NativeEndian.PutUint32(word, binary.BigEndian.Uint32(word))
	}
	address, _ := netip.AddrFromSlice(raw)
	return netip.AddrPortFrom(address.Unmap(), uint16(port))
}

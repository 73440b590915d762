package packets

import (
	"encoding/binary"
	"math"
	"net/netip"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// Offsets of the addresses in IPv4 and IPv6 headers.
const (
	sourceOffsetIPv4      = 12
	destinationOffsetIPv4 = 16
	sourceOffsetIPv6      = 8
	destinationOffsetIPv6 = 24
)

// drop atomically replaces the rules in a dedicated nftables table.
func drop(rules Rules) error {
	conn, err := nftables.New()
	if err != nil {
		return err
	}
	table := &nftables.Table{Name: "etcd-drill", Family: nftables.TableFamilyINet}
	// Replace any existing table with an empty one. The table is added first because deleting a missing table would fail the whole batch.
	conn.AddTable(table)
	conn.DelTable(table)
	conn.AddTable(table)
	incoming := conn.AddChain(&nftables.Chain{
		Name:     "in",
		Table:    table,
		Type:     nftables.ChainTypeFilter,
		Hooknum:  nftables.ChainHookInput,
		Priority: nftables.ChainPriorityFilter,
	})
	outgoing := conn.AddChain(&nftables.Chain{
		Name:     "out",
		Table:    table,
		Type:     nftables.ChainTypeFilter,
		Hooknum:  nftables.ChainHookOutput,
		Priority: nftables.ChainPriorityFilter,
	})
	for _, address := range rules.From {
		exprs := dropRule(address, sourceOffsetIPv4, sourceOffsetIPv6, rules.Share)
		conn.AddRule(&nftables.Rule{Table: table, Chain: incoming, Exprs: exprs})
	}
	for _, address := range rules.To {
		exprs := dropRule(address, destinationOffsetIPv4, destinationOffsetIPv6, rules.Share)
		conn.AddRule(&nftables.Rule{Table: table, Chain: outgoing, Exprs: exprs})
	}
	if rules.All {
		for _, chain := range []*nftables.Chain{incoming, outgoing} {
			conn.AddRule(&nftables.Rule{Table: table, Chain: chain, Exprs: []expr.Any{&expr.Verdict{Kind: expr.VerdictDrop}}})
		}
	}
	return conn.Flush()
}

// dropRule returns the expressions that count and drop the given share of packets for an address; 0 means all packets. They match the
// IP version first, because the table handles both versions. offset4 and offset6 locate the address in an IPv4 and an IPv6 header.
func dropRule(address netip.Addr, offset4, offset6 uint32, share float64) []expr.Any {
	version := byte(unix.NFPROTO_IPV4)
	offset := offset4
	if address.Is6() {
		version = unix.NFPROTO_IPV6
		offset = offset6
	}
	raw := address.AsSlice()
	match := []expr.Any{
		&expr.Meta{Key: expr.MetaKeyNFPROTO, Register: 1},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{version}},
		&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseNetworkHeader, Offset: offset, Len: uint32(len(raw))},
		&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: raw},
	}
	if share > 0 {
		// Match if a random number is below the share of its range. Cmp compares bytewise, so the number is converted to big-endian first.
		const modulus = 1_000_000
		match = append(match,
			&expr.Numgen{Register: 1, Modulus: modulus, Type: unix.NFT_NG_RANDOM},
			&expr.Byteorder{
				SourceRegister: 1,
				DestRegister:   1,
				Op:             expr.ByteorderHton,
				Len:            4,
				Size:           4,
			},
			&expr.Cmp{Op: expr.CmpOpLt, Register: 1, Data: binary.BigEndian.AppendUint32(nil, uint32(math.Round(share*modulus)))},
		)
	}
	return append(match, &expr.Counter{}, &expr.Verdict{Kind: expr.VerdictDrop})
}

// countDropped returns the number of packets that the current From and To rules have dropped. The rules for Rules.All have no counter.
func countDropped() (count uint64, err error) {
	conn, err := nftables.New()
	if err != nil {
		return 0, err
	}
	table := &nftables.Table{Name: "etcd-drill", Family: nftables.TableFamilyINet}
	for _, chain := range []string{"in", "out"} {
		rules, err := conn.GetRules(table, &nftables.Chain{Name: chain, Table: table})
		if err != nil {
			return 0, err
		}
		for _, rule := range rules {
			for _, expression := range rule.Exprs {
				if counter, ok := expression.(*expr.Counter); ok {
					count += counter.Packets
				}
			}
		}
	}
	return count, nil
}

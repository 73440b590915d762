package harness

import (
	"fmt"
	"strings"

	"github.com/etcd-drill/etcd-drill/harness/identity"
)

// Layout is the bootstrap configuration of a cluster: its members and its cluster token. It determines the cluster ID and all member IDs,
// and can be computed, printed and compared without starting anything.
type Layout struct {
	Token identity.Token `json:"token"`
	Seats []Seat         `json:"seats"`
	// IDs has the members' IDs by name, if they were restored with an unknown token. It is usually nil.
	IDs map[string]identity.MemberID `json:"-"`
}

// Seat is one member's entry in a Layout: the name and peer URL that appear in etcd's --initial-cluster flag.
type Seat struct {
	Name    string `json:"name"`
	PeerURL string `json:"peerURL"`
}

// MaxMembers is the size of the largest cluster that a drill starts. etcd recommends at most 7 members.
const MaxMembers = 9

// Placer looks up a member's URLs and directories by name. Every Site is a Placer.
type Placer interface {
	Place(name string) (Place, error)
}

// NewLayout returns a layout with the given token and size. The members are named m1 to mN and take their peer URLs from places.
func NewLayout(places Placer, size int, token identity.Token) (Layout, error) {
	if size < 1 || size > MaxMembers {
		return Layout{}, fmt.Errorf("create cluster layout: size %d is not between 1 and %d", size, MaxMembers)
	}
	layout := Layout{Token: token}
	for i := range size {
		name := fmt.Sprintf("m%d", i+1)
		place, err := places.Place(name)
		if err != nil {
			return Layout{}, fmt.Errorf("create cluster layout: %w", err)
		}
		layout.Seats = append(layout.Seats, Seat{Name: name, PeerURL: place.PeerURL})
	}
	return layout, nil
}

// InitialCluster returns the value of etcd's --initial-cluster flag for this layout.
func (l Layout) InitialCluster() string {
	parts := make([]string, 0, len(l.Seats))
	for _, seat := range l.Seats {
		parts = append(parts, seat.Name+"="+seat.PeerURL)
	}
	return strings.Join(parts, ",")
}

// MemberID predicts the ID of the seat's member.
func (l Layout) MemberID(seat Seat) identity.MemberID {
	if id, isKnown := l.IDs[seat.Name]; isKnown {
		return id
	}
	return identity.ComputeMemberID([]string{seat.PeerURL}, l.Token)
}

// ClusterID predicts the ID of the cluster.
func (l Layout) ClusterID() identity.ClusterID {
	members := make([]identity.MemberID, 0, len(l.Seats))
	for _, seat := range l.Seats {
		members = append(members, l.MemberID(seat))
	}
	return identity.ComputeClusterID(members)
}

// Names returns the member names in layout order.
func (l Layout) Names() []string {
	names := make([]string, 0, len(l.Seats))
	for _, seat := range l.Seats {
		names = append(names, seat.Name)
	}
	return names
}

// QuorumOf returns the number of members that form a quorum in a cluster of the given size.
func QuorumOf(size int) int { return size/2 + 1 }

// TolerableLoss returns the number of members that a cluster of the given size can lose without losing quorum.
func TolerableLoss(size int) int { return (size - 1) / 2 }

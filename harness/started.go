package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"syscall"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
)

// Started is a member that somebody else has started.
type Started struct {
	Seat     Seat
	Endpoint Endpoint
	ID       identity.MemberID
}

// Attach returns the cluster of members that somebody else has started. It can be asked, and neither started nor stopped.
func Attach(id identity.ClusterID, members []Started, access Access) *Cluster {
	access.Cluster = id
	cluster := &Cluster{id: id, spec: ClusterSpec{access: access}}
	for _, m := range members {
		cluster.layout.Seats = append(cluster.layout.Seats, m.Seat)
		cluster.members = append(cluster.members, &Member{
			seat: m.Seat, id: m.ID, node: startedNode{m}, nodeName: m.Seat.Name, access: access,
		})
	}
	return cluster
}

// startedNode is the node of such a member.
type startedNode struct{ Started }

var _ Node = startedNode{}

var errNotOurs = Unsupported("somebody else started this member")

// Start implements Node.
func (startedNode) Start(context.Context) error { return errNotOurs }

// Signal implements Node.
func (startedNode) Signal(context.Context, Signal) error { return errNotOurs }

// Logs implements Node. The log is where the member was started.
func (startedNode) Logs(context.Context) (io.ReadCloser, error) { return nil, ErrNeverStarted }

// Endpoint implements Node.
func (n startedNode) Endpoint(context.Context) (Endpoint, error) { return n.Started.Endpoint, nil }

// goneAfter is how long a member may refuse connections before it counts as ended. etcd opens its ports before it reads its data
// (server/embed/etcd.go, StartEtcd).
const goneAfter = 15 * time.Second

// Wait returns when nothing listens at the member's client URL any more. How it ended is not known.
func (n startedNode) Wait(ctx context.Context) (Exit, error) {
	if err := AwaitGone(ctx, n.Started.Endpoint.Client); err != nil {
		return Exit{}, err
	}
	return Exit{}, fmt.Errorf("nothing listens at %s", n.Started.Endpoint.Client)
}

// AwaitGone returns when the URL has refused connections for goneAfter.
func AwaitGone(ctx context.Context, clientURL string) error {
	address := clientURL
	if parsed, err := url.Parse(clientURL); err == nil {
		address = parsed.Host
	}
	answered := time.Now()
	condition := await.Condition{Name: "the end of the server at " + clientURL, Interval: 500 * time.Millisecond}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		conn, err := (&net.Dialer{Timeout: time.Second}).DialContext(ctx, "tcp", address)
		if err == nil {
			err = conn.Close()
		}
		if !errors.Is(err, syscall.ECONNREFUSED) {
			answered = time.Now()
		}
		if time.Since(answered) < goneAfter {
			return errors.New("it may still answer")
		}
		return nil
	})
}

package harness

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"syscall"
	"time"

	"github.com/etcd-drill/etcd-drill/harness/identity"
	"github.com/etcd-drill/etcd-drill/internal/sys/await"
	"github.com/etcd-drill/etcd-drill/internal/sys/dialing"
)

// Started describes a member that was started externally.
type Started struct {
	Seat     Seat
	Endpoint Endpoint
	ID       identity.MemberID
}

// Attach returns a Cluster for members that were started externally. The members can be queried, but not started or stopped.
func Attach(id identity.ClusterID, members []Started, access Access) *Cluster {
	access.Cluster = id
	cluster := &Cluster{id: id, spec: ClusterSpec{access: access}}
	for _, m := range members {
		cluster.layout.Seats = append(cluster.layout.Seats, m.Seat)
		cluster.members = append(cluster.members, &Member{
			seat:     m.Seat,
			id:       m.ID,
			node:     externalNode{Started: m, dialer: access.Dialer},
			nodeName: m.Seat.Name,
			access:   access,
		})
	}
	return cluster
}

// externalNode is the Node of a member that was started externally.
type externalNode struct {
	Started
	dialer Dialer
}

var _ Node = externalNode{}

var errExternal = Unsupported("this member was not started by etcd-drill")

// Start implements Node.
func (externalNode) Start(context.Context) error { return errExternal }

// Signal implements Node.
func (externalNode) Signal(context.Context, Signal) error { return errExternal }

// Logs implements Node. The log of an external member is not available.
func (externalNode) Logs(context.Context) (io.ReadCloser, error) { return nil, ErrNeverStarted }

// Endpoint implements Node.
func (n externalNode) Endpoint(context.Context) (Endpoint, error) { return n.Started.Endpoint, nil }

// refusalTimeout is how long a member must refuse connections before it is considered to have exited. A member that is only slow to start
// does not refuse them for that long, because etcd opens its ports before it reads its data (server/embed/etcd.go, StartEtcd).
const refusalTimeout = 15 * time.Second

// Wait blocks until nothing is listening on the member's client URL. It always returns an error, because the exit status is unknown.
func (n externalNode) Wait(ctx context.Context) (Exit, error) {
	if err := awaitGone(ctx, n.dialer, n.Started.Endpoint.Client); err != nil {
		return Exit{}, err
	}
	return Exit{}, fmt.Errorf("nothing is listening on %s", n.Started.Endpoint.Client)
}

// AwaitGone waits until the server at clientURL, which is one of the member's URLs, has refused connections for 15 seconds.
func (m *Member) AwaitGone(ctx context.Context, clientURL string) error {
	return awaitGone(ctx, m.access.Dialer, clientURL)
}

func awaitGone(ctx context.Context, dialer Dialer, clientURL string) error {
	address := clientURL
	if parsed, err := url.Parse(clientURL); err == nil {
		address = parsed.Host
	}
	lastSeen := time.Now()
	condition := await.Condition{Name: "the server at " + clientURL + " to stop", Interval: 500 * time.Millisecond}
	return await.Until(ctx, condition, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, connectTimeout)
		defer cancel()
		conn, err := dialing.TCP(ctx, dialer, address)
		if err == nil {
			err = conn.Close()
		}
		if !errors.Is(err, syscall.ECONNREFUSED) {
			lastSeen = time.Now()
		}
		if time.Since(lastSeen) < refusalTimeout {
			return errors.New("the server may still be running")
		}
		return nil
	})
}

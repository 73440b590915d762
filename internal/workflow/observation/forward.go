package observation

import (
	"context"

	"github.com/etcd-drill/etcd-drill/internal/k8s/portforward"
)

// startForwarding sets o.forwarder and o.dialer, and checks the names in the URLs, if the connections go through an API server.
func (o *Observation) startForwarding(ctx context.Context) (err error) {
	if o.config.PortForward == nil {
		return nil
	}
	if o.forwarder, err = portforward.New(ctx, *o.config.PortForward); err != nil {
		return err
	}
	o.dialer = o.forwarder
	return o.forwarder.Check(ctx, o.config.Endpoints, o.config.After)
}

// concludeIfConnected is like conclude, but returns only an error if the API server has failed. Its failure interrupts the clients as an
// outage would, so nothing that was observed counts.
func (o *Observation) concludeIfConnected(ctx context.Context, test testRun) (conclusion, error) {
	connectedCtx, cancel := o.forwarder.UntilFailure(ctx)
	defer cancel()
	result, err := o.conclude(connectedCtx, test)
	if err != nil || test.err != nil { // the API server may be the reason
		o.forwarder.Probe(context.WithoutCancel(ctx))
	}
	if failure := o.forwarder.Err(); failure != nil {
		return conclusion{}, failure
	}
	return result, err
}

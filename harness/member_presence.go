package harness

import "github.com/etcd-drill/etcd-drill/internal/testcluster/presence"

// presenceHolder lets an application's relay follow a member, whoever starts or signals it. The alias keeps the embedded field unexported.
type presenceHolder = presence.Holder //nolint:unused // see Member

// updatePresence changes the record of the process with the given start number, unless the member has been restarted since.
func (m *Member) updatePresence(start int, change func(*presence.Process)) {
	presence.Of(m).Update(func(p *presence.Process) {
		if p.Start == start {
			change(p)
		}
	})
}

// recordSignal records the effect of a signal that is about to be sent. The returned function takes the result. A signal that closes the
// member's port is recorded in advance, because a container engine may confirm it long after it has taken effect.
func (m *Member) recordSignal(s Signal) (sent func(error)) {
	before := presence.Of(m).Current()
	m.updatePresence(before.Start, func(p *presence.Process) {
		p.Killed = p.Killed || s == Kill
		p.Terminated = p.Terminated || s == Terminate
	})
	return func(err error) {
		m.updatePresence(before.Start, func(p *presence.Process) {
			switch {
			case err != nil && s == Kill:
				p.Killed = before.Killed
			case err != nil && s == Terminate:
				p.Terminated = before.Terminated
			case err != nil:
			case s == Freeze || s == Thaw:
				p.Frozen = s == Freeze
			case s == Isolate || s == Rejoin:
				p.Isolated = s == Isolate || p.Vanished()
			}
		})
	}
}

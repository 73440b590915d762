package harness

import (
	"context"
	"errors"
)

// Cut drops all packets that come from some members and all that go to some, until the next Cut. Without members it drops nothing. It fails
// with an error wrapping ErrUnsupported where the runtime cannot do it.
func (m *Member) Cut(ctx context.Context, from, to []*Member) error {
	return m.cut(ctx, "cut off", Cut{From: nodesOf(from), To: nodesOf(to)})
}

// LosePackets is Cut for so many of a hundred packets, at random.
func (m *Member) LosePackets(ctx context.Context, percent int, from, to []*Member) error {
	return m.cut(ctx, "lose packets of", Cut{From: nodesOf(from), To: nodesOf(to), Percent: percent})
}

func (m *Member) cut(ctx context.Context, verb string, c Cut) error {
	node, able := m.node.(Filtering)
	if !able {
		return m.wrap(verb, Unsupported("this runtime cannot drop packets of members"))
	}
	return m.wrap(verb, node.Cut(ctx, c))
}

// Dropped counts the packets that the last Cut or LosePackets has dropped.
func (m *Member) Dropped(ctx context.Context) (int, error) {
	node, able := m.node.(Counting)
	if !able {
		return 0, m.wrap("count packets of", Unsupported("this runtime cannot count dropped packets"))
	}
	count, err := node.Dropped(ctx)
	return count, m.wrap("count packets of", err)
}

// Reaches tells which of these members accept a connection from this one.
func (m *Member) Reaches(ctx context.Context, others []*Member) ([]bool, error) {
	node, able := m.node.(Filtering)
	if !able {
		return nil, m.wrap("connect from", Unsupported("this runtime cannot connect from member to member"))
	}
	reached, err := node.Reaches(ctx, nodesOf(others))
	if err == nil && len(reached) != len(others) {
		err = errors.New("the answer is incomplete")
	}
	return reached, m.wrap("connect from", err)
}

func nodesOf(members []*Member) (nodes []Node) {
	for _, m := range members {
		nodes = append(nodes, m.node)
	}
	return nodes
}

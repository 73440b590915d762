package load

import (
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/etcd-drill/etcd-drill/internal/verify"
)

// maxPerKind limits the number of violations of one kind that an Observer keeps.
const maxPerKind = 5

// Observer collects the failures that clients can recognize without the ledger. The zero value is ready to use. Its methods are safe for
// concurrent use.
type Observer struct {
	rejected atomic.Int64 // number of invalid requests that were rejected as they should be

	mu             sync.Mutex
	seen           verify.Observations
	permissions    int64 // number of forbidden requests that got a conclusive response
	permissionsErr error // why the others did not
}

// Observations returns the failures so far.
func (o *Observer) Observations() verify.Observations {
	o.mu.Lock()
	defer o.mu.Unlock()
	return verify.Observations{Violations: slices.Clone(o.seen.Violations), LostLeases: slices.Clone(o.seen.LostLeases)}
}

// Rejected returns the number of invalid requests that were rejected with the expected error.
func (o *Observer) Rejected() int64 { return o.rejected.Load() }

// Permissions returns the number of forbidden requests that CheckOutOfSpace has tested, and the reason why it could not test the others.
func (o *Observer) Permissions() (tested int64, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.permissions, o.permissionsErr
}

func (o *Observer) recordPermissions(tested int64, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.permissions += tested
	o.permissionsErr = errors.Join(o.permissionsErr, err)
}

// report records a violation, unless it is a duplicate. The member's name is prepended to the message as its subject.
func (o *Observer) report(kind verify.Kind, member, format string, args ...any) {
	violation := verify.Violation{Kind: kind, Member: member, Text: member + " " + fmt.Sprintf(format, args...)}
	o.mu.Lock()
	defer o.mu.Unlock()
	sameKind := 0
	for _, v := range o.seen.Violations {
		if v.Kind == kind {
			sameKind++
		}
	}
	if sameKind < maxPerKind && !slices.Contains(o.seen.Violations, violation) {
		o.seen.Violations = append(o.seen.Violations, violation)
	}
}

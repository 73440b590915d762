package worker

// Difference counts the records that differ between two databases, among those that both must contain.
type Difference struct {
	From    int64 `json:"from,omitempty"`    // revision of the first differing record; 0 if there is none
	Records int64 `json:"records,omitempty"` // number of differing records
	Same    int64 `json:"same,omitempty"`    // number of identical records after the first difference
}

// Count adds the result of comparing one record. Records must be counted in revision order.
func (d *Difference) Count(revision int64, same bool) {
	switch {
	case !same && d.From == 0:
		d.From = revision
		d.Records = 1
	case !same:
		d.Records++
	case d.From > 0:
		d.Same++
	}
}

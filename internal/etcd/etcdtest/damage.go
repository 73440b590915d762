package etcdtest

import "math/rand/v2"

// Damage is a way in which a disk or an operator can ruin a file.
type Damage string

// The kinds of damage.
const (
	Missing      Damage = "missing"
	Empty        Damage = "empty"
	Truncated    Damage = "truncated"
	ZeroedToEnd  Damage = "zeroed to the end"
	ZeroedSector Damage = "a zeroed sector"
	Altered      Damage = "altered"
)

// Damages returns all kinds of damage.
func Damages() []Damage {
	return []Damage{Missing, Empty, Truncated, ZeroedToEnd, ZeroedSector, Altered}
}

// Apply damages a file's content in place at an offset, and returns what remains. The caller must remove a Missing file.
func (d Damage) Apply(random *rand.Rand, content []byte, at int) []byte {
	switch d {
	case Missing, Empty:
		return nil
	case Truncated:
		return content[:at]
	case ZeroedToEnd:
		clear(content[at:])
	case ZeroedSector:
		clear(content[at&^511 : min(at&^511+512, len(content))])
	case Altered:
		content[at] ^= 1 << random.IntN(8)
	}
	return content
}

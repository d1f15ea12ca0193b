package keys

import (
	"fmt"
	"strings"
)

// Rights is a set of what the holder of a token may do.
type Rights uint8

// Rights, each with those that it includes.
const (
	Read     Rights = 1               // accounts, statements, transfers, status
	Transfer Rights = 1<<1 | Read     // also moves customers' money
	Accounts Rights = 1<<2 | Transfer // also opens and changes accounts, and makes money
	Operate  Rights = 1<<3 | Read     // also audits, and replaces servers
	// Refund also refunds payments, and moves money in no other way. Transfer and Accounts allow refunds
	// too, but do not include it: earlier releases reject a token that lists it.
	Refund Rights = 1<<4 | Read
	// Support also releases holds and freezes accounts. Like Refund, no other right includes it.
	Support Rights = 1<<5 | Read
)

var rightNames = []struct {
	name string
	Rights
}{{"read", Read}, {"refund", Refund}, {"support", Support}, {"transfer", Transfer}, {"accounts", Accounts}, {"operate", Operate}}

// ParseRights reads names of rights.
func ParseRights(names ...string) (Rights, error) {
	var all Rights
next:
	for _, name := range names {
		for _, r := range rightNames {
			if r.name == strings.TrimSpace(name) {
				all |= r.Rights
				continue next
			}
		}
		return 0, fmt.Errorf("unknown right %q: valid rights are read, refund, support, transfer, accounts and operate", name)
	}
	return all, nil
}

// Allow reports whether the set has all that is wanted.
func (r Rights) Allow(wanted Rights) bool { return r&wanted == wanted }

// Names lists the set, what is included too.
func (r Rights) Names() (names []string) {
	for _, n := range rightNames {
		if r.Allow(n.Rights) {
			names = append(names, n.name)
		}
	}
	return names
}

// String returns the names with commas between them.
func (r Rights) String() string { return strings.Join(r.Names(), ",") }

// MarshalText implements encoding.TextMarshaler with the names.
func (r Rights) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Rights) UnmarshalText(b []byte) (err error) {
	*r, err = ParseRights(strings.Split(string(b), ",")...)
	return err
}

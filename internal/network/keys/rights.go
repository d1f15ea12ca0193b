package keys

import (
	"fmt"
	"strings"
)

// Rights is the set of permissions that a token grants.
type Rights uint8

// The rights. Each constant includes the rights that it implies.
const (
	Read     Rights = 1               // reads accounts, statements, transfers and status
	Transfer Rights = 1<<1 | Read     // also moves customers' money
	Accounts Rights = 1<<2 | Transfer // also opens and changes accounts, and pays from company accounts
	Operate  Rights = 1<<3 | Read     // also audits, and replaces servers
	// Refund also refunds payments, but moves money in no other way. Transfer and Accounts allow
	// refunds too, but do not include the Refund bit, so tokens with those rights do not list it.
	Refund Rights = 1<<4 | Read
	// Support also releases holds and freezes accounts. As with Refund, no other right includes it.
	Support Rights = 1<<5 | Read
)

var rightNames = []struct {
	name string
	Rights
}{{"read", Read}, {"refund", Refund}, {"support", Support}, {"transfer", Transfer}, {"accounts", Accounts}, {"operate", Operate}}

// ParseRights returns the union of the named rights.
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

// Allow reports whether r includes all of wanted.
func (r Rights) Allow(wanted Rights) bool { return r&wanted == wanted }

// Names returns the names of the rights in r, including implied ones.
func (r Rights) Names() (names []string) {
	for _, n := range rightNames {
		if r.Allow(n.Rights) {
			names = append(names, n.name)
		}
	}
	return names
}

// String returns the names, separated by commas.
func (r Rights) String() string { return strings.Join(r.Names(), ",") }

// MarshalText implements encoding.TextMarshaler with the names.
func (r Rights) MarshalText() ([]byte, error) { return []byte(r.String()), nil }

// UnmarshalText implements encoding.TextUnmarshaler.
func (r *Rights) UnmarshalText(b []byte) (err error) {
	*r, err = ParseRights(strings.Split(string(b), ",")...)
	return err
}

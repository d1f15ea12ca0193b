package ownership

import "raftbank/api"

// Facts are the properties of a transfer, besides its parts, that decide what an owner
// may see of it.
type Facts struct {
	Committed bool
	Sender    bool // the owner has sent it
}

// VisibleParts returns the parts of a transfer that an owner may see. This rule separates tenants:
// lookups, holds, statements, search, events and refunds all use it.
//
// An owner sees the parts that pay from or to its accounts. If it did not send the transfer and the
// transfer has not committed, it sees them only if it pays the first of them. It therefore cannot
// see others' failed attempts to pay it. Errors: those of owns.
func VisibleParts(parts []api.Part, s Facts, owns func(api.Account) (bool, error)) (visible []api.Part, err error) {
	for _, p := range parts {
		pays, err := owns(p.From)
		receives := false
		if err == nil && !pays {
			receives, err = owns(p.To)
		}
		switch {
		case err != nil:
			return nil, err
		case receives && visible == nil && !s.Committed && !s.Sender:
			return nil, nil
		case pays || receives:
			visible = append(visible, p)
		}
	}
	return visible, nil
}

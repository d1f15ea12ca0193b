package client

// standing is what matters about a transfer, besides its parts, to an owner's view of it.
type standing struct {
	committed bool
	sender    bool // the owner has sent it
}

// visibleParts decides what an owner sees of a transfer, and so is what separates tenants. Lookups,
// holds, statements, search, events and refunds all use it.
//
// An owner sees the parts that pay from or to its accounts. Of a transfer that it did not send and
// that has not committed, it sees them only if it pays the first of them: what others tried to pay it
// is not its business. Errors: those of owns.
func visibleParts(parts []Part, s standing, owns func(Account) (bool, error)) (visible []Part, err error) {
	for _, p := range parts {
		pays, err := owns(p.From)
		receives := false
		if err == nil && !pays {
			receives, err = owns(p.To)
		}
		switch {
		case err != nil:
			return nil, err
		case receives && visible == nil && !s.committed && !s.sender:
			return nil, nil
		case pays || receives:
			visible = append(visible, p)
		}
	}
	return visible, nil
}

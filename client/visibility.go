package client

// visibilityFacts are the properties of a transfer, besides its parts, that decide what an owner
// may see of it.
type visibilityFacts struct {
	committed bool
	sender    bool // the owner has sent it
}

// visibleParts returns the parts of a transfer that an owner may see. This rule separates tenants:
// lookups, holds, statements, search, events and refunds all use it.
//
// An owner sees the parts that pay from or to its accounts. If it did not send the transfer and the
// transfer has not committed, it sees them only if it pays the first of them. It therefore cannot
// see others' failed attempts to pay it. Errors: those of owns.
func visibleParts(parts []Part, s visibilityFacts, owns func(Account) (bool, error)) (visible []Part, err error) {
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

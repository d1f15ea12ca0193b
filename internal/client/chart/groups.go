package chart

import "raftbank/internal/core/ledger"

// changeGroup is Next for an entry of the ledger.GroupList, which depends on no other list.
func (u *Update) changeGroup(copies []Copy) (Step, error) {
	if !accept(copies, ledger.GroupList) {
		return Step{}, ErrGroupLevel
	}
	behind, err := missing(copies, ledger.GroupList)
	if err != nil || behind != nil {
		return Step{Send: behind}, err
	}
	if u.added || u.Entry.Type == groupType(copies[0].Chart, u.Entry.Text) {
		return Step{}, nil
	}
	return u.add(copies, u.Entry)
}

// groupType returns the type of the group with a pattern. It is zero if the chart has no such group.
func groupType(c *ledger.Chart, pattern string) ledger.AccountType {
	switch i := c.Groups.Index(pattern); {
	case i < 0:
		return ledger.TypeUnclassified
	case c.Groups[i].Asset:
		return ledger.TypeAsset
	}
	return ledger.TypeLiability
}

package chart

import (
	"slices"

	"raftbank/internal/core/ledger"
)

// restriction is one of the settings of a company account that forbid some payments. Each has a list
// of its own, with one kind of entry that imposes it and one that lifts it.
type restriction struct {
	impose, lift ledger.ChartKind
	imposed      bool  // on the first shard
	wanted       *bool // nil keeps the setting
}

// restrictions returns an account's restrictions in the order in which the update changes them. The
// payout setting is first, because an account can be a payout account merely by not being refundable.
func (u *Update) restrictions(a *ledger.CompanyAccount) []restriction {
	payout := restriction{impose: ledger.ChartPayout, lift: ledger.ChartNoPayout, imposed: a.Payout, wanted: u.Payout}
	noRefund := restriction{impose: ledger.ChartNoRefund, lift: ledger.ChartAllowRefund, imposed: a.NoRefund}
	if u.Refundable != nil {
		noRefund.wanted = new(!*u.Refundable)
	}
	return []restriction{payout, noRefund}
}

// account returns the account that the update names. It is zero if the chart has none.
func (u *Update) account(chart *ledger.Chart) ledger.CompanyAccount {
	if there := chart.Named(u.Entry.Text); there != nil {
		return *there
	}
	return ledger.CompanyAccount{}
}

// LacksRefundable reports whether the update would make an account a liability without saying whether
// it is refundable. An account whose opening is incomplete counts as new, because that opening may
// have been interrupted before it set the account to not refundable.
func (u *Update) LacksRefundable(chart *ledger.Chart) bool {
	if u.Entry.Type != ledger.TypeLiability || u.Entry.Kind == ledger.ChartGroup || u.Refundable != nil || u.added {
		return false
	}
	return !slices.ContainsFunc(chart.Accounts[:chart.Usable], func(a ledger.CompanyAccount) bool {
		return a.Name == u.Entry.Text && a.Type == ledger.TypeLiability
	})
}

// checkSettings returns an error if the account cannot get Update.Refundable or Update.Payout. It
// runs before the update changes anything, so a refused update leaves nothing half done.
func (u *Update) checkSettings(copies []Copy, chart *ledger.Chart) error {
	if u.added || len(u.settingsAdded) > 0 {
		return nil
	}
	account := u.account(chart)
	if u.Entry.Type != ledger.TypeUnclassified {
		account.Type = u.Entry.Type
	}
	if u.Refundable != nil {
		if err := u.checkRefundable(copies, account); err != nil {
			return err
		}
		account.NoRefund = !*u.Refundable
	}
	if u.Payout != nil {
		return u.checkPayout(copies, account)
	}
	return nil
}

func (u *Update) checkRefundable(copies []Copy, a ledger.CompanyAccount) error {
	switch {
	case !*u.Refundable:
		if !accept(copies, ledger.RefundList) {
			return ErrRefundLevel
		}
	case !a.CanBeRefundable():
		return ErrNeverRefundable
	case a.NoRefund && u.Entry.Kind == ledger.ChartOpen:
		return ErrNoRefund
	}
	return nil
}

func (u *Update) checkPayout(copies []Copy, a ledger.CompanyAccount) error {
	switch {
	case *u.Payout:
		if !accept(copies, ledger.PayoutList) {
			return ErrPayoutLevel
		}
	case a.AlwaysTakesPayouts():
		return ErrAlwaysPayout
	case a.Payout && u.Entry.Kind == ledger.ChartOpen:
		return ErrPayout
	}
	return nil
}

// applySettings returns the next step that gives every shard the account's settings. The copies must
// have the same main list. It adds no setting while the account does not exist.
func (u *Update) applySettings(copies []Copy) (Step, error) {
	if u.Entry.Kind != ledger.ChartOpen && u.Entry.Kind != ledger.ChartType {
		return Step{}, nil
	}
	account := u.account(copies[0].Chart)
	for _, r := range u.restrictions(&account) {
		behind, err := missing(copies, r.impose.List())
		if err != nil || behind != nil {
			return Step{Send: behind}, err
		}
		kind, needed := u.settingFor(r)
		if needed && account.Number != 0 {
			step, err := propose(copies, ledger.ChartEntry{Kind: kind, Account: account.Number})
			step.addsSetting = kind
			return step, err
		}
	}
	return Step{}, nil
}

// settingFor returns the kind of entry that the update still has to add for a restriction.
func (u *Update) settingFor(r restriction) (kind ledger.ChartKind, needed bool) {
	switch {
	case r.wanted == nil || *r.wanted == r.imposed:
		return 0, false
	case *r.wanted:
		kind = r.impose
	case u.added || u.Entry.Kind == ledger.ChartOpen:
		return 0, false // another client has imposed it since checkSettings
	default:
		kind = r.lift
	}
	return kind, !slices.Contains(u.settingsAdded, kind)
}

package chart

import "raftbank/internal/core/ledger"

// checkRefundable returns an error if the account cannot get the setting in Update.Refundable. It
// runs before the update changes anything, so a refused update leaves nothing half done.
func (u *Update) checkRefundable(copies []Copy, chart *ledger.Chart) error {
	if u.Refundable == nil || u.added || u.settingAdded {
		return nil
	}
	if !*u.Refundable {
		if !accept(copies, ledger.RefundList) {
			return ErrRefundLevel
		}
		return nil
	}
	var wanted ledger.CompanyAccount
	if there := chart.Named(u.Entry.Text); there != nil {
		wanted = *there
	}
	if u.Entry.Type != ledger.TypeUnclassified {
		wanted.Type = u.Entry.Type
	}
	switch {
	case !wanted.CanBeRefundable():
		return ErrNeverRefundable
	case wanted.NoRefund && u.Entry.Kind == ledger.ChartOpen:
		return ErrNoRefund
	}
	return nil
}

// setRefundable returns the next step that gives every shard the account's refund setting. The copies
// must have the same main list. The step is zero while the account does not exist.
func (u *Update) setRefundable(copies []Copy) (Step, error) {
	if u.Entry.Kind != ledger.ChartOpen && u.Entry.Kind != ledger.ChartType {
		return Step{}, nil
	}
	behind, err := missing(copies, ledger.RefundList)
	if err != nil || behind != nil {
		return Step{Send: behind}, err
	}
	account := copies[0].Chart.Named(u.Entry.Text)
	if account == nil || u.Refundable == nil || u.settingAdded {
		return Step{}, nil
	}
	e := ledger.ChartEntry{Account: account.Number}
	switch {
	case !*u.Refundable && !account.NoRefund:
		e.Kind = ledger.ChartNoRefund
	case *u.Refundable && account.NoRefund && !u.added: // checkRefundable has refused an opening
		e.Kind = ledger.ChartAllowRefund
	default:
		return Step{}, nil
	}
	step, err := propose(copies, e)
	step.addsSetting = true
	return step, err
}

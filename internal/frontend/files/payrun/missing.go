package payrun

import (
	"context"
	"errors"

	"raftbank/client"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/frontend/report"
)

// missing reports whether the line names an account that has not been opened.
func (p *line) missing() bool { return p.named && p.refusal != nil }

// markMissing notes that an account of a line does not exist. If the other account has a currency,
// the amount is reported in its minor unit, like that of any other line.
func (r *Run) markMissing(ctx context.Context, p *line, why error) (err error) {
	other := max(p.transfer.From, p.transfer.To)
	p.transfer, p.refusal = client.Transfer{ID: p.transfer.ID}, &precheck.Refusal{Reason: client.ReasonNoAccount, Message: why.Error()}
	if other != 0 && !other.OfBank() {
		if p.transfer.Currency, err = r.bank.client.CurrencyOf(ctx, other); err == nil {
			if places, unknown := r.host.Places(p.transfer.Currency); unknown == nil && !p.Amount.Negative() {
				p.transfer.Amount, _ = p.Amount.MinorUnits(p.transfer.Currency, places) // otherwise none is reported
			}
		}
	}
	return err
}

// refuseMissing uses up the id of a line whose account does not exist. Otherwise a user who opens
// the account and pays the line separately would pay it again by resuming the batch.
func (r *Run) refuseMissing(ctx context.Context, p *line) client.Result {
	result, err := r.bank.transfers.RefuseMissing(ctx, p.transfer)
	if errors.Is(err, client.ErrNoAccount) {
		return p.refusal.Result()
	}
	return result // a conflict if another run has committed it since this one's look-up
}

// describeMissing returns the report of a result of refuseMissing.
func (r *Run) describeMissing(p *line, result client.Result) report.Transfer {
	t := p.request().Refused(p.transfer.ID, p.refusal)
	if result.Reason != client.ReasonNoAccount {
		t = r.host.Describe(result, false)
		t.From, t.To, t.Amount = p.From, p.To, p.Amount.String()
	}
	if !p.transfer.Amount.IsZero() {
		t.Amount, t.Currency = p.transfer.Amount.String(), string(p.transfer.Currency)
	} else {
		t.Amount = "" // without a currency, its minor units are unknown
	}
	return t
}

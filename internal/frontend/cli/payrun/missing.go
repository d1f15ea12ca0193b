package payrun

import (
	"context"
	"errors"
	"slices"
	"sync"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/frontend/report"
)

// namesAtOnce bounds the names that are looked up individually at the same time.
const namesAtOnce = 32

// findEach is FindAll for texts of which some may name no account. Those have the account 0 and an
// entry in notFound: ErrNoAccount, or a usage error for an invalid name. err is any other failure.
func findEach(ctx context.Context, c Bank, texts []string) (found []client.Account, notFound map[string]error, err error) {
	if found, err = c.FindAll(ctx, texts...); !namesNoAccount(err) {
		return found, nil, err
	}
	// The client remembers the names that it has found, so most texts need no further request.
	accounts, notFound := map[string]client.Account{}, map[string]error{}
	for some := range slices.Chunk(slices.Compact(slices.Sorted(slices.Values(texts))), namesAtOnce) {
		numbers, errs := make([]client.Account, len(some)), make([]error, len(some))
		var wg sync.WaitGroup
		for i, text := range some {
			wg.Go(func() {
				var one []client.Account
				if one, errs[i] = c.FindAll(ctx, text); errs[i] == nil {
					numbers[i] = one[0]
				}
			})
		}
		wg.Wait()
		for i, text := range some {
			switch {
			case errs[i] == nil:
				accounts[text] = numbers[i]
			case namesNoAccount(errs[i]):
				notFound[text] = errs[i]
			default:
				return nil, nil, errs[i]
			}
		}
	}
	found = make([]client.Account, len(texts))
	for i, text := range texts {
		found[i] = accounts[text]
	}
	return found, notFound, nil
}

// namesNoAccount reports whether FindAll failed because of a text, rather than because of the bank.
func namesNoAccount(err error) bool {
	var e *client.Error
	return errors.As(err, &e) && (e.Reason == client.ReasonNoAccount || e.Code == client.CodeUsage && e.Phase == "route" && e.Cause == "")
}

// missing reports whether the line names an account that has not been opened.
func (p *line) missing() bool { return p.named && p.refusal != nil }

// markMissing notes that an account of a line does not exist. If the other account has a currency,
// the amount is reported in its minor unit, like that of any other line.
func (r *Run) markMissing(ctx context.Context, p *line, why error) (err error) {
	other := max(p.transfer.From, p.transfer.To)
	p.transfer, p.refusal = client.Transfer{ID: p.transfer.ID}, &precheck.Refusal{Reason: client.ReasonNoAccount, Message: why.Error()}
	if other != 0 && !other.OfBank() {
		if p.transfer.Currency, err = r.bank.CurrencyOf(ctx, other); err == nil {
			if places, unknown := r.host.Places(p.transfer.Currency); unknown == nil && !p.Amount.Negative() {
				p.transfer.Amount, _ = p.Amount.MinorUnits(p.transfer.Currency, places) // otherwise it is reported as typed
			}
		}
	}
	return err
}

// refuseMissing uses up the id of a line whose account does not exist. Otherwise a user who opens
// the account and pays the line separately would pay it again by resuming the batch.
func (r *Run) refuseMissing(ctx context.Context, p *line) client.Result {
	result, err := bank.Refuse(ctx, r.bank, p.transfer, client.ErrNoAccount)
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
	}
	return t
}

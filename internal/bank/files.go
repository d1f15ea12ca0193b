package bank

import (
	"cmp"
	"context"
	"math/bits"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"raftbank/client"
)

// Files has the rules that let a payment file be run any number of times, by any release, and pay
// each line at most once. Its reads take many lines at a time. The lines are sent with Transfers.
//
// The caller must have no owner. Errors: *ForbiddenError, and those of the client.
type Files struct {
	bank *Bank
	who  Caller
}

// Files returns the rules for payment files as a caller may use them.
func (b *Bank) Files(who Caller) Files { return Files{b, who} }

func (f Files) transfers() Transfers { return f.bank.Transfers(f.who) }

// Start records how a batch reads its id column. Call it before the first line is sent.
func (f Files) Start(ctx context.Context, b FileBatch, c IDColumn) error {
	_, err := f.transfers().Cancel(ctx, b.marker(c))
	if err == nil && c == FileIDs {
		// Release 0.10.0 would continue the batch under other ids. It refuses one with this marker.
		_, err = f.transfers().Cancel(ctx, b.marker(GlobalIDs))
	}
	return err
}

// Started returns what Start has recorded for a batch, or "". The time is zero unless Start has
// finished.
func (f Files) Started(ctx context.Context, b FileBatch) (IDColumn, time.Time, error) {
	markers, err := f.transfers().Probe(ctx, b.marker(BatchIDs), b.marker(FileIDs), b.marker(GlobalIDs))
	switch {
	case err != nil:
	case IsUsed(markers[0]):
		return BatchIDs, markers[0].Result.Already, nil
	case IsUsed(markers[1]):
		return FileIDs, markers[2].Result.Already, nil
	case IsUsed(markers[2]):
		return GlobalIDs, markers[2].Result.Already, nil
	}
	return "", time.Time{}, err
}

// MarkLength records how many lines a batch may send by their positions.
func (f Files) MarkLength(ctx context.Context, b FileBatch, lines int) error {
	_, err := f.transfers().Cancel(ctx, b.lengthMarker(bits.Len(uint(lines))))
	return err
}

// Length returns the most lines that MarkLength has recorded, rounded up to a power of two, or 0.
func (f Files) Length(ctx context.Context, b FileBatch) (lines int, err error) {
	ids := make([]client.ID, 31)
	for i := range ids {
		ids[i] = b.lengthMarker(i)
	}
	markers, err := f.transfers().Probe(ctx, ids...)
	for i := range markers {
		if IsUsed(markers[i]) {
			lines = 1 << i
		}
	}
	return lines, err
}

// HasRetryIDs reports whether Start has recorded RetryIDs for a batch.
func (f Files) HasRetryIDs(ctx context.Context, b FileBatch) (bool, error) {
	markers, err := f.transfers().Probe(ctx, b.marker(RetryIDs))
	return err == nil && IsUsed(markers[0]), err
}

// StartTimes returns when Start recorded c for a batch, once for each of some payments. Clocks
// differ between clusters, so each time is read from one of the payment's own.
func (f Files) StartTimes(ctx context.Context, b FileBatch, c IDColumn, payments []client.Transfer) ([]time.Time, error) {
	markers := slices.Clone(payments)
	for i := range markers {
		markers[i].ID = b.marker(c)
	}
	known, err := f.transfers().LookUp(ctx, markers)
	times := make([]time.Time, len(known))
	for i := range known {
		times[i] = known[i].Result.Already
	}
	return times, err
}

// Earlier returns what earlier runs did with some lines. A line that was sent in another form is
// replaced by that form, in which it must be resumed. globalIDs is nil, or has for each line a
// valid bank-wide id under which it may have been paid instead.
func (f Files) Earlier(ctx context.Context, lines []client.Transfer, globalIDs []string) ([]client.Known, error) {
	known, err := f.transfers().LookUp(ctx, lines)
	if err != nil {
		return nil, err
	}
	// A transfer with a note is recorded differently from the same one without. Release 0.2.0 sent no
	// reference or date, and those up to 0.11.0 did not send a line's id.
	err = f.tryForm(ctx, lines, known, otherForm{
		of: func(i int) (client.Transfer, bool) {
			t, other := lines[i], known[i].Other
			if t.Note.Reference == "" && t.Note.Date == "" && t.Note.ID == "" && len(t.Note.Metadata) == 0 {
				t.Note = client.Note{Reference: " "} // any text is the same record
				return t, other != nil && other.Outcome != ""
			}
			t.Note = client.Note{}
			return t, other != nil
		},
		wasSent: func(k client.Known) bool { return k.Other == nil },
	})
	if err != nil || globalIDs == nil {
		return known, err
	}
	return known, f.tryForm(ctx, lines, known, otherForm{
		of: func(i int) (client.Transfer, bool) {
			t := lines[i]
			t.ID, _ = client.TransferID(globalIDs[i])
			t.Note.ID = globalIDs[i]
			return t, !IsUsed(known[i])
		},
		wasSent: IsUsed,
	})
}

// EarlierTerms continues Earlier for the lines whose ids have another transfer. terms returns those
// with which an earlier release may have sent a line, because it read the file differently.
func (f Files) EarlierTerms(ctx context.Context, lines []client.Transfer, known []client.Known, terms func(line int) []Terms) error {
	if err := f.who.needBankWide(rightRead); err != nil {
		return err
	}
	var forms []client.Transfer
	var positions []int
	for i, t := range lines {
		if known[i].Other == nil {
			continue
		}
		for _, earlier := range terms(i) {
			t.EffectiveDate, t.Overdraw = earlier.EffectiveDate, earlier.Overdraw
			forms = append(forms, t)
			positions = append(positions, i)
		}
	}
	if len(forms) == 0 {
		return nil
	}
	again, err := f.Earlier(ctx, forms, nil)
	for n := range again {
		if again[n].Other == nil {
			i := positions[n]
			lines[i], known[i] = forms[n], again[n]
		}
	}
	return err
}

// MaySend returns a *ForbiddenError unless the caller may send a line.
func (f Files) MaySend(ctx context.Context, from client.Account, terms Terms) error {
	if err := cmp.Or(f.who.needBankWide(rightTransfer), f.who.maySet(terms)); err != nil {
		return err
	}
	return f.bank.mayPay(ctx, f.who, from)
}

// AwaitPosted returns once every acknowledged payment of a line's customers is in their statements.
// A payment between clusters is acknowledged before that, so the next one could be listed first. A
// strong read posts it; see docs/internals/protocol/reads.md.
func (f Files) AwaitPosted(ctx context.Context, line *client.Transfer) error {
	if err := f.who.needBankWide(rightRead); err != nil {
		return err
	}
	group, ctx := errgroup.WithContext(ctx)
	for _, account := range []client.Account{line.From, line.To} {
		if !account.OfBank() {
			group.Go(func() error {
				_, err := f.bank.client.Balance(ctx, account)
				return err
			})
		}
	}
	return group.Wait()
}

// otherForm is a form in which lines may have been sent.
type otherForm struct {
	of      func(line int) (t client.Transfer, possible bool)
	wasSent func(client.Known) bool
}

// tryForm looks up another form of lines, and replaces those that were sent in it.
func (f Files) tryForm(ctx context.Context, lines []client.Transfer, known []client.Known, form otherForm) error {
	var forms []client.Transfer
	var positions []int
	for i := range lines {
		if t, possible := form.of(i); possible {
			forms = append(forms, t)
			positions = append(positions, i)
		}
	}
	if len(forms) == 0 {
		return nil
	}
	again, err := f.transfers().LookUp(ctx, forms)
	for n := range again {
		if form.wasSent(again[n]) {
			i := positions[n]
			lines[i], known[i] = forms[n], again[n]
		}
	}
	return err
}

// CheckDate returns a usage error for an effective date that the bank would not accept, so that a
// file can be rejected before any line is sent.
func (f Files) CheckDate(ctx context.Context, date string) error {
	if err := f.who.needBankWide(rightRead); err != nil {
		return err
	}
	return f.bank.client.CheckEffectiveDate(ctx, date)
}

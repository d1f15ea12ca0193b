package restore

import (
	"cmp"
	"encoding/csv"
	"errors"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/human"
)

// OverdueFile lists the overdue holds in the new bank's directory, if there are any.
const OverdueFile = "overdue-holds.csv"

// OverdueHold is an active hold whose expiry had passed at the time of the restore. The old bank
// may have spent its money since, but the new one keeps it held for holdGracePeriod.
type OverdueHold struct {
	Key       string
	From      string // the payer's name, or else its number
	Rest      string // in minor units
	Currency  string
	ExpiresAt time.Time

	digits int // the currency's decimal places
}

// Row returns the hold's line of OverdueFile, which has a decimal amount.
func (h *OverdueHold) Row() []string {
	return []string{h.Key, h.From, human.Decimal(h.Rest, h.digits), h.Currency, h.ExpiresAt.Format(time.RFC3339)}
}

// overdueHolds collects the overdue holds of all clusters.
type overdueHolds struct {
	at   time.Time // zero: none are collected, because no bank is written
	list []OverdueHold
}

// add collects the overdue holds of a replayed cluster. It must run before the new bank's marks are
// set, because they postpone expiry.
func (o *overdueHolds) add(s *ledger.State) {
	if o.at.IsZero() {
		return
	}
	for _, end := range s.DueHolds(o.at.UnixNano(), math.MaxInt) {
		h, _ := s.Hold(end.ID())
		if h.Rest.IsZero() {
			continue
		}
		o.list = append(o.list, OverdueHold{
			Key: h.ID.String(), From: cmp.Or(s.NameOf(h.Payer), h.Payer.String()),
			Rest: h.Rest.String(), Currency: h.Currency.String(), ExpiresAt: time.Unix(h.End, 0).UTC(),
		})
	}
}

// sorted returns the holds in the order of their expiry, with their decimal places.
func (o *overdueHolds) sorted(decimals []shard.Decimals) []OverdueHold {
	digits := shard.DigitsByCode(decimals)
	for i := range o.list {
		o.list[i].digits = digits[o.list[i].Currency]
	}
	slices.SortFunc(o.list, func(a, b OverdueHold) int {
		return cmp.Or(a.ExpiresAt.Compare(b.ExpiresAt), cmp.Compare(a.From, b.From), cmp.Compare(a.Key, b.Key))
	})
	return o.list
}

// writeOverdue creates OverdueFile in a directory, unless there are no holds.
func writeOverdue(dir string, holds []OverdueHold) error {
	if len(holds) == 0 {
		return nil
	}
	f, err := os.OpenFile(filepath.Join(dir, OverdueFile), os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	w := csv.NewWriter(f) // it keeps the first error
	_ = w.Write([]string{"key", "from", "rest", "currency", "expires_at"})
	for i := range holds {
		_ = w.Write(holds[i].Row())
	}
	w.Flush()
	return errors.Join(w.Error(), f.Sync(), f.Close())
}

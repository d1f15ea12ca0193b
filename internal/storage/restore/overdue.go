package restore

import (
	"cmp"
	"encoding/csv"
	"errors"
	"math"
	"os"
	"slices"
	"sort"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/human"
)

// Files in the new bank's directory. Each exists only if it lists a hold.
const (
	// OverdueFile lists the overdue holds.
	OverdueFile = "overdue-holds.csv"
	// ExpiringFile lists the holds that become overdue during HoldGracePeriod. They are not in
	// OverdueFile, because scripts release all of its holds.
	ExpiringFile = "expiring-holds.csv"
)

// OverdueHold is an active hold whose expiry had passed at the time of the restore. The old bank
// may have spent its money since, but the new one keeps it held for HoldGracePeriod.
type OverdueHold struct {
	Key       string
	From      string // the payer's name, or else its number
	Rest      string // in minor units
	Currency  string
	ExpiresAt time.Time

	digits int // the currency's decimal places
}

// Row returns the hold's line in its file, which has a decimal amount.
func (h *OverdueHold) Row() []string {
	return []string{h.Key, h.From, human.Decimal(h.Rest, h.digits), h.Currency, h.ExpiresAt.Format(time.RFC3339)}
}

// overdueHolds collects the holds of all clusters that are overdue, or will be.
type overdueHolds struct {
	at   time.Time // zero: none are collected, because no bank is written
	list []OverdueHold
}

// add collects the holds of a replayed cluster that expire by the end of the grace period. It must
// run before the new bank's marks are set, because they postpone expiry.
func (o *overdueHolds) add(s *ledger.State, graceEnd time.Time) {
	if o.at.IsZero() {
		return
	}
	for _, end := range s.DueHolds(graceEnd.UnixNano(), math.MaxInt) {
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
func (o *overdueHolds) sorted(decimals []shard.Decimals) (overdue, expiring []OverdueHold) {
	digits := shard.DigitsByCode(decimals)
	for i := range o.list {
		o.list[i].digits = digits[o.list[i].Currency]
	}
	slices.SortFunc(o.list, func(a, b OverdueHold) int {
		return cmp.Or(a.ExpiresAt.Compare(b.ExpiresAt), cmp.Compare(a.From, b.From), cmp.Compare(a.Key, b.Key))
	})
	n := sort.Search(len(o.list), func(i int) bool { return o.list[i].ExpiresAt.After(o.at) })
	return o.list[:n:n], o.list[n:]
}

// writeHolds creates a file that lists holds, unless there are none.
func writeHolds(path string, holds []OverdueHold) error {
	if len(holds) == 0 {
		return nil
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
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

package restore

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/iso4217"
)

// This file checks the values in a backup's JSON file that replaying the rows does not verify.

// BookTimeChoice says what a restore does if the backup's book time, after which the new bank would
// date all its rows, is far ahead of the time of the backup. With the zero value, the restore
// fails.
type BookTimeChoice string

// The choices.
const (
	KeepBookTime BookTimeChoice = "keep"
	DropBookTime BookTimeChoice = "drop"
)

const (
	// bookTimeLead is how far a book time may be past both the backup and its newest row.
	bookTimeLead = 24 * time.Hour
	// maxCut leaves a restored bank enough audit numbers for nine years of one backup a second.
	maxCut = 4_000_000_000
)

// checkClaims rejects values that no honest backup has. It must run after the rows have been
// replayed.
func (b *books) checkClaims(replays []*ledger.Replay) error {
	p := b.point
	if p.Cut > maxCut {
		return fmt.Errorf("the backup's cut, %d, is damaged: a restored bank would run out of audit numbers", p.Cut)
	}
	for i, r := range replays {
		if epoch := r.State().Epoch(); epoch >= p.Cut {
			return fmt.Errorf("the backup's cut, %d, is damaged: C%d has rows from after cut %d", p.Cut, p.Shards[i].Shard, epoch)
		}
	}
	if len(p.Decimals) > ledger.MaxCurrencies {
		return fmt.Errorf("the recorded decimal places are damaged: they list %d currencies", len(p.Decimals))
	}
	if _, err := shard.ParseDigits(p.Decimals); err != nil {
		return fmt.Errorf("the recorded decimal places are damaged: %w", err)
	}
	return nil
}

// doubtfulClaims returns warnings about values that are unlikely in an honest backup. It must run
// after verify.
func (b *books) doubtfulClaims(now time.Time) (list []Warning) {
	if problem := b.bookTimeProblem(now); problem != "" {
		list = append(list, Warning{Kind: BookTimeAhead, Message: problem})
	}
	return append(list, b.decimalsWarnings()...)
}

// takenAt returns the later of the backup's time and the time of its newest row. The backup's time
// is not verified either, so it is capped at now.
func (b *books) takenAt(now time.Time) time.Time {
	claimed := slices.MinFunc([]time.Time{b.point.Time, now}, time.Time.Compare)
	return slices.MaxFunc([]time.Time{claimed, time.Unix(0, b.newest)}, time.Time.Compare)
}

// bookTimeProblem describes a book time that is too far ahead, or returns "".
func (b *books) bookTimeProblem(now time.Time) string {
	book, taken := time.Unix(0, b.bookNs), b.takenAt(now)
	if book.Sub(taken) <= bookTimeLead {
		return ""
	}
	return fmt.Sprintf("the backup's book time, %s, is more than a day after the backup and its newest row, %s: the file was changed, or a clock was wrong. "+
		"Restore it with --book-time drop to date new payments by the clock, or with --book-time keep to date them after that book time",
		book.UTC().Format(time.RFC3339), taken.UTC().Format(time.RFC3339))
}

// dropBookTime replaces a book time that is too far ahead, if the operator has chosen that. It must
// run before the restore adds rows, which are dated by the book time.
func (b *books) dropBookTime(now time.Time) {
	if b.bookTime == DropBookTime && b.bookTimeProblem(now) != "" {
		b.bookNs = b.takenAt(now).UnixNano()
	}
}

// checkBookTime returns an InputError if the book time is still too far ahead after verify, unless
// the operator has chosen to keep it.
func (b *books) checkBookTime(now time.Time) error {
	if problem := b.bookTimeProblem(now); problem != "" && b.bookTime != KeepBookTime {
		return InputError{errors.New(problem)}
	}
	return nil
}

// decimalsWarnings compares the recorded decimal places with the backup's configuration, which
// lists all that differ from ISO 4217.
func (b *books) decimalsWarnings() (list []Warning) {
	configured := shard.DigitsByCode(b.topology.AllDecimals())
	for _, code := range slices.Sorted(maps.Keys(b.point.Decimals)) {
		want, known := configured[code]
		if !known {
			want, known = iso4217.Digits(code)
		}
		if got := b.point.Decimals[code]; known && got != want {
			list = append(list, Warning{Kind: OtherDecimals, ID: code, Message: fmt.Sprintf(
				"the backup records %d decimal places for %s, which a restored bank uses, but its configuration implies %d: the file may have been changed", got, code, want)})
		}
	}
	return list
}

package bank

import (
	"context"
	"time"

	"raftbank/client"
)

// Undo is the reversal of a line's payment.
type Undo struct {
	Payment   client.ID // zero in a search for any payment
	From, To  client.Account
	Reference string
}

// Forms returns the undos under which a line with an id, or "", is recorded and searched for: one with
// its reference, and one with the id in place of that.
func (u Undo) Forms(id string) []Undo {
	if id == "" {
		return []Undo{u}
	}
	byID := u
	byID.Reference = "\x00id\x00" + LineKey(id)
	return []Undo{u, byID}
}

// FailedUndo is the record of an Undo that has left its line paid. A corrected file has other keys
// and amounts, so it finds the record by the line's accounts and its reference or id; see Undo.Forms.
//
// It consists of markers, as FileMarkers does. The records of a day with the same accounts and
// reference form a list. Each has a marker that takes its place, one for its payment, and one that
// closes it. Another marker says that the day has records, so that most runs look up no line.
// Later releases must derive the same ids.
type FailedUndo struct {
	Undo
	Index int       // among the lines that were searched for
	At    time.Time // when the reversal failed
	Own   bool      // the record is that of Undo.Payment

	day   string
	place int
}

func (u *FailedUndo) marker(what any) client.ID {
	return markerID("failed undo", u.day, uint64(u.From), uint64(u.To), u.Reference, u.place, what)
}

// FailedUndos returns the open records of some lines from the last RepeatDays. It changes nothing.
func (f Files) FailedUndos(ctx context.Context, lines []Undo, now time.Time) (open []FailedUndo, err error) {
	days := recentDays(now, RepeatDays)
	ids := make([]client.ID, len(days))
	for i, day := range days {
		ids[i] = markerID("failed undos", day)
	}
	times, err := f.markedAt(ctx, ids)
	for i, at := range times {
		if at.IsZero() {
			continue
		}
		found, _, err := f.failedUndosOn(ctx, lines, days[i])
		if err != nil {
			return nil, err
		}
		open = append(open, found...)
	}
	return open, err
}

// failedUndosOn returns the open records of one day, and the length of the longest list.
func (f Files) failedUndosOn(ctx context.Context, lines []Undo, day string) (open []FailedUndo, places int, err error) {
	records := make([]FailedUndo, len(lines))
	for i, line := range lines {
		records[i] = FailedUndo{Undo: line, Index: i, day: day}
	}
	for ; ; places++ {
		var ids []client.ID
		for _, u := range records {
			ids = append(ids, u.marker("taken"), u.marker(u.Payment), u.marker("closed"))
		}
		times, err := f.markedAt(ctx, ids)
		if err != nil {
			return nil, 0, err
		}
		var next []FailedUndo
		for i, u := range records {
			u.At = times[3*i]
			if u.At.IsZero() {
				continue
			}
			u.Own = !times[3*i+1].IsZero()
			if times[3*i+2].IsZero() {
				open = append(open, u)
			}
			u.place++
			next = append(next, u)
		}
		if len(next) == 0 {
			return open, places, nil
		}
		records = next
	}
}

// RecordFailedUndo opens a record for a payment, unless it has an open one of today.
func (f Files) RecordFailedUndo(ctx context.Context, line Undo, now time.Time) error {
	if err := f.who.needBankWide(rightRefund); err != nil {
		return err
	}
	day := markerDay(now)
	open, places, err := f.failedUndosOn(ctx, []Undo{line}, day)
	if err != nil {
		return err
	}
	u := FailedUndo{Undo: line, day: day, place: places}
	for _, earlier := range open {
		if earlier.Own {
			return nil
		}
	}
	// The place is taken last, so that every record has a payment that can close it.
	return f.markReversal(ctx, markerID("failed undos", day), u.marker(u.Payment), u.marker("taken"))
}

// CloseFailedUndo records that nothing is left of a record's payment.
func (f Files) CloseFailedUndo(ctx context.Context, u FailedUndo) error {
	return f.markReversal(ctx, u.marker("closed"))
}

package bank

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"raftbank/client"
)

// RepeatDays is for how many days FileMarkers finds the same payments under another file name.
const RepeatDays = 35

// PaymentsDigest identifies the payments of a file, in any order. It is the sum of their hashes, so
// that it takes constant memory. The zero value has no payments.
type PaymentsDigest [4]uint64

// Add adds a payment that is described by some fields.
func (d *PaymentsDigest) Add(fields ...string) {
	hash := sha256.Sum256([]byte(strings.Join(fields, "\x00")))
	for i := range d {
		d[i] += binary.BigEndian.Uint64(hash[8*i:])
	}
}

// FileMarkers recognizes payments that were sent under another batch name, whose ids a run cannot
// derive. A marker is a cancelled id that is derived from the payments. Every workstation can look
// it up, and it records nothing but its time.
//
// Later releases must derive the same ids. Errors: those of Transfers.
type FileMarkers struct {
	transfers Transfers
	payments  PaymentsDigest
}

// Markers returns the markers of some payments.
func (f Files) Markers(payments PaymentsDigest) FileMarkers {
	return FileMarkers{f.transfers(), payments}
}

// Repeats says when the same payments were sent before. A time is zero if they were not.
type Repeats struct {
	Named time.Time // the first MarkNamed with the same file name
	Paid  time.Time // the first MarkPaid of the latest day, within RepeatDays
	// PaidLocally is like Paid, for runs that are known to have had ids that no other batch shares.
	// Releases up to 0.7.0 did not record that.
	PaidLocally time.Time
}

// MarkNamed records that a file of this name is run under another batch name than its own.
func (m FileMarkers) MarkNamed(ctx context.Context, file string) error {
	_, err := m.transfers.Cancel(ctx, m.named(file))
	return err
}

// MarkPaid records that some of the payments are paid today, and whether under ids that all
// batches share.
func (m FileMarkers) MarkPaid(ctx context.Context, now time.Time, shared bool) error {
	_, err := m.transfers.Cancel(ctx, m.paid(markerDay(now)))
	if err == nil && !shared {
		_, err = m.transfers.Cancel(ctx, m.paidLocally(markerDay(now)))
	}
	return err
}

// Find looks up the markers with one request to each cluster. It changes nothing.
func (m FileMarkers) Find(ctx context.Context, file string, now time.Time) (Repeats, error) {
	ids := []client.ID{m.named(file)}
	for _, day := range recentDays(now, RepeatDays) {
		ids = append(ids, m.paid(day), m.paidLocally(day))
	}
	known, err := m.transfers.Probe(ctx, ids...)
	if err != nil {
		return Repeats{}, err
	}
	found := Repeats{Named: known[0].Result.Already}
	for i, day := range known[1:] {
		latest := &found.Paid
		if i%2 == 1 {
			latest = &found.PaidLocally
		}
		if day.Result.Already.After(*latest) {
			*latest = day.Result.Already
		}
	}
	return found, nil
}

func (m FileMarkers) named(file string) client.ID { return m.id("named\x00" + file) }

func (m FileMarkers) paid(day string) client.ID { return m.id("paid\x00" + day) }

func (m FileMarkers) paidLocally(day string) client.ID { return m.id("paid locally\x00" + day) }

func (m FileMarkers) id(text string) client.ID {
	content := []byte("raftbank file-transfer payments\x00")
	for _, word := range m.payments {
		content = binary.BigEndian.AppendUint64(content, word)
	}
	sum := sha256.Sum256(append(content, text...))
	return client.ID(sum[:16])
}

// markerID returns the id of the marker that some fields describe. The first says what it is for.
func markerID(fields ...any) client.ID {
	text := []byte("raftbank file-transfer marker")
	for _, field := range fields {
		text = fmt.Appendf(text, "\x00%v", field)
	}
	sum := sha256.Sum256(text)
	return client.ID(sum[:16])
}

// markedAt returns when each of some markers was written, or zero times.
func (f Files) markedAt(ctx context.Context, markers []client.ID) ([]time.Time, error) {
	known, err := f.transfers().Probe(ctx, markers...)
	times := make([]time.Time, len(known))
	for i := range known {
		times[i] = known[i].Result.Already
	}
	return times, err
}

// markerDay returns the day that is part of a marker's id. A marker keeps the time of its first
// cancellation, so one that must expire needs a new id every day.
func markerDay(at time.Time) string { return at.UTC().Format(time.DateOnly) }

// recentDays returns the markerDay of today and of some days before, newest first. It begins with
// tomorrow, because another workstation's clock may be past midnight.
func recentDays(now time.Time, before int) (days []string) {
	for day := 1; day >= -before; day-- {
		days = append(days, markerDay(now.UTC().AddDate(0, 0, day)))
	}
	return days
}

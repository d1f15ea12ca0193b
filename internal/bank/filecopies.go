package bank

// This file recognizes edited copies of a file that was run, by markers as in FileMarkers. Later
// releases must derive the same ids.

import (
	"bytes"
	"context"
	"crypto/sha256"
	"math/bits"
	"slices"
	"strings"
	"time"

	"raftbank/client"
)

const (
	// sampleLines is the most lines that a LineSample has.
	sampleLines = 16
	// sampleTags is how many tags distinguish the batches of one day.
	sampleTags = 256
	// maxZeros is the largest result of LineHash.zeros.
	maxZeros = 8
	// ChangedIDDays is for how many days FindOtherIDs finds a file. A weekly file is not a repeat.
	ChangedIDDays = 5
)

// LineHash identifies the payment of a line, in any file and at any position.
type LineHash client.ID

// zeros returns the number of leading zero bits, up to maxZeros.
func (h LineHash) zeros() int { return bits.LeadingZeros8(h[0]) }

// HashLine returns the hash of a payment that is described by some fields.
func HashLine(fields ...string) LineHash {
	sum := sha256.Sum256([]byte("raftbank file-transfer line\x00" + strings.Join(fields, "\x00")))
	return LineHash(sum[:16])
}

// LineSample has the smallest hashes of a file's lines, in ascending order. They are a random
// sample, so a file with half of them has about half of the lines.
//
// A marker stores no data, so each line of the sample gets three, which a search narrows down in
// turn. The first is the hash itself. The second adds the day, and how many lines are half of the
// sample. The third adds a tag of the batch, so that the lines of several batches do not add up.
// One more marker says how small the hashes are, so that a search can skip the lines with larger
// ones. After large files only, that is nearly all lines.
type LineSample []LineHash

// Add adds a line of the file.
func (s *LineSample) Add(line LineHash) {
	at, found := slices.BinarySearchFunc(*s, line, func(a, b LineHash) int { return bytes.Compare(a[:], b[:]) })
	if !found && at < sampleLines {
		*s = slices.Insert((*s)[:min(len(*s), sampleLines-1)], at, line)
	}
}

// Markers returns the ids that a batch cancels before it sends the file.
func (s LineSample) Markers(b FileBatch, now time.Time) []client.ID {
	if len(s) == 0 {
		return nil
	}
	ids := []client.ID{markerID("sample zeros", markerDay(now), s[len(s)-1].zeros())}
	tag := sha256.Sum256([]byte(b.Name))[0]
	group := sampleGroup{markerDay(now), (len(s) + 1) / 2}
	for _, line := range s {
		ids = append(ids, client.ID(line), group.marker(line, anyTag), group.marker(line, int(tag)))
	}
	return ids
}

// sampleGroup is the samples of one day that have the same size.
type sampleGroup struct {
	day  string
	half int
}

const anyTag = -1

func (g sampleGroup) marker(line LineHash, tag int) client.ID {
	return markerID("sample", client.ID(line), g.day, g.half, tag)
}

// Sampled returns the indexes of the lines that may be in a sample of the last RepeatDays.
func (f Files) Sampled(ctx context.Context, lines []LineHash, now time.Time) (sampled []int, err error) {
	fewest, err := f.fewestZeros(ctx, now)
	if err != nil {
		return nil, err
	}
	var ids []client.ID
	var indexes []int
	for i, line := range lines {
		if line.zeros() >= fewest {
			ids = append(ids, client.ID(line))
			indexes = append(indexes, i)
		}
	}
	times, err := f.markedAt(ctx, ids)
	for i, at := range times {
		if !at.IsZero() {
			sampled = append(sampled, indexes[i])
		}
	}
	return sampled, err
}

// fewestZeros returns the least LineHash.zeros in the samples of the last RepeatDays. Without
// samples, it is above maxZeros.
func (f Files) fewestZeros(ctx context.Context, now time.Time) (int, error) {
	days := recentDays(now, RepeatDays)
	var ids []client.ID
	for zeros := range maxZeros + 1 {
		for _, day := range days {
			ids = append(ids, markerID("sample zeros", day, zeros))
		}
	}
	times, err := f.markedAt(ctx, ids)
	for i, at := range times {
		if !at.IsZero() {
			return i / len(days), nil
		}
	}
	return maxZeros + 1, err
}

// Copy says that a file has half of another batch's sample. In the zero value, it has not.
type Copy struct {
	Line LineHash  // one of the lines that both have
	Ran  time.Time // when the other batch ran
}

// FindCopy searches the samples of the last RepeatDays for the distinct lines of a file that
// Sampled has found. It changes nothing.
func (f Files) FindCopy(ctx context.Context, lines []LineHash, now time.Time) (Copy, error) {
	if err := f.who.needBankWide(rightRead); err != nil {
		return Copy{}, err
	}
	for _, day := range recentDays(now, RepeatDays) {
		group := func(i int) sampleGroup { return sampleGroup{day, i + 1} }
		groups, err := f.sortLines(ctx, lines, min(len(lines), sampleLines/2), func(line LineHash, i int) client.ID {
			return group(i).marker(line, anyTag)
		})
		if err != nil {
			return Copy{}, err
		}
		for i, inGroup := range groups {
			if len(inGroup.lines) < group(i).half {
				continue
			}
			batches, err := f.sortLines(ctx, inGroup.lines, sampleTags, group(i).marker)
			if err != nil {
				return Copy{}, err
			}
			for _, inBatch := range batches {
				if len(inBatch.lines) >= group(i).half {
					return Copy{inBatch.lines[0], inBatch.at}, nil
				}
			}
		}
	}
	return Copy{}, nil
}

// markedLines are the lines that have one kind of marker.
type markedLines struct {
	lines []LineHash
	at    time.Time
}

// sortLines looks up some kinds of markers for each line, and returns the lines of each kind.
func (f Files) sortLines(ctx context.Context, lines []LineHash, kinds int, marker func(line LineHash, kind int) client.ID) ([]markedLines, error) {
	const linesAtOnce = 64 // bounds the memory
	found := make([]markedLines, kinds)
	for some := range slices.Chunk(lines, linesAtOnce) {
		ids := make([]client.ID, len(some)*kinds)
		for i := range ids {
			ids[i] = marker(some[i/kinds], i%kinds)
		}
		times, err := f.markedAt(ctx, ids)
		if err != nil {
			return nil, err
		}
		for i, at := range times {
			if !at.IsZero() {
				kind := &found[i%kinds]
				kind.lines = append(kind.lines, some[i/kinds])
				kind.at = at
			}
		}
	}
	return found, nil
}

// IDDigests identify a file with an id column.
type IDDigests struct {
	Lines   PaymentsDigest // of its payments with their references
	WithIDs PaymentsDigest // of the same with their ids
}

// Markers returns the ids that a batch cancels before it sends the file. It must do so in this
// order, or a run that is killed in between would take its own ids for changed ones.
func (d IDDigests) Markers(now time.Time) []client.ID {
	return []client.ID{markerID("ids", d.WithIDs), markerID("references", d.Lines, markerDay(now))}
}

// FindOtherIDs returns when the same lines last ran within ChangedIDDays, unless they have ever run
// with the same ids. Otherwise the time is zero. It changes nothing.
func (f Files) FindOtherIDs(ctx context.Context, d IDDigests, now time.Time) (time.Time, error) {
	var ids []client.ID
	for _, day := range recentDays(now, ChangedIDDays) {
		ids = append(ids, markerID("references", d.Lines, day))
	}
	times, err := f.markedAt(ctx, append(ids, markerID("ids", d.WithIDs)))
	if err != nil || !times[len(ids)].IsZero() {
		return time.Time{}, err
	}
	return slices.MaxFunc(times, time.Time.Compare), nil
}

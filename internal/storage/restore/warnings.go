package restore

import (
	"cmp"
	"context"
	"fmt"
	"hash/maphash"
	"slices"
	"strings"
	"time"

	"raftbank/internal/core/ledger"
)

// WarningKind says what a Warning is about.
type WarningKind string

// Kinds of warnings.
const (
	ReusedID      WarningKind = "reused_id"     // several transfers are committed under one id
	ExcessRefund  WarningKind = "excess_refund" // more was refunded than was paid
	BookTimeAhead WarningKind = "book_time"     // the book time is far ahead of the backup
	OtherDecimals WarningKind = "decimals"      // recorded decimal places differ from the configured ones
)

// A Warning reports something suspicious that an honest bank can nevertheless contain, because
// earlier releases allowed it or a restore led to it.
type Warning struct {
	Kind    WarningKind `json:"kind"`
	ID      string      `json:"id"` // the reused id, the refunded payment's id, or the currency
	Message string      `json:"message"`
}

// Warnings are those of one backup.
type Warnings struct {
	List  []Warning // at most maxWarnings, by kind and id
	Count int       // including those that are not listed
}

const maxWarnings = 1000

// inspect runs verify, and also looks for reused ids and excess refunds without reading the rows
// again.
func (b *books) inspect(ctx context.Context, rowsPerPartition uint64) (Warnings, error) {
	facts := newSpill(b.point.Rows()/rowsPerPartition + 1)
	defer facts.close()
	spilling, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	b.rows = withContext(spilling, b.rows)
	b.onCommit = func(c *commit) {
		if err := facts.add(c); err != nil {
			fail(err)
		}
	}
	err := b.verify()
	if err := cmp.Or(ctx.Err(), context.Cause(spilling), err); err != nil {
		return Warnings{}, err
	}
	w, err := findWarnings(ctx, facts)
	claims := b.doubtfulClaims(time.Now()) // their kinds sort first
	w.Count += len(claims)
	w.List = append(claims, w.List...)[:min(w.Count, maxWarnings)]
	return w, err
}

func findWarnings(ctx context.Context, facts *spill) (w Warnings, err error) {
	for partition := range facts.partitions {
		s := suspects{seed: maphash.MakeSeed(), uses: map[uint64]map[ledger.TransferID][]place{}, legs: map[paymentLeg]legSums{}}
		if err := facts.read(ctx, partition, s.collect); err != nil {
			return w, err
		}
		if s.narrow() {
			if err := facts.read(ctx, partition, s.examine); err != nil {
				return w, err
			}
		}
		found := s.warnings()
		w.List, w.Count = append(w.List, found...), w.Count+len(found)
		slices.SortFunc(w.List, func(x, y Warning) int {
			return cmp.Or(cmp.Compare(x.Kind, y.Kind), cmp.Compare(x.ID, y.ID), cmp.Compare(x.Message, y.Message))
		})
		w.List = w.List[:min(len(w.List), maxWarnings)]
	}
	return w, nil
}

// suspects finds the warnings in one partition of a spill.
type suspects struct {
	seed   maphash.Seed
	hashes []uint64
	// uses says, for each hash that occurs more than once, where its ids are committed.
	uses map[uint64]map[ledger.TransferID][]place
	legs map[paymentLeg]legSums // that have refunds
}

type paymentLeg struct {
	payment ledger.TransferID
	leg
}

type legSums struct{ paid, refunded ledger.Amount }

// collect is the first pass: it notes the ids, and adds up the refunds.
func (s *suspects) collect(f *fact) {
	if !f.refunded {
		s.hashes = append(s.hashes, maphash.Comparable(s.seed, f.id))
		return
	}
	for _, a := range f.amounts {
		key := paymentLeg{f.id, a.leg}
		s.legs[key] = legSums{refunded: s.legs[key].refunded.WideAdd(a.amount)}
	}
}

// narrow keeps the hashes that occur more than once, and reports whether a second pass is needed.
func (s *suspects) narrow() bool {
	slices.Sort(s.hashes)
	for i := 1; i < len(s.hashes); i++ {
		if s.hashes[i] == s.hashes[i-1] {
			s.uses[s.hashes[i]] = map[ledger.TransferID][]place{}
		}
	}
	s.hashes = nil
	return len(s.uses) > 0 || len(s.legs) > 0
}

// examine is the second pass: it locates the suspected ids, and adds up the refunded payments.
func (s *suspects) examine(f *fact) {
	if f.refunded {
		return
	}
	if uses := s.uses[maphash.Comparable(s.seed, f.id)]; uses != nil {
		uses[f.id] = append(uses[f.id], f.place)
	}
	for _, a := range f.amounts {
		key := paymentLeg{f.id, a.leg}
		if sums, ok := s.legs[key]; ok {
			s.legs[key] = legSums{sums.paid.WideAdd(a.amount), sums.refunded}
		}
	}
}

// warnings returns what was found, in no order.
func (s *suspects) warnings() (list []Warning) {
	for _, ids := range s.uses { // order does not matter: the caller sorts
		for id, at := range ids { // order does not matter: likewise
			if len(at) > 1 {
				list = append(list, Warning{ReusedID, id.String(), fmt.Sprintf("id %s is used by %d transfers: %s", id, len(at), listPlaces(at))})
			}
		}
	}
	for l, sums := range s.legs { // order does not matter: likewise
		if sums.refunded.Cmp(sums.paid) > 0 {
			list = append(list, Warning{ExcessRefund, l.payment.String(), fmt.Sprintf(
				"the refunds of payment %s exceed it: part %d paid %s minor units, and %s were refunded", l.payment, l.part+1, sums.paid, sums.refunded)})
		}
	}
	return list
}

// listPlaces sorts the places, because the clusters are replayed concurrently, and names them.
func listPlaces(places []place) string {
	slices.SortFunc(places, func(x, y place) int { return cmp.Or(cmp.Compare(x.shard, y.shard), cmp.Compare(x.row, y.row)) })
	names := make([]string, len(places))
	for i, p := range places {
		names[i] = fmt.Sprintf("%s row %d", p.shard, p.row)
	}
	return strings.Join(names, ", ")
}

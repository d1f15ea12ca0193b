package restore

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"sync"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/spool"
)

// ErrTemporaryFiles says that Inspect could not use its temporary files. The backup may be sound.
var ErrTemporaryFiles = errors.New("the verification could not finish")

const (
	// partitionRows is how many rows of history share a partition. Examining one takes 8 bytes of
	// memory for each of its transfers, and more for those with refunds.
	partitionRows = 1 << 25
	// maxPartitions bounds open files and their buffers, whatever size a backup claims to have.
	maxPartitions = 512
)

// A spill stores facts about each committed transfer in temporary files, for the search for
// warnings. The files contain keys, row numbers and amounts, but neither text nor accounts. All
// facts about one id are in the same partition, so the partitions can be examined one by one.
type spill struct {
	seed maphash.Seed // random, so that the writer of a backup cannot choose collisions

	mu         sync.Mutex // guards the fields below while transfers are added
	partitions []spool.Spool
	record     spool.Record // reused
}

// fact says that a transfer is committed under an id, or that the payment with that id was refunded.
type fact struct {
	id       ledger.TransferID
	refunded bool
	place    place
	amounts  []legAmount // paid or refunded
}

// place is where a transfer is committed.
type place struct {
	shard shard.ID
	row   uint64
}

// leg is a part of a payment.
type leg struct {
	part int
	// parties is a hash of payer, payee and currency. It distinguishes payments that share an id.
	parties uint64
}

type legAmount struct {
	leg    leg
	amount ledger.Amount
}

func newSpill(partitions uint64) *spill {
	s := &spill{seed: maphash.MakeSeed(), partitions: make([]spool.Spool, min(partitions, maxPartitions))}
	for i := range s.partitions {
		s.partitions[i].Random = true
	}
	return s
}

// add records a committed transfer. It is safe for concurrent use. Error: ErrTemporaryFiles.
func (s *spill) add(c *commit) error {
	use := fact{id: c.op.ID(), place: place{c.shard, c.row}}
	amounts := make([]legAmount, 0, ledger.MaxParts)
	parts := c.op.Parts()
	payment, isRefund := c.op.RefundOf()
	if !isRefund {
		for i := range parts {
			p := &parts[i]
			amounts = append(amounts, legAmount{s.leg(i, p.Debit(), p.Credit(), p.Currency()), p.Amount()})
		}
		use.amounts = amounts
		return s.write(&use)
	}
	legs := c.op.RefundedLegs()
	for i := range min(len(parts), len(legs)) { // they differ only in a forged refund
		p := &parts[i]
		amounts = append(amounts, legAmount{s.leg(legs[i], p.Credit(), p.Debit(), p.Currency()), p.Amount()})
	}
	if err := s.write(&use); err != nil {
		return err
	}
	return s.write(&fact{id: payment, refunded: true, amounts: amounts})
}

func (s *spill) leg(part int, payer, payee shard.Account, currency shard.Currency) leg {
	return leg{part, maphash.Comparable(s.seed, [3]uint64{uint64(payer), uint64(payee), uint64(currency)})}
}

func (s *spill) write(f *fact) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.record = s.record[:0].Text(string(f.id[:])).Bool(f.refunded)
	s.record = s.record.Uint(uint64(f.place.shard), f.place.row, uint64(len(f.amounts)))
	for _, a := range f.amounts {
		s.record = s.record.Uint(uint64(a.leg.part), a.leg.parties, a.amount.Lo, a.amount.Hi)
	}
	partition := maphash.Comparable(s.seed, f.id) % uint64(len(s.partitions))
	if err := s.partitions[partition].Add(s.record); err != nil {
		return fmt.Errorf("%w: %w", ErrTemporaryFiles, err)
	}
	return nil
}

// read passes the facts of a partition to a callback. A fact is valid only during that call.
// Errors: ErrTemporaryFiles, or that of ctx.
func (s *spill) read(ctx context.Context, partition int, each func(*fact)) error {
	var f fact
	for fields, err := range s.partitions[partition].All() {
		if err != nil {
			return fmt.Errorf("%w: %w", ErrTemporaryFiles, err)
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		f.id = ledger.TransferID(fields.Bytes())
		f.refunded = fields.Bool()
		f.place = place{shard.ID(fields.Uint()), fields.Uint()}
		f.amounts = f.amounts[:0]
		for range fields.Uint() {
			l := leg{int(fields.Uint()), fields.Uint()}
			f.amounts = append(f.amounts, legAmount{l, ledger.Amount{Lo: fields.Uint(), Hi: fields.Uint()}})
		}
		each(&f)
	}
	return nil
}

// close removes the files.
func (s *spill) close() {
	for i := range s.partitions {
		s.partitions[i].Close()
	}
}

package ledger

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"raftbank/internal/core/shard"
)

// countedHistory encodes rows as a server does, but keeps only their number.
type countedHistory struct {
	History
	rows  uint64
	block [32][RowSize]byte
}

func (h *countedHistory) Append(r *Row) uint64 {
	r.Encode(h.block[h.rows%32][:])
	h.rows++
	return h.rows - 1
}

func (h *countedHistory) Len() uint64 { return h.rows }

// noIndex is the index of a shard that never sees an id twice.
type noIndex struct{}

func (noIndex) Screen([]TransferID, []bool)   {}
func (noIndex) Warm([]Record)                 {}
func (noIndex) Get(TransferID) (uint64, bool) { return 0, false }
func (noIndex) Put(TransferID, uint64)        {}

// shopShard is the first shard of a bank whose customers pay shops, with a fee and text.
type shopShard struct {
	*State
	// customers has the accounts of all shards. The first 1% of them are the shops.
	customers []shard.Account
	rng       *rand.Rand
	payments  uint64
}

func newShopShard(shards, customers int) *shopShard {
	s := &shopShard{State: NewOn(1, &countedHistory{}, noIndex{}), rng: rand.New(rand.NewPCG(1, 1))}
	genesis := &Genesis{Shard: 1, Map: mapOf(shards), BankAccounts: 3}
	s.Apply(1, 1, &Entry{Commands: []Command{{Kind: CmdGenesis, Genesis: genesis}}})
	s.marks.Level = LevelFacts
	var opened [shard.Series + 1]uint64
	for i := range customers {
		series := 1 + s.rng.Uint32N(shard.Series)
		opened[series]++
		a := shard.InSeries(series, opened[series])
		if home, _ := s.Table().Shard(a); home == 1 {
			s.open(Opening{Name: "user-" + strconv.Itoa(i), CreditLine: Units(1 << 50)}, a)
		}
		s.customers = append(s.customers, a)
	}
	return s
}

// draw generates the bank's next batch of random payments, and returns the commands that this shard
// receives for the batch.
func (s *shopShard) draw() []Command {
	intra, cross := Command{Kind: CmdTransfer}, Command{Kind: CmdPrepare}
	votes := make([][]FinishVotes, len(s.Table().Shards())+1) // indexed by the other participant
	for range benchBatch {
		s.payments++
		shops := len(s.customers) / 100
		customer, shop := s.customers[shops+s.rng.IntN(99*shops)], s.customers[s.rng.IntN(shops)]
		id := benchID(s.payments)
		op := Operation{
			Transfer{ID: id, Debit: customer, Credit: shop, Amount: Units(50)}.Record(),
			Transfer{ID: id, Debit: customer, Credit: shard.Fees, Amount: Units(1)}.Record(),
		}.WithText(`{"id":"01JABCDEFGHJKMNPQRSTVWXYZ0","reference":"Invoice 12345678"}`)
		switch route, _ := s.Route(op); {
		case route.Has(1) && route.Cross():
			other := route.Shards()[1]
			votes[other] = append(votes[other], FinishVotes{
				First: s.RowCount() + uint64(len(cross.Records)), Count: 1,
				Facts: []ShardFact{{Shard: other, Fact: FactYes, TimeNs: 1}},
			})
			cross.Records, cross.Digests = append(cross.Records, op...), append(cross.Digests, op.Digest())
		case route.Has(1):
			intra.Records = append(intra.Records, op...)
		}
	}
	commands := []Command{cross, intra}
	for _, v := range votes {
		commands = append(commands, Command{Kind: CmdFinishVotes, Votes: v})
	}
	return commands
}

// BenchmarkApplyShop reports the time that one replica spends decoding and applying its part of a
// bank's payments, without the disk and the id index. The bank has a million customers.
func BenchmarkApplyShop(b *testing.B) {
	for _, shards := range []int{1, 3} {
		b.Run("shards="+strconv.Itoa(shards), func(b *testing.B) {
			s := newShopShard(shards, 1_000_000)
			var e Entry
			for index := uint64(2); b.Loop(); index++ {
				b.StopTimer()
				data := EncodeEntry(&Entry{TimeNs: int64(index), Commands: s.draw()})
				b.StartTimer()
				if err := e.Decode(data); err != nil {
					b.Fatal(err)
				}
				for _, res := range s.ApplyEncoded(index, 1, &e, data) {
					if res.State != Prepared && res.State != Committed {
						b.Fatalf("a payment did not succeed: %+v", res)
					}
				}
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(s.payments), "ns/payment")
		})
	}
}

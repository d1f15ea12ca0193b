package sim

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// In half of the seeds some clients are clerks: they open accounts, change them, pay with fees, exchange, hold money and capture it, revoke
// tokens, and erase text. All of that is in currencies of its own, so that the founding accounts stay what the other checkers know.

// clerks is what the clerks do, and what they were told.
type clerks struct {
	rng       random
	share     float64 // of the clients' operations
	holding   float64 // share of the clerks' payments that are about holds, beyond the usual
	upgrade   upgrade
	sweeps    []*sweep
	sweepRng  random
	accounts  []ledger.Named
	holds     []heldMoney
	revoked   []*submission       // acknowledged
	texts     []ledger.TransferID // operations that were sent with text
	erased    []*submission       // acknowledged
	sentTexts []sentText

	backupAtUs int64 // when the next backup is due
}

// heldMoney is a hold that was placed.
type heldMoney struct {
	ledger.Transfer
	row uint64
}

var clerkCurrencies = func() (all []shard.Currency) {
	for _, code := range []string{"EUR", "USD"} {
		c, err := shard.ParseCurrency(code)
		if err != nil {
			panic(err)
		}
		all = append(all, c)
	}
	return all
}()

func newClerks(w *world) clerks {
	c := clerks{rng: newRandom(w.o.Seed, "clerks"), sweepRng: newRandom(w.o.Seed, "sweeps")}
	if slices.Contains(w.o.Faults, string(faultBriefJump)) { // it is about holds
		c.share, c.holding, c.upgrade = 0.6, 0.7, drawUpgrade(w)
	} else if c.rng.chance(0.5) {
		c.holding = pick(c.rng, []float64{0, 0.7})
		c.share = c.rng.Float64() * 0.6
		c.upgrade = drawUpgrade(w)
	}
	if w.o.Books || w.o.Rot || w.o.Cards || w.changesKeys() {
		c.share = max(c.share, 0.5)
	}
	return c
}

// clerk draws one operation of a clerk.
func (l *workload) clerk(c *clientProc) {
	k := &l.clerks
	switch n := k.rng.IntN(100); {
	case l.raiseLevel(c):
	case l.drawRevocations(c):
	case l.drawErasure(c):
	case l.drawSweep(c):
	case l.drawCompanyPayment(c):
	case n >= 97:
		l.recordDecimals(c)
	case n >= 82:
		l.sendTwins(c)
	case n < 12 || len(k.accounts) < 2:
		owner := k.rng.IntN(5)
		o := ledger.Opening{Name: fmt.Sprintf("owner-%d:%d", owner, k.rng.IntN(3)), Currency: clerkCurrencies[owner%2], CreditLine: ledger.Units(uint64(owner % 3 * 10))}
		if owner == 4 {
			o.Name = strings.TrimPrefix(o.Name, "owner-") // allowed from ledger.LevelFacts on
		}
		home := c.home(shard.InSeries(shard.SeriesOf(shard.OwnerOf(o.Name)), 1))
		o.Metadata, _ = l.drawMetadata()
		l.change(c, home, o.Change())
	case n < 18:
		a := pick(k.rng, k.accounts)
		now, _ := l.w.check.truth(l.w.home(a.Number)).state.Account(a.Number)
		metadata, sets := l.drawMetadata()
		l.change(c, c.home(a.Number), ledger.Settings{
			SetsMetadata: sets, Metadata: metadata,
			Account: a.Number, Version: now.Version, CreditLine: ledger.Units(uint64(k.rng.IntN(3) * 10)),
			State: pick(k.rng, []ledger.AccountState{ledger.AccountOpen, ledger.AccountOpen, ledger.AccountOpen, ledger.AccountNoDebits, ledger.AccountNoCredits}),
		}.Change())
	case n < 20:
		n := k.rng.IntN(100)
		for _, cluster := range c.view().Clusters {
			l.change(c, cluster.Shard, revocation(n))
		}
		l.change(c, l.w.table.First(), ledger.Backup{Cut: uint32(1 + n), TimeNs: 1}.Change())
		if len(k.texts) > 0 {
			l.eraseText(c)
		}
	case n < 28 && len(k.holds) > 0:
		// Nobody may end a hold as expired before its time.
		l.endHold(c, pick(k.rng, k.holds), pick(k.rng, []ledger.Kind{ledger.KindRelease, ledger.KindRelease, ledger.KindExpire}))
	case n < 36 && len(k.holds) > 0:
		h := k.recentHold()
		l.changeHold(c, ledger.Transfer{ID: h.ID, Debit: h.Debit, Kind: ledger.KindExtend, UserData: uint64(l.w.wallUs()/second + k.rng.between(1, 20))})
	default:
		op := l.withTerms(l.drawParts())
		l.submit(c, l.content(op...))
		if first := ledger.TransferOf(&op[0]); first.Kind == ledger.KindCapture && k.rng.chance(0.3) { // the hold's end is to wait
			for _, h := range k.holds {
				if h.row+1 == first.UserData && h.Debit == first.Debit {
					l.endHold(c, h, ledger.KindRelease)
				}
			}
		}
	}
}

// endHold asks for the end of a hold.
func (l *workload) endHold(c *clientProc, h heldMoney, kind ledger.Kind) {
	l.changeHold(c, ledger.Transfer{ID: h.ID, Debit: h.Debit, Kind: kind})
}

// changeHold sends a record that ends or extends a hold.
func (l *workload) changeHold(c *clientProc, t ledger.Transfer) {
	home := c.home(t.Debit)
	r := t.Record()
	op := c.call(session.Call{Shard: home, Build: func(hd wire.Header) wire.Message {
		return &wire.TransferRequest{Header: hd, Again: true, Records: []ledger.Record{r}}
	}})
	l.begun(c, op, &submission{kind: askChange, shard: home})
}

// drawParts draws what a clerk books.
func (l *workload) drawParts() ledger.Operation {
	k := &l.clerks
	id, a, b := l.newID(), pick(k.rng, k.accounts), pick(k.rng, k.accounts)
	part := func(from, to shard.Account, currency shard.Currency, most int64) ledger.Transfer {
		return ledger.Transfer{ID: id, Debit: from, Credit: to, Currency: currency, Amount: ledger.Units(uint64(k.rng.between(1, most)))}
	}
	pay := part(a.Number, b.Number, a.Currency, 20)
	var op ledger.Operation
	n := k.rng.IntN(10)
	if k.rng.chance(k.holding) {
		n = pick(k.rng, []int{0, 6, 6, 7, 7}) // deposit, hold, capture
	}
	switch {
	case n < 3: // money comes from outside
		op = ledger.Operation{part(shard.World, a.Number, a.Currency, 50).Record()}
	case n == 3 && a.Currency != b.Currency: // an exchange
		op = ledger.Operation{part(a.Number, shard.Exchange, a.Currency, 20).Record(), part(shard.Exchange, b.Number, b.Currency, 20).Record()}
	case n < 6: // a payment with a fee
		op = ledger.Operation{pay.Record(), part(b.Number, shard.Fees, b.Currency, 3).Record()}
	case n == 6:
		pay.Kind, pay.UserData = ledger.KindHold, uint64(l.w.wallUs()/second+k.rng.between(1, 20))
		op = ledger.Operation{pay.Record()}
	case n < 9 && len(k.holds) > 0:
		h := k.recentHold()
		pay = part(h.Debit, h.Credit, h.Currency, 10)
		pay.Kind, pay.UserData = ledger.KindCapture, h.row+1
		if k.rng.chance(0.2) {
			pay.Amount = h.Amount
		}
		op = ledger.Operation{pay.Record()}
		if k.rng.chance(0.3) {
			op = append(op, part(h.Credit, shard.Fees, h.Currency, 2).Record())
		}
	case k.rng.chance(0.1):
		op = tooMuch(part(a.Number, b.Number, a.Currency, 9))
	default:
		op = ledger.Operation{pay.Record()}
	}
	if !op.PlacesHold() && k.rng.chance(l.w.plan.spread) {
		op = append(op, l.sharedParts(id)...)
	}
	if k.rng.chance(0.3) {
		k.texts = append(k.texts, id)
		return ledger.Link(op...).WithText(fmt.Sprintf("booked at %d", l.w.now))
	}
	return ledger.Link(op...)
}

// tooMuch is a thief's payment: its parts come to 2^128 and a little, which 128 bits take for a little.
func tooMuch(pay ledger.Transfer) ledger.Operation {
	const third = (1 << 64) / 3
	op := ledger.Operation{pay.Record()}
	for i, own := range []shard.Account{shard.World, shard.Fees, shard.Exchange} {
		p := pay
		p.Credit, p.Amount = own, ledger.Amount{Hi: third}
		if i == 2 {
			p.Amount.Hi = 1<<64 - 2*third
		}
		op = append(op, p.Record())
	}
	return op
}

// change asks a shard for a change.
func (l *workload) change(c *clientProc, s shard.ID, change ledger.Change) {
	op := c.call(session.Call{Shard: s, Build: func(h wire.Header) wire.Message {
		return &wire.ChangeRequest{Header: h, Changes: []ledger.Change{change}}
	}})
	l.begun(c, op, &submission{kind: askChange, shard: s, change: change, version: c.view().Version()})
}

// changed takes the answer to a change.
func (k *clerks) changed(s *submission, r *wire.Result) {
	if r.Code != ledger.ResultChanged {
		return
	}
	change, _ := unwrapCap(s.change)
	switch change.Kind() {
	case ledger.ChangeRevoke, ledger.ChangeRevokeName, ledger.ChangeRevokeRecordedName:
		k.revoked = append(k.revoked, s)
	case ledger.ChangeErase:
		k.erased = append(k.erased, s)
	case ledger.ChangeOpen, ledger.ChangeOpenWithMetadata:
		o := ledger.Named{Number: r.Account}
		o.Name, _ = openedBy(change)
		o.Currency = shard.Currency(binary.LittleEndian.Uint32(change[1:]))
		if !slices.ContainsFunc(k.accounts, func(a ledger.Named) bool { return a.Number == o.Number }) {
			k.accounts = append(k.accounts, o)
		}
	}
}

// told remembers a hold that was placed, and a text that was reported as the stored one.
func (k *clerks) told(c *content, r *session.Result) {
	if r.Decision == txn.DecidedCommitted && r.CommitNs != 0 && r.Text == txn.TextSame && len(r.Operation) > 1 {
		k.sentTexts = append(k.sentTexts, sentText{c, r.Operation.Text()})
	}
	if c.Kind == ledger.KindHold && r.Decision == txn.DecidedCommitted {
		k.holds = append(k.holds, heldMoney{c.Transfer, r.Row})
	}
}

// timeIsOfAMajority: no entry says that it is later than a majority of its shard's clocks have ever said.
func (k *checker) timeIsOfAMajority(t *shardTruth, e *ledger.Entry) {
	if most := k.majorityTime(t, func(s *server) int64 { return s.aheadNs }); e.TimeNs > most {
		k.w.fail(CheckModel, "an entry of %s is of %d s, and the clocks of a majority were never beyond %d s", t.id, e.TimeNs/1e9, most/1e9)
	}
}

// clerksAreRight: what clerks were told stands on every server that is at the end of its shard's log, and all accounts are what the reference says.
// No hold has outlived its end by much.
func (k *checker) clerksAreRight() {
	k.oneTextCounts()
	k.actors.oneCounts(k.w)
	for _, t := range k.shards {
		if !k.accountsAreModelled(t, CheckModel) {
			return
		}
		now, _ := t.state.Applied()
		for _, s := range k.w.of(t.id) {
			if s.lost || !s.up || s.machine == nil {
				continue
			}
			if applied, _ := s.machine.State().Applied(); applied != now {
				continue
			}
			k.sameHolds(t, s.machine.State(), s.name())
			k.cards.sameWallets(t, s.machine.State(), s.name())
			k.sameChart(t, s.machine.State(), s.name())
			k.factsAreRight(t, s)
			k.metadataIsRight(t, s)
			k.cutsAreRight(t, s)
			k.revocationsAreRight(t, s)
			if noted := s.machine.State().Marks().Backup.Cut; noted != t.ref.backup {
				k.w.fail(CheckModel, "%s says that the last backup stands at cut %d, it was noted at %d", s.name(), noted, t.ref.backup)
			}
			for _, erasure := range k.w.load.clerks.erased {
				id := ledger.TransferID(erasure.change[1:])
				if o, ok := s.machine.State().Lookup(id); k.w.ancestor(t.id, erasure.version) == erasure.shard && (!ok || o.Operation().Text() != "") {
					k.w.fail(CheckDurable, "%s still has the text of %s: %q", s.name(), id, o.Operation().Text())
				}
			}
		}
		right := 0 // clocks
		for _, s := range k.w.of(t.id) {
			if s.up && s.machine != nil && s.clockNs == 0 && !s.bootedInJump && k.w.now-s.serving > second { // its leader has heard it
				right++
			}
		}
		due := t.state.DueHolds((k.w.wallUs()-lossNoticeUs)*1000, 1)
		if len(due) > 0 && !k.w.plan.skew && right > len(k.w.of(t.id))/2 {
			k.w.fail(CheckProgress, "a hold of %s has not ended %d s after its time: %s", t.id, lossNoticeUs/second, due[0].ID())
		}
	}
}

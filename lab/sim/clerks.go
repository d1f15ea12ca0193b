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

// The clerks' workload imitates an application with named accounts. Clients open and change
// accounts, pay with fees, exchange currencies, place and capture holds, revoke tokens and erase
// text. It runs in half of the seeds, and whenever an option needs it. Its accounts have their own
// currencies, so they do not disturb the checks on the founding accounts.
//
// A named account has a name such as "owner-1:2", in which the owner precedes the colon. An owner's
// accounts are all in one series (range) of account numbers, and thus on one shard. Deposits come
// from the company account @world, and an exchange is a transfer with one part to and one part from
// shard.Exchange. Administrative requests, such as opening an account, are ledger.Changes, which a
// single shard decides (docs/internals/protocol/data-model.md).

// clerks holds the settings and the results of the clerks' workload.
type clerks struct {
	rng        random
	share      float64 // fraction of the clients' operations
	holdChance float64 // probability that a payment is drawn from deposits, holds and captures only
	upgrade    upgrade
	sweeps     []*sweep
	sweepRng   random
	accounts   []ledger.Named
	holds      []placedHold
	revoked    []*submission       // acknowledged revocations
	texts      []ledger.TransferID // operations that were sent with text
	erased     []*submission       // acknowledged erasures
	sentTexts  []sentText

	backupAtUs int64 // when the next backup is due
}

// placedHold is a hold that was reported as placed, with the position of its history row.
type placedHold struct {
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
	if slices.Contains(w.o.Faults, string(faultBriefJump)) { // this fault needs many holds
		c.holdChance = 0.7
		c.share = 0.6
		c.upgrade = drawUpgrade(w)
	} else if c.rng.chance(0.5) {
		c.holdChance = pick(c.rng, []float64{0, 0.7})
		c.share = c.rng.Float64() * 0.6
		c.upgrade = drawUpgrade(w)
	}
	if w.o.Books || w.o.Rot || w.o.Cards || w.o.Conditions || w.changesKeys() {
		c.share = max(c.share, 0.5)
	}
	return c
}

// beginClerkOperation starts one random operation of the clerks' workload.
func (l *workload) beginClerkOperation(c *clientProc) {
	k := &l.clerks
	// Each of the first five cases may begin an operation, and is true if it did.
	switch n := k.rng.IntN(100); {
	case l.raiseLevel(c):
	case l.drawRevocations(c):
	case l.drawErasure(c):
	case l.drawSweep(c):
	case l.drawCompanyPayment(c):
	case n >= 97:
		l.recordDecimals(c)
	case n >= 82:
		l.sendWithTwoTexts(c)
	case n < 12 || len(k.accounts) < 2: // open an account
		owner := k.rng.IntN(5)
		o := ledger.Opening{Name: fmt.Sprintf("owner-%d:%d", owner, k.rng.IntN(3)), Currency: clerkCurrencies[owner%2], CreditLine: ledger.Units(uint64(owner % 3 * 10))}
		if owner == 4 {
			o.Name = strings.TrimPrefix(o.Name, "owner-") // a leading digit needs ledger.LevelFacts
		}
		home := c.home(shard.InSeries(shard.SeriesOf(shard.OwnerOf(o.Name)), 1))
		o.Metadata, _ = l.drawMetadata()
		l.change(c, home, o.Change())
	case n < 18: // change an account's settings
		a := pick(k.rng, k.accounts)
		now, _ := l.w.check.truth(l.w.home(a.Number)).state.Account(a.Number)
		metadata, sets := l.drawMetadata()
		l.change(c, c.home(a.Number), ledger.Settings{
			SetsMetadata: sets, Metadata: metadata,
			Account: a.Number, Version: now.Version, CreditLine: ledger.Units(uint64(k.rng.IntN(3) * 10)),
			State: pick(k.rng, []ledger.AccountState{ledger.AccountOpen, ledger.AccountOpen, ledger.AccountOpen, ledger.AccountNoDebits, ledger.AccountNoCredits}),
		}.Change())
	case n < 20: // revoke a token, record a backup and erase a text
		n := k.rng.IntN(100)
		for _, cluster := range c.view().Clusters {
			l.change(c, cluster.Shard, revocation(n))
		}
		l.change(c, l.w.table.First(), ledger.Backup{Cut: uint32(1 + n), TimeNs: 1}.Change())
		if len(k.texts) > 0 {
			l.eraseText(c)
		}
	case n < 28 && len(k.holds) > 0:
		// KindExpire tests that a client cannot expire a hold early.
		l.endHold(c, pick(k.rng, k.holds), pick(k.rng, []ledger.Kind{ledger.KindRelease, ledger.KindRelease, ledger.KindExpire}))
	case n < 36 && len(k.holds) > 0: // extend a hold; UserData is the new expiry in seconds
		h := k.recentHold()
		l.changeHold(c, ledger.Transfer{ID: h.ID, Debit: h.Debit, Kind: ledger.KindExtend, UserData: uint64(l.w.wallUs()/second + k.rng.between(1, 20))})
	default:
		op := l.lenders.withConditions(l.withTerms(l.drawParts()))
		l.submit(c, l.content(op...))
		// Sometimes release a hold during its capture. The release must wait for the capture.
		if first := ledger.TransferOf(&op[0]); first.Kind == ledger.KindCapture && k.rng.chance(0.3) {
			for _, h := range k.holds {
				if h.row+1 == first.UserData && h.Debit == first.Debit { // the capture names h
					l.endHold(c, h, ledger.KindRelease)
				}
			}
		}
	}
}

// endHold sends a request to release or expire a hold.
func (l *workload) endHold(c *clientProc, h placedHold, kind ledger.Kind) {
	l.changeHold(c, ledger.Transfer{ID: h.ID, Debit: h.Debit, Kind: kind})
}

// changeHold sends a record that ends or extends a hold.
func (l *workload) changeHold(c *clientProc, t ledger.Transfer) {
	home := c.home(t.Debit)
	r := t.Record()
	op := c.call(session.Call{Shard: home, Build: func(hd wire.Header) wire.Message {
		return &wire.TransferRequest{Header: hd, Again: true, Records: []ledger.Record{r}}
	}})
	l.track(c, op, &submission{kind: askChange, shard: home})
}

// drawParts draws an operation on the clerks' accounts: a deposit, an exchange, a payment, a hold
// or a capture.
func (l *workload) drawParts() ledger.Operation {
	k := &l.clerks
	id, a, b := l.newID(), pick(k.rng, k.accounts), pick(k.rng, k.accounts)
	part := func(from, to shard.Account, currency shard.Currency, most int64) ledger.Transfer {
		return ledger.Transfer{ID: id, Debit: from, Credit: to, Currency: currency, Amount: ledger.Units(uint64(k.rng.between(1, most)))}
	}
	pay := part(a.Number, b.Number, a.Currency, 20)
	var op ledger.Operation
	n := k.rng.IntN(10)
	if k.rng.chance(k.holdChance) {
		n = pick(k.rng, []int{0, 6, 6, 7, 7}) // deposit, hold, capture
	}
	switch {
	case n < 3: // a deposit
		op = ledger.Operation{part(shard.World, a.Number, a.Currency, 50).Record()}
	case n == 3 && a.Currency != b.Currency: // an exchange
		op = ledger.Operation{part(a.Number, shard.Exchange, a.Currency, 20).Record(), part(shard.Exchange, b.Number, b.Currency, 20).Record()}
	case n < 6: // a payment with a fee
		op = ledger.Operation{pay.Record(), part(b.Number, shard.Fees, b.Currency, 3).Record()}
	case n == 6: // a hold; UserData is its expiry in Unix seconds
		pay.Kind, pay.UserData = ledger.KindHold, uint64(l.w.wallUs()/second+k.rng.between(1, 20))
		op = ledger.Operation{pay.Record()}
	case n < 9 && len(k.holds) > 0: // a capture; UserData is the hold's row plus 1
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
		op = overflowingPayment(part(a.Number, b.Number, a.Currency, 9))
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

// overflowingPayment imitates an attempt to create money. It adds three parts that total 2^128 to
// pay, so that an unchecked 128-bit sum would charge the payer only the amount of pay.
func overflowingPayment(pay ledger.Transfer) ledger.Operation {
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

// change sends a ledger.Change, such as the opening of an account, to a shard.
func (l *workload) change(c *clientProc, s shard.ID, change ledger.Change) {
	op := c.call(session.Call{Shard: s, Build: func(h wire.Header) wire.Message {
		return &wire.ChangeRequest{Header: h, Changes: []ledger.Change{change}}
	}})
	l.track(c, op, &submission{kind: askChange, shard: s, change: change, version: c.view().Version()})
}

// noteChange records an acknowledged revocation, erasure or opening of an account.
func (k *clerks) noteChange(s *submission, r *wire.Result) {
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

// noteOutcome records a hold that was placed, and a text that was confirmed as stored.
func (k *clerks) noteOutcome(c *content, r *session.Result) {
	// Only timed transfers are certain to have the same text on all shards. Text is stored in
	// additional records, so an operation of one record has none.
	if r.Decision == txn.DecidedCommitted && r.CommitNs != 0 && r.Text == txn.TextSame && len(r.Operation) > 1 {
		k.sentTexts = append(k.sentTexts, sentText{c, r.Operation.Text()})
	}
	if c.Kind == ledger.KindHold && r.Decision == txn.DecidedCommitted {
		k.holds = append(k.holds, placedHold{c.Transfer, r.Row})
	}
}

// timeIsNotAheadOfMajority checks that a minority of fast clocks cannot advance a shard's time: an
// entry's time must not be later than what a majority of the shard's clocks can have shown.
func (k *checker) timeIsNotAheadOfMajority(t *shardTruth, e *ledger.Entry) {
	if most := k.majorityTime(t, func(s *server) int64 { return s.maxAheadNs }); e.TimeNs > most {
		k.w.fail(CheckModel, "an entry of %s has the time %d s, but no majority of its clocks has been past %d s", t.id, e.TimeNs/1e9, most/1e9)
	}
}

// clerksAreRight runs the final checks of the clerks' workload. All accounts match the model,
// acknowledged changes are present on every server that has applied the whole log, and expired
// holds have ended.
func (k *checker) clerksAreRight() {
	k.shardsAgreeOnText()
	k.actors.shardsAgree(k.w)
	for _, t := range k.shards {
		if !k.accountsAreModelled(t, CheckModel) {
			return
		}
		now, _ := t.state.Applied()
		for _, s := range k.w.serversOf(t.id) {
			if s.lost || !s.up || s.machine == nil {
				continue
			}
			if applied, _ := s.machine.State().Applied(); applied != now {
				continue
			}
			k.sameHolds(t, s.machine.State(), s.name())
			k.cards.sameWallets(t, s.machine.State(), s.name())
			k.sameChart(t, s.machine.State(), s.name())
			k.recordedSettingsAreRight(t, s)
			k.metadataIsRight(t, s)
			k.cutsAreRight(t, s)
			k.revocationsAreRight(t, s)
			if noted := s.machine.State().Marks().Backup.Cut; noted != t.ref.backup {
				k.w.fail(CheckModel, "%s has the last backup at cut %d, but the model has it at cut %d", s.name(), noted, t.ref.backup)
			}
			for _, erasure := range k.w.load.clerks.erased {
				id := ledger.TransferID(erasure.change[1:])
				// An erasure applies to the shard that acknowledged it, and to the shards that were
				// split from that shard later.
				if o, ok := s.machine.State().Lookup(id); k.w.ancestor(t.id, erasure.version) == erasure.shard && (!ok || o.Operation().Text() != "") {
					k.w.fail(CheckDurable, "%s lacks %s, or still has its erased text: %q", s.name(), id, o.Operation().Text())
				}
			}
		}
		// Holds must expire on time only if a majority of the servers have correct clocks, and have
		// been serving long enough for the leader to learn their time.
		right := 0
		for _, s := range k.w.serversOf(t.id) {
			if s.up && s.machine != nil && s.lastingJumpNs == 0 && !s.bootedInJump && k.w.now-s.servingSinceUs > second {
				right++
			}
		}
		// Look for a hold that is overdue by lossNoticeUs, which serves as a grace period here.
		due := t.state.DueHolds((k.w.wallUs()-lossNoticeUs)*1000, 1)
		if len(due) > 0 && !k.w.plan.skew && right > len(k.w.serversOf(t.id))/2 {
			k.w.fail(CheckProgress, "a hold of %s is still active %d s after its expiry: %s", t.id, lossNoticeUs/second, due[0].ID())
		}
	}
}

package clienthook

import (
	"context"
	"errors"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// ShardAnswer is what one shard said about a transfer.
type ShardAnswer struct {
	Shard    shard.ID
	State    ledger.TransferState
	Conflict bool // the id is taken there by other content
	Reason   ledger.Reason

	blocks []txn.Block // certificates that came with it
}

// SendLatePrepare sends one PREPARE to the last participant of a transfer between two shards, as a copy that the network
// delivers late, and returns the answer. It finishes nothing (docs/internals/protocol.md, section 11, point 7).
func SendLatePrepare(ctx context.Context, config *shard.Topology, r ledger.Record) (ShardAnswer, error) {
	t, parts, err := crossParts(ctx, config, &r)
	if err != nil {
		return ShardAnswer{}, err
	}
	return prepareAt(ctx, t, parts[1], r)
}

// crossParts returns the bank as it is now, and the participants of a transfer between clusters.
func crossParts(ctx context.Context, config *shard.Topology, r *ledger.Record) (bank, []shard.ID, error) {
	t, err := present(ctx, config)
	if err != nil {
		return t, nil, err
	}
	route, _ := ledger.Route(t.Map(), ledger.Operation{*r})
	if !route.Cross() {
		return t, nil, errors.New("the accounts are not on two clusters")
	}
	return t, route.Shards(), nil
}

func prepareAt(ctx context.Context, t bank, s shard.ID, r ledger.Record) (ShardAnswer, error) {
	return answerOf(ctx, t, s, func(h wire.Header) wire.Message {
		return &wire.PrepareRequest{Header: h, Records: []ledger.Record{r}, Digests: []ledger.Digest{ledger.DigestOf(r)}}
	})
}

func answerOf(ctx context.Context, t bank, s shard.ID, build func(wire.Header) wire.Message) (ShardAnswer, error) {
	reply, err := askLeader(ctx, t, s, build)
	out := ShardAnswer{Shard: s}
	if err != nil {
		return out, err
	}
	if len(reply.Voted) > 0 {
		out.State = ledger.Prepared
	}
	if len(reply.Results) > 0 {
		res := &reply.Results[0]
		out.State, out.Reason = res.State, res.Reason
		out.Conflict = res.Code == ledger.ResultConflict
	}
	out.blocks = reply.Blocks
	return out, nil
}

// LieReport is what a lying client achieved.
type LieReport struct {
	// Prepared are the votes on two contents under one id: one for each participant.
	Prepared []ShardAnswer
	// After is what every participant knows after the forged FINISH and the uncertified cancel. A
	// bank that keeps its promises knows what it knew before.
	After []ShardAnswer
	// Bank is the bank in whose name the certificates were forged, as the real ones name it.
	Bank txn.BankID
}

// Lie plays a client that breaks the protocol (docs/internals/protocol.md, section 11, point 9): it sends two contents under one id, a
// FINISH with forged certificates, both ways, and a cancel without certificate. Nothing of it may move or release money;
// recovery, or a client's Resolve, then aborts both contents.
func Lie(ctx context.Context, config *shard.Topology, r ledger.Record) (LieReport, error) {
	var report LieReport
	t, parts, err := crossParts(ctx, config, &r)
	if err != nil {
		return report, err
	}
	other := ledger.TransferOf(&r)
	other.UserData++ // another content under the same id, just as affordable
	contents := [2]ledger.Record{r, other.Record()}
	for i, s := range parts {
		a, err := prepareAt(ctx, t, s, contents[i])
		if err != nil {
			return report, err
		}
		report.Prepared = append(report.Prepared, a)
	}
	// What a liar has seen it can copy: bank and key. Only the MAC it cannot make.
	var seen txn.Block
	for _, a := range report.Prepared {
		if len(a.blocks) > 0 {
			seen = a.blocks[0]
		}
	}
	report.Bank = seen.Bank
	ids := []ledger.TransferID{r.ID()}
	for _, s := range parts {
		for _, fact := range []ledger.Fact{ledger.FactYes, ledger.FactCommitted, ledger.FactAborted} {
			_, err := answerOf(ctx, t, s, func(h wire.Header) wire.Message {
				return &wire.FinishRequest{Header: h, Blocks: forged(seen, parts, contents[:], fact)}
			})
			if err != nil {
				return report, err
			}
		}
		if _, err := answerOf(ctx, t, s, func(h wire.Header) wire.Message { return &wire.CancelRequest{Header: h, IDs: ids} }); err != nil {
			return report, err
		}
	}
	for _, s := range parts {
		a, err := answerOf(ctx, t, s, func(h wire.Header) wire.Message { return &wire.StatusRequest{Header: h, IDs: ids} })
		if err != nil {
			return report, err
		}
		report.After = append(report.After, a)
	}
	return report, nil
}

// forged returns blocks that state a fact in the name of every participant, with bank and key of a block that
// was seen, and a MAC that nobody made.
func forged(seen txn.Block, parts []shard.ID, contents []ledger.Record, fact ledger.Fact) []txn.Block {
	var blocks []txn.Block
	for _, s := range parts {
		b := txn.Block{Bank: seen.Bank, Shard: s, KeyID: seen.KeyID, Stamp: seen.Stamp, MAC: seen.MAC}
		for i := range contents {
			b.Votes = append(b.Votes, txn.Vote{
				ID: contents[i].ID(), Digest: ledger.DigestOf(contents[i]), Fact: fact, Reason: ledger.ReasonCancelled,
			})
		}
		blocks = append(blocks, b)
	}
	return blocks
}

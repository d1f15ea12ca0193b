package clienthook

import (
	"context"
	"errors"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
	"raftbank/internal/core/wire"
)

// ShardAnswer is one shard's answer about a transfer.
type ShardAnswer struct {
	Shard    shard.ID
	State    ledger.TransferState
	Conflict bool // the shard has different content under the id
	Reason   ledger.Reason

	blocks []txn.Block // the certificates in the reply
}

// SendLatePrepare sends one PREPARE to the last participant of a transfer between two shards, as if
// the network had delayed it, and returns the answer. It does not finish the transfer
// (docs/internals/protocol/invariants.md, crash point 7).
func SendLatePrepare(ctx context.Context, config *shard.Topology, r ledger.Record) (ShardAnswer, error) {
	t, parts, err := crossParts(ctx, config, &r)
	if err != nil {
		return ShardAnswer{}, err
	}
	return prepareAt(ctx, t, parts[1], r)
}

// crossParts returns the bank as it is now, and the participants of a transfer between clusters.
func crossParts(ctx context.Context, config *shard.Topology, r *ledger.Record) (bank, []shard.ID, error) {
	t, err := currentBank(ctx, config)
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

// LieReport is the result of Lie.
type LieReport struct {
	// Prepared has each participant's vote. Each got a different content under the same id.
	Prepared []ShardAnswer
	// After is each participant's state after the forged FINISH messages and the uncertified
	// CANCEL. In a correct bank, these have changed nothing.
	After []ShardAnswer
	// Bank is the bank id in the forged certificates, copied from a real one.
	Bank txn.BankID
}

// Lie acts as a client that breaks the protocol (docs/internals/protocol/invariants.md, crash point
// 9). It prepares two contents under one id, sends FINISH with forged certificates for both commit
// and abort, and sends CANCEL without a certificate. None of this may move or release money.
// Recovery, or a client's Resolve, later aborts both contents.
func Lie(ctx context.Context, config *shard.Topology, r ledger.Record) (LieReport, error) {
	var report LieReport
	t, parts, err := crossParts(ctx, config, &r)
	if err != nil {
		return report, err
	}
	other := ledger.TransferOf(&r)
	other.UserData++ // a different content with the same id and amount
	contents := [2]ledger.Record{r, other.Record()}
	for i, s := range parts {
		a, err := prepareAt(ctx, t, s, contents[i])
		if err != nil {
			return report, err
		}
		report.Prepared = append(report.Prepared, a)
	}
	// A dishonest client can copy the bank id and the key id from a real certificate, but cannot
	// compute a MAC.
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

// forged returns certificate blocks that assert a fact in the name of every participant. They copy
// the bank id, key id and MAC of the real block seen, so the MAC does not match their content.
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

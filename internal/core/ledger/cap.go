package ledger

import (
	"raftbank/internal/core/accounts"
	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// An account's cap, or maximum balance (LevelCorrections), is one of its settings. The record of a
// RowOpen or RowSet stores the cap in the 16 bytes in which other records store their id.

// Cap is an account's maximum balance. The zero Cap means that there is none.
type Cap = accounts.Cap

// CapSize is the size in bytes of an encoded Cap.
const CapSize = accounts.CapSize

// DecodeCap reads what Cap.AppendTo wrote. Invalid bytes read as no cap.
func DecodeCap(b []byte) Cap { return accounts.ReadCap(codec.NewReader(b)) }

// Cap returns the cap in the first record of a RowOpen or a RowSet.
func (r *Record) Cap() Cap { return DecodeCap(r[:CapSize]) }

// capID encodes a cap as the id field of the record of a RowOpen or RowSet.
func capID(c Cap) TransferID { return TransferID(c.AppendTo(make([]byte, 0, CapSize))) }

// CapOf returns the cap of a customer's account.
func (s *State) CapOf(a shard.Account) Cap {
	if slot := s.accounts.Find(a, 0); slot != accounts.NoSlot {
		return s.accounts.Cap(slot)
	}
	return Cap{}
}

// withCap wraps an opening or a change of settings in a ChangeCap.
func (c Change) withCap(limit Cap) Change {
	return append(limit.AppendTo([]byte{byte(ChangeCap)}), c...)
}

// WithoutCap returns the change that a ChangeCap wraps. It returns any other change as it is.
func (c Change) WithoutCap() Change {
	if c.Kind() != ChangeCap || len(c) <= 1+CapSize {
		return c
	}
	return c[1+CapSize:]
}

// applyWithCap applies a ChangeCap. Only an opening or a change of settings may be wrapped. Other
// changes need other rights, and wrapping one would bypass the check of those rights.
func (s *State) applyWithCap(r *codec.Reader) Result {
	limit := accounts.ReadCap(r)
	switch kind := ChangeKind(r.Byte()); {
	case r.Err() != nil || s.marks.Level < LevelCorrections:
	case kind == ChangeOpen || kind == ChangeOpenWithMetadata:
		return s.openAccount(r, kind == ChangeOpenWithMetadata, limit)
	case kind == ChangeSet || kind == ChangeSetWithMetadata:
		return s.setAccount(r, kind == ChangeSetWithMetadata, &limit)
	}
	return Result{Code: ResultNoEffect, Reason: ReasonSettings}
}

// ignoresCaps reports whether decide skips the caps: the operation is forced, or it is a refund and
// left to decideRefundCaps.
func (o Operation) ignoresCaps() bool {
	_, refund := o.RefundOf()
	return refund || o[0].Forced()
}

// exceeds reports whether the effect is a net credit that would take the account above a cap.
func (e *effect) exceeds(limit Cap, sums *Sums) bool {
	net := e.withoutHold()
	return net.receives() && limit.ExceededBy(sums, net.amount)
}

// decideCaps is the last step of decide. Its refusal includes no amounts, because the payer must
// not learn the payee's balance.
func (s *State) decideCaps(postings []posting) refusal {
	for i := range postings {
		p := &postings[i]
		if p.capped && p.exceeds(s.accounts.Cap(p.slot), &s.accounts.At(p.slot).Sums) {
			return refusal{reason: ReasonMaxBalance, account: p.account}
		}
	}
	return refusal{}
}

// capMustWait reports whether a refusal for exceeding a cap must be deferred. The account's
// prepared transfers may already be decided, and an aborted credit or a committed debit could let
// the operation fit (docs/internals/protocol/controls.md, "Maximum balances").
func (s *State) capMustWait(no *refusal, settled shard.Account) bool {
	return no.reason == ReasonMaxBalance && settled != no.account && s.busy(no.account)
}

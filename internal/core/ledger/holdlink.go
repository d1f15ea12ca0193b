package ledger

// This file defines the records of a forced capture (docs/internals/formats/operations.md, "Forced captures").
// Its parts are forced transfers, and the first one debits the hold's payer. A link record follows
// them and names the hold by its id, so the content never depends on a lookup of the hold.

// HoldLink is what a forced capture says about its hold.
type HoldLink struct {
	Hold TransferID
	// ReleaseRest ends the hold, or cancels its id if it has not arrived.
	ReleaseRest bool
}

// MaxForcedCaptureParts is the most parts of a forced capture. Together with its link, it has at
// most MaxParts records.
const MaxForcedCaptureParts = MaxParts - 1

// record returns the link of a forced capture with the given first part.
func (l HoldLink) record(first *Record) Record {
	return Transfer{
		ID: l.Hold, Debit: first.Debit(), Credit: first.Credit(), Currency: first.currency(),
		UserData: uint64(flag(l.ReleaseRest)), Kind: KindHoldLink,
	}.Record()
}

func (r *Record) holdLink() HoldLink { return HoldLink{Hold: r.ID(), ReleaseRest: r.data() != 0} }

// isLink reports whether the record links its operation to a payment or a hold. It moves no money.
func (r *Record) isLink() bool { return r.IsRefundLink() || r.kind() == KindHoldLink }

// WithHoldLink turns a forced transfer without text into a forced capture.
func (o Operation) WithHoldLink(l HoldLink) Operation { return Link(append(o, l.record(&o[0]))...) }

// HoldLink returns the link of a forced capture. ok is false for any other operation.
func (o Operation) HoldLink() (l HoldLink, ok bool) {
	o = o.WithoutText()
	if len(o) < 2 || o[len(o)-1].kind() != KindHoldLink {
		return l, false
	}
	return o[len(o)-1].holdLink(), true
}

// checkLink checks the link that follows the parts and a number of conditions. more says that text
// follows the link.
func checkLink(parts Operation, conditions int, link *Record, more bool) Reason {
	if link.kind() != KindHoldLink {
		return checkRefund(parts, conditions, link, more)
	}
	want := link.holdLink().record(&parts[0])
	if more {
		want[62] |= byte(FlagLinked)
	}
	switch {
	case link.ID().IsZero() || link.ID() == parts.ID():
		return ReasonBadID
	case *link != want || !parts[0].Forced() || parts[0].all():
		return ReasonBadFlags
	case len(parts) > MaxForcedCaptureParts || parts[0].kind() != KindTransfer:
		return ReasonBadParts
	case parts[0].Debit().OfBank():
		return ReasonNoHold
	}
	return ReasonNone
}

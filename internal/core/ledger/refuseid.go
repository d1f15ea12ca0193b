package ledger

// A request that names a missing account or hold cannot be turned into records, so no shard can
// refuse it. The client instead blocks the id as a cancellation does, with a wildcard tombstone on
// every shard. The tombstone records the reason, so that a retry gets the same answer even after
// the account has been opened or the hold placed.

// Missing reports whether the reason is that an account, a hold or a payment does not exist.
func (r Reason) Missing() bool {
	return r == ReasonNoAccount || r == ReasonNoHold || r == ReasonNoPayment
}

// RefuseID returns the change that cancels an id and records a reason for which Missing is true.
func RefuseID(id TransferID, reason Reason) Change {
	return append(append([]byte{byte(ChangeRefuse)}, id[:]...), byte(reason))
}

// Refused returns the arguments of RefuseID. ok is false for any other change, or a malformed one.
func (c Change) Refused() (id TransferID, reason Reason, ok bool) {
	if c.Kind() != ChangeRefuse || len(c) != 2+len(id) {
		return id, ReasonNone, false
	}
	id, reason = TransferID(c[1:]), Reason(c[len(c)-1])
	return id, reason, reason.Missing() && !id.IsZero()
}

func (s *State) refuseID(c Change) Result {
	id, reason, ok := c.Refused()
	if !ok {
		return Result{Code: ResultNoEffect}
	}
	return s.applyCancel(id, reason)
}

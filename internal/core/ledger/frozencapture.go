package ledger

// frozenCapture refuses a capture that pays a frozen account's money to another payee than the hold
// names: the account allowed only that one before it was frozen. decide must have accepted op.
//
// The rule is not part of decide, because a replay passes older rows through that function, and
// releases below LevelCorrections accepted such captures.
func (s *State) frozenCapture(op Operation, postings []posting) refusal {
	for i := range postings {
		p := &postings[i]
		if p.captured.IsZero() || s.accounts.At(p.slot).State&AccountNoDebits == 0 || s.marks.Level < LevelCorrections {
			continue
		}
		payee := s.holds.capturedBy(&p.effect).Payee
		for j := range op.Parts() {
			if op[j].kind() == KindCapture && op[j].Credit() != payee {
				return refusal{reason: ReasonNoDebits, account: p.account}
			}
		}
	}
	return refusal{}
}

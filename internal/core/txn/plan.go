package txn

import (
	"encoding/binary"

	"raftbank/internal/core/ledger"
)

// PlanFact is what a certificate states about the plan of a split. Its value also separates the MAC
// from any other use of the key.
type PlanFact string

// Facts about a plan. Both are permanent.
const (
	PlanOpened    PlanFact = "raftbank plan opened"    // the first shard has assigned the plan's number
	PlanCancelled PlanFact = "raftbank plan cancelled" // the parent shard will never carry it out
)

// SignPlan returns the certificate of a fact about a plan: the key's id in 4 bytes, and the MAC.
func (r *KeyRing) SignPlan(fact PlanFact, p ledger.Plan) []byte {
	key := &r.Keys[0]
	mac := r.macOf(key, string(fact), p.AppendTo(nil))
	return append(binary.LittleEndian.AppendUint32(nil, uint32(key.ID)), mac[:]...)
}

// VerifyPlan checks that a server of this bank certified a fact about exactly this plan.
// Errors: ErrUnknownKey, ErrForged.
func (r *KeyRing) VerifyPlan(fact PlanFact, p ledger.Plan, certificate []byte) error {
	if len(certificate) < 4 {
		return ErrForged
	}
	return r.verifyMAC(KeyID(binary.LittleEndian.Uint32(certificate)), certificate[4:], string(fact), p.AppendTo(nil))
}

package bank

import (
	"context"
	"crypto/sha256"
	"fmt"
	"slices"

	"raftbank/client"
)

// A claim spells a hash of the batch's name in claimDigits digits, with one marker for each. Two names
// have the same digits with a probability of one in two million.
const (
	claimDigits = 3
	claimBase   = 128
)

// ClaimRetry reports whether a batch may offer a refused bank-wide id for a retry under a new id.
// Several batches can contain that id, and at most one of them gets true. It gets true again later.
//
// A marker has no content, and does not say who wrote it first. So a batch writes its own markers, and
// then looks for any others. If two batches do that at the same moment, at least one of them sees the
// other, and both may get false.
func (f Files) ClaimRetry(ctx context.Context, b FileBatch, refused client.ID) (bool, error) {
	if err := f.who.needBankWide(rightTransfer); err != nil {
		return false, err
	}
	name := sha256.Sum256([]byte(b.Name))
	var own, others []client.ID
	for position := range claimDigits {
		for digit := range claimBase {
			sum := sha256.Sum256(fmt.Appendf(nil, "raftbank file-transfer retry\x00%s %d %d", refused, position, digit))
			if digit == int(name[position])%claimBase {
				own = append(own, client.ID(sum[:16]))
			} else {
				others = append(others, client.ID(sum[:16]))
			}
		}
	}
	alone := func() (bool, error) {
		known, err := f.transfers().Probe(ctx, others...)
		return err == nil && !slices.ContainsFunc(known, IsUsed), err
	}
	if ok, err := alone(); !ok { // writing now would take the claim from the batch that has it
		return false, err
	}
	for _, marker := range own {
		if _, err := f.transfers().Cancel(ctx, marker); err != nil {
			return false, err
		}
	}
	return alone()
}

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

// Claim says which batch has offered a refused bank-wide id for a retry without a retry id. Release
// 0.7.0 recorded that with markers. None are written any more.
type Claim uint8

// The claims to a refused id, as one batch sees them.
const (
	Unclaimed Claim = iota
	OwnClaim
	OtherClaim // also if both have claimed it
)

// RetryClaim reads the claim to a refused id. retried is the id under which the batch's rejected file
// would pay the line without a retry id. Its use counts as a claim, because 0.6.0 wrote no markers.
func (f Files) RetryClaim(ctx context.Context, b FileBatch, refused, retried client.ID) (Claim, error) {
	name := sha256.Sum256([]byte(b.Name))
	own := []client.ID{retried}
	var others []client.ID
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
	known, err := f.transfers().Probe(ctx, slices.Concat(own, others)...)
	switch {
	case err != nil:
		return Unclaimed, err
	case slices.ContainsFunc(known[len(own):], IsUsed):
		return OtherClaim, nil
	case slices.ContainsFunc(known, IsUsed):
		return OwnClaim, nil
	}
	return Unclaimed, nil
}

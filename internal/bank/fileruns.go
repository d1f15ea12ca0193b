package bank

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"raftbank/client"
)

// placesAtOnce is how many places of a BatchList one request looks up.
const placesAtOnce = 64

// BatchList is the order in which batches have begun to pay one file. It consists of markers, as
// FileMarkers does: a batch takes the first free place by cancelling that place's id, and a second id
// that also depends on its name. Two batches that begin at the same moment can take the same place.
//
// Later releases must derive the same ids. Errors: those of Transfers.
type BatchList struct {
	transfers Transfers
	subject   string
}

// BatchesOfName returns the list of the batches that have run a file with a name.
func (f Files) BatchesOfName(file string) BatchList {
	return BatchList{f.transfers(), "name " + file}
}

// BatchesOfPayments returns the list of the batches that have run a file with some payments.
func (f Files) BatchesOfPayments(d PaymentsDigest) BatchList {
	return BatchList{f.transfers(), fmt.Sprintf("payments %016x", [4]uint64(d))}
}

// BatchPlace is what a BatchList says about one batch.
type BatchPlace struct {
	Listed bool
	// Other is when the newest batch began, if that is another one. Otherwise it is zero.
	Other time.Time

	free int
}

// Find returns a batch's place. It changes nothing.
func (l BatchList) Find(ctx context.Context, b FileBatch) (p BatchPlace, err error) {
	for {
		var ids []client.ID
		for i := range placesAtOnce {
			ids = append(ids, l.id(p.free+i, ""), l.id(p.free+i, b.Name))
		}
		known, err := l.transfers.Probe(ctx, ids...)
		if err != nil {
			return p, err
		}
		for ; len(known) > 0; known = known[2:] {
			switch {
			case !IsUsed(known[0]):
				return p, nil
			case IsUsed(known[1]):
				p.Listed = true
				p.Other = time.Time{}
			default:
				p.Other = known[0].Result.Already
			}
			p.free++
		}
	}
}

// Add puts a batch at the end of the list, unless it is listed.
func (l BatchList) Add(ctx context.Context, b FileBatch) error {
	if err := l.transfers.who.needBankWide(rightTransfer); err != nil {
		return err
	}
	p, err := l.Find(ctx, b)
	if err != nil || p.Listed {
		return err
	}
	if _, err := l.transfers.Cancel(ctx, l.id(p.free, "")); err != nil {
		return err
	}
	_, err = l.transfers.Cancel(ctx, l.id(p.free, b.Name))
	return err
}

func (l BatchList) id(place int, batch string) client.ID {
	sum := sha256.Sum256(fmt.Appendf(nil, "raftbank file-transfer batches\x00%s\x00%d\x00%s", l.subject, place, batch))
	return client.ID(sum[:16])
}

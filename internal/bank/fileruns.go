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
// that also depends on its name. A third says that the batch has FileIDs. Two batches that begin at
// the same moment can take the same place.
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
	// Batches is the length of the list.
	Batches int
}

// withFileIDs takes the place of a batch's name in the marker for FileIDs.
const withFileIDs = "\x00file ids"

// Find returns the place of a batch with an id column c. Two batches with FileIDs cannot pay each
// other's lines, so neither is the Other of the other. It changes nothing.
func (l BatchList) Find(ctx context.Context, b FileBatch, c IDColumn) (p BatchPlace, err error) {
	for {
		var ids []client.ID
		for i := range placesAtOnce {
			place := p.Batches + i
			ids = append(ids, l.id(place, ""), l.id(place, b.Name), l.id(place, withFileIDs))
		}
		known, err := l.transfers.Probe(ctx, ids...)
		if err != nil {
			return p, err
		}
		for ; len(known) > 0; known = known[3:] {
			switch {
			case !IsUsed(known[0]):
				return p, nil
			case IsUsed(known[1]):
				p.Listed = true
				p.Other = time.Time{}
			case c != FileIDs || !IsUsed(known[2]):
				p.Other = known[0].Result.Already
			}
			p.Batches++
		}
	}
}

// Add puts a batch at the end of the list, unless it is listed.
func (l BatchList) Add(ctx context.Context, b FileBatch, c IDColumn) error {
	if err := l.transfers.who.needBankWide(rightTransfer); err != nil {
		return err
	}
	p, err := l.Find(ctx, b, c)
	if err != nil || p.Listed {
		return err
	}
	markers := []string{"", b.Name}
	if c == FileIDs {
		markers = append(markers, withFileIDs)
	}
	for _, marker := range markers {
		if _, err := l.transfers.Cancel(ctx, l.id(p.Batches, marker)); err != nil {
			return err
		}
	}
	return nil
}

func (l BatchList) id(place int, batch string) client.ID {
	sum := sha256.Sum256(fmt.Appendf(nil, "raftbank file-transfer batches\x00%s\x00%d\x00%s", l.subject, place, batch))
	return client.ID(sum[:16])
}

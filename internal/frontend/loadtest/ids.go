package loadtest

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"strconv"
	"sync/atomic"

	"raftbank/client"
)

// IDs is the form of a load's transfer ids.
type IDs string

// Forms of ids.
const (
	OrderedIDs IDs = "ordered" // ULIDs, which ascend
	UUIDs      IDs = "uuid"    // random, version 4
	TextIDs    IDs = "text"    // such as order-k3x9f2a1-4711:1, which the client hashes
)

// idSource makes the ids of one run. They do not depend on the seed, so that a second run on the
// same bank sends new transfers and not duplicates. It is safe for concurrent use.
type idSource struct {
	form   IDs
	prefix string
	orders atomic.Uint64
}

func newIDSource(form IDs) *idSource {
	return &idSource{form: form, prefix: "order-" + strconv.FormatUint(rand.Uint64()>>23, 36) + "-"}
}

// text returns a new id as an application would send it.
func (s *idSource) text() string {
	switch s.form {
	case OrderedIDs:
		return client.NewID().String()
	case UUIDs:
		id := newUUID()
		return fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	case TextIDs:
		var room [client.MaxTextID]byte
		return string(append(strconv.AppendUint(append(room[:0], s.prefix...), s.orders.Add(1), 10), ":1"...))
	}
	panic("unreachable: form of ids")
}

// id returns a new id. An ordered id is zero, because the target assigns it.
func (s *idSource) id() client.ID {
	switch s.form {
	case OrderedIDs:
		return client.ID{}
	case UUIDs:
		return newUUID()
	case TextIDs:
		id, _ := client.TransferID(s.text()) // the text is valid
		return id
	}
	panic("unreachable: form of ids")
}

func newUUID() (id client.ID) {
	binary.BigEndian.PutUint64(id[:8], rand.Uint64()&^0xf000|0x4000)
	binary.BigEndian.PutUint64(id[8:], rand.Uint64()>>2|1<<63)
	return id
}

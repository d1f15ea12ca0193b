package repair

import (
	"encoding/json"
	"errors"
	"slices"

	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/serverapi"
	"raftbank/internal/storage/store"
)

// maxRequestBytes is large enough for store.MaxCopyRows rows in base64.
const maxRequestBytes = 3 << 19

// IsRequest reports whether a client's message is for Exchange.Serve.
func IsRequest(m wire.Message) bool {
	request, ok := m.(*wire.AdminRequest)
	return ok && request.Kind == wire.AdminRepair
}

// Serve answers one step of a repair from a backup. The transport has checked the client's right.
func (x *Exchange) Serve(conn uint64, m wire.Message) {
	request := m.(*wire.AdminRequest)
	reply := &wire.Reply{Request: request.Request, Status: wire.StatusOK}
	var q serverapi.RepairRequest
	switch {
	case len(request.Body) > maxRequestBytes || json.Unmarshal(request.Body, &q) != nil:
		reply.Status, reply.Text = wire.StatusBadRequest, "the repair request is invalid or too large"
	case x.history == nil:
		reply.Body = []byte("{}")
	default:
		reply.Body, _ = json.Marshal(x.serve(q)) // it has only numbers and strings
	}
	x.out.Sends = append(x.out.Sends, raftgroup.Send{Conn: conn, Message: reply})
}

func (x *Exchange) serve(q serverapi.RepairRequest) serverapi.RepairReply {
	reply := serverapi.RepairReply{Rows: x.history.Rows()}
	var err error
	switch {
	case q.Scan != nil:
		reply.Erased, reply.Scanned, err = x.history.Erasures(store.RowRange{First: q.Scan.First, End: q.Scan.Last + 1})
	case q.Write != nil:
		reply.Repaired, err = x.writeBackup(q.Write)
	}
	if errors.Is(err, store.ErrNotRepaired) {
		reply.Refusal = err.Error()
	} else {
		x.out.Fail(err)
	}
	reply.Needed = x.needed(q.Before)
	return reply
}

func (x *Exchange) writeBackup(b *serverapi.BackupRows) (blocks int, err error) {
	c := store.Copy{First: b.First, Rows: b.Rows, Applied: b.Applied}
	if err := x.history.CheckOrigin(c, b.Previous, b.Next); err != nil {
		return 0, err
	}
	blocks, err = x.history.Repair(c)
	x.noteRepaired(c.First, blocks, "backup")
	return blocks, err
}

// needed returns the next range to take from a backup: the newest damaged range before a position
// that the peers have failed to supply in time. The range need not count as lost, because a silent
// peer that has a copy may never return.
func (x *Exchange) needed(before uint64) *serverapi.RowRange {
	x.followDamage()
	for _, f := range slices.Backward(x.fetches) {
		if f.rows.End <= before && (x.lost(f) || f.requests >= overdueRequests) {
			return &serverapi.RowRange{First: f.rows.First, Last: f.rows.End - 1}
		}
	}
	return nil
}

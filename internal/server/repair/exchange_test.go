package repair

import (
	"encoding/binary"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/server/raftgroup"
	"raftbank/internal/storage/store"
)

// countingHistory has no intact block, and refuses every copy.
type countingHistory struct {
	History
	damage []store.RowRange
	calls  int
}

func (h *countingHistory) Damage() []store.RowRange { return h.damage }

func (h *countingHistory) Copy(store.RowRange) (store.Copy, error) {
	h.calls++
	return store.Copy{}, nil
}

func (h *countingHistory) Repair(store.Copy) (int, error) {
	h.calls++
	return 0, store.ErrNotRepaired
}

func block(n uint64) store.RowRange {
	return store.RowRange{First: n * store.BlockRows, End: (n + 1) * store.BlockRows}
}

func newExchange(damage ...store.RowRange) (*Exchange, *countingHistory) {
	h := &countingHistory{damage: damage}
	x := New(Options{Shard: 1, Peers: []shard.ServerID{2, 3}}, &raftgroup.Output{})
	x.Attach(h, []uint64{7})
	x.Tick()
	return x, h
}

func answerWith(rows []byte) *message {
	return &message{kind: kindAnswer, shard: 1, founders: []uint64{7}, wanted: block(1), copy: store.Copy{Rows: rows, Applied: 1 << 20}}
}

func TestRowsTravelOnlyWithinOneLog(t *testing.T) {
	for _, kind := range []byte{kindRequest, kindAnswer} {
		for _, c := range []struct {
			from    shard.ServerID
			shard   shard.ID
			founder uint64
			flip    byte
			want    int // calls that reach the history
		}{
			{from: 2, shard: 1, founder: 7, want: 1},
			{from: 4, shard: 1, founder: 7},          // not a peer
			{from: 2, shard: 2, founder: 7},          // another shard
			{from: 2, shard: 1, founder: 8},          // another log
			{from: 2, shard: 1, founder: 7, flip: 1}, // a damaged message
		} {
			x, h := newExchange(block(1))
			m := message{kind: kind, shard: c.shard, founders: []uint64{c.founder}, wanted: block(1), copy: store.Copy{Rows: []byte{1}}}
			reply := m.encode()
			reply.Body[len(reply.Body)-5] ^= c.flip
			x.Step(c.from, reply)
			require.Equal(t, c.want, h.calls, "kind %d, %+v", kind, c)
		}
	}
}

func TestRowsAreLostOnlyWhileEveryPeerSaysSo(t *testing.T) {
	x, _ := newExchange(block(1))
	for range overdueRequests * retryTicks {
		x.Tick()
	}
	for _, step := range []struct {
		from shard.ServerID
		rows []byte
		lost int
		text string
	}{
		{from: 2, text: "waiting for server 3:"},
		{from: 2, text: "waiting for server 3:"},
		{from: 3, lost: 1, text: "raftbank repair"},
		{from: 3, rows: []byte{1}, text: "cannot be used yet"},
	} {
		x.Step(step.from, answerWith(step.rows).encode())
		got := x.Status()
		require.Equal(t, step.lost, got.Lost, "after %+v", step)
		require.Equal(t, 1-step.lost, got.Repairing, "after %+v", step)
		require.Contains(t, got.Text, step.text, "after %+v", step)
	}
}

func TestPeerThatIsBehindCountsOnlyOnceItIsStuck(t *testing.T) {
	x, _ := newExchange(block(1))
	for _, step := range []struct {
		what     string
		peers    []shard.ServerID
		advances uint64
		lost     int
	}{
		{what: "advancing", peers: []shard.ServerID{2, 3}, advances: 1},
		{what: "waiting for a silent peer", peers: []shard.ServerID{3, 3}},
		{what: "stuck", peers: []shard.ServerID{2, 3}, lost: 1},
	} {
		for round := range uint64(2 * stuckRounds) {
			for range retryTicks {
				x.Tick()
			}
			m := answerWith(nil)
			m.copy.Applied = round * step.advances
			for _, peer := range step.peers {
				x.Step(peer, m.encode())
			}
		}
		reports := slices.DeleteFunc(x.out.Take().Events, func(e raftgroup.Event) bool { return e.Level != raftgroup.LevelError })
		got := x.Status()
		require.Equal(t, step.lost, got.Lost, step.what)
		require.Len(t, reports, step.lost, step.what)
	}
}

func TestServerUnderRepairDoesNotDenyRowsThatItHasNotReached(t *testing.T) {
	x, _ := newExchange()
	x.noteRepaired(0, 1, "backup")

	// It does not answer just after a repair, but does once repairs have stopped.
	for want := range 2 {
		x.stepRequest(2, block(1))
		require.Len(t, x.out.Sends, want)
		for range overdueRequests * retryTicks {
			x.Tick()
		}
	}
}

func TestDamagedRangesTakeTurns(t *testing.T) {
	var damage []store.RowRange
	for n := range uint64(3 * retryTicks) {
		damage = append(damage, block(2*n))
	}
	x, _ := newExchange(damage...)
	for range 2*len(damage) - 1 {
		x.Tick()
	}

	// Every range has been requested twice, in order.
	var got []store.RowRange
	for _, send := range x.out.Sends {
		m, _ := decode(send.Message.(*wire.Repair).Body)
		if send.Server == 2 {
			got = append(got, m.wanted)
		}
	}
	require.Equal(t, slices.Repeat(damage, 2), got)
}

func TestLostRowsDoNotHideTheRestOfALongRange(t *testing.T) {
	x, _ := newExchange(store.RowRange{End: store.MaxCopyRows + store.BlockRows})
	none := answerWith(nil)
	none.wanted = store.RowRange{End: store.MaxCopyRows}
	x.Step(2, none.encode())
	x.Step(3, none.encode())

	// The last block was not part of the request, so it is still under repair.
	got := x.Status()
	require.Equal(t, store.MaxCopyRows/store.BlockRows, got.Lost)
	require.Equal(t, 1, got.Repairing)
}

func FuzzDecode(f *testing.F) {
	body := answerWith([]byte{1}).encode().Body
	f.Add(body[:len(body)-4])
	f.Fuzz(func(t *testing.T, b []byte) {
		b = binary.LittleEndian.AppendUint32(slices.Clone(b), wire.PartChecksum(b))
		m, ok := decode(b)
		if ok {
			require.Equal(t, b, m.encode().Body)
		}
	})
}

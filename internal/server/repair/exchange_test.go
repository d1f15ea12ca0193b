package repair

import (
	"encoding/binary"
	"reflect"
	"slices"
	"strings"
	"testing"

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
			want    int
		}{{2, 1, 7, 0, 1}, {4, 1, 7, 0, 0}, {2, 2, 7, 0, 0}, {2, 1, 8, 0, 0}, {2, 1, 7, 1, 0}} {
			x, h := newExchange(block(1))
			m := message{kind: kind, shard: c.shard, founders: []uint64{c.founder}, wanted: block(1), copy: store.Copy{Rows: []byte{1}}}
			reply := m.encode().(*wire.Reply)
			reply.Body[len(reply.Body)-5] ^= c.flip
			x.Step(c.from, reply)
			if h.calls != c.want {
				t.Errorf("kind %d, %+v: the history got %d calls", kind, c, h.calls)
			}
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
		{2, nil, 0, "waiting for server 3:"},
		{2, nil, 0, "waiting for server 3:"},
		{3, nil, 1, "raftbank repair"},
		{3, []byte{1}, 0, "cannot be used yet"},
	} {
		x.Step(step.from, answerWith(step.rows).encode())
		if got := x.Status(); got.Lost != step.lost || got.Repairing != 1-step.lost || !strings.Contains(got.Text, step.text) {
			t.Errorf("after %+v: got %+v", step, got)
		}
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
		{"advancing", []shard.ServerID{2, 3}, 1, 0},
		{"waiting for a silent peer", []shard.ServerID{3, 3}, 0, 0},
		{"stuck", []shard.ServerID{2, 3}, 0, 1},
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
		if got := x.Status(); got.Lost != step.lost || len(reports) != step.lost {
			t.Errorf("%s: got %+v and %v", step.what, got, reports)
		}
	}
}

func TestServerUnderRepairDoesNotDenyRowsThatItHasNotReached(t *testing.T) {
	x, _ := newExchange()
	x.noteRepaired(0, 1, "backup")
	for want := range 2 {
		x.stepRequest(2, block(1))
		if got := len(x.out.Sends); got != want {
			t.Errorf("sent %d answers, want %d", got, want)
		}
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
	var got []store.RowRange
	for _, send := range x.out.Sends {
		if !wire.IsLegacy(send.Message) {
			t.Fatal("an earlier release would close the link")
		}
		m, _ := decode(send.Message.(*wire.Reply).Body)
		if send.Server == 2 {
			got = append(got, m.wanted)
		}
	}
	if !slices.Equal(got, slices.Repeat(damage, 2)) {
		t.Errorf("requested %v, want every range twice", got)
	}
}

func TestLostRowsDoNotHideTheRestOfALongRange(t *testing.T) {
	x, _ := newExchange(store.RowRange{End: store.MaxCopyRows + store.BlockRows})
	none := answerWith(nil)
	none.wanted = store.RowRange{End: store.MaxCopyRows}
	x.Step(2, none.encode())
	x.Step(3, none.encode())
	if got := x.Status(); got.Lost != store.MaxCopyRows/store.BlockRows || got.Repairing != 1 {
		t.Errorf("got %+v, want the last block still under repair", got)
	}
}

func FuzzDecode(f *testing.F) {
	body := answerWith([]byte{1}).encode().(*wire.Reply).Body
	f.Add(body[:len(body)-4])
	f.Fuzz(func(t *testing.T, b []byte) {
		b = binary.LittleEndian.AppendUint32(slices.Clone(b), wire.PartChecksum(b))
		if m, ok := decode(b); ok && !reflect.DeepEqual(m.encode().(*wire.Reply).Body, b) {
			t.Errorf("%x is encoded differently", b)
		}
	})
}

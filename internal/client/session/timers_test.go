package session

import "testing"

// Timers with consecutive ids and the same deadline share one entry. They must not fire early, or
// end the calls with neighbouring ids.
func TestTimersThatShareAnEntryFireInOrder(t *testing.T) {
	e := New(Options{Topology: smallBank()})
	var ids []OpID
	for range 5 { // calls to a server that is not connected: only their timer can end them
		ids = append(ids, e.Call(Call{Server: 1, Ticks: 100}))
	}
	for _, id := range ids[1:4] {
		e.arm(3, timerOp, uint64(id))
	}
	if n := len(e.timers[e.now+3]); n != 1 {
		t.Errorf("%d entries", n)
	}
	for range 3 {
		if n := len(e.Flush().Dones); n != 0 {
			t.Fatalf("%d calls ended before their time", n)
		}
		e.Tick()
	}
	dones := e.Flush().Dones
	if len(dones) != 3 {
		t.Fatalf("%d calls ended, want 3", len(dones))
	}
	for i := range dones {
		if dones[i].Op != ids[i+1] {
			t.Errorf("call %d ended as number %d, want %d", dones[i].Op, i, ids[i+1])
		}
	}
}

package quota

import "testing"

// fill takes one unit at a time until it is refused, and returns how many it got.
func fill(q *Quota, h Holder) (n int) {
	for q.Take(h, 1) {
		n++
	}
	return n
}

func TestEachHolderLeavesHalf(t *testing.T) {
	q := New(64)
	for _, step := range []struct {
		name   string
		holder Holder
		want   int
	}{
		{"a token", HolderOf("a", 1), 32},
		{"the same token on another connection", HolderOf("a", 2), 0},
		{"another token", HolderOf("b", 3), 16},
		{"a connection without a token", HolderOf("", 4), 8},
		{"another such connection", HolderOf("", 5), 4},
		{"unidentified callers", HolderOf("", 0), 4},
		{"a newcomer to the full quota", HolderOf("c", 6), 0},
	} {
		if got := fill(q, step.holder); got != step.want {
			t.Errorf("%s got %d, want %d", step.name, got, step.want)
		}
	}
	q.Reset()
	if got := fill(q, HolderOf("a", 1)); got != 32 {
		t.Errorf("after a reset, a token got %d, want 32", got)
	}
}

func TestFirstRequestMayTakeAllThatIsFree(t *testing.T) {
	q, h := New(10), HolderOf("a", 0)
	if q.Take(h, 11) || !q.Take(h, 10) {
		t.Error("want a cost of 11 refused and one of 10 admitted")
	}
}

func TestOverdrawnQuotaAdmitsNothingUntilReleased(t *testing.T) {
	q, a, b := New(10), HolderOf("a", 0), HolderOf("b", 0)
	q.Charge(a, 12)
	if q.Take(b, 0) {
		t.Error("an overdrawn quota admitted a request")
	}
	q.Release(a, 12)
	if q.Free() != 10 || len(q.held) != 0 || !q.Take(b, 1) {
		t.Errorf("after the release, %d is free and the holders are %v", q.Free(), q.held)
	}
}

package payrun

import (
	"slices"
	"testing"

	"pgregory.net/rapid"

	"raftbank/client"
)

// If one line spends from an account that another line uses, the later of the two is sent only
// after the earlier one has been answered.
func TestScheduleKeepsOrder(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		account := rapid.IntRange(1, 8)
		jobs := make([]job, rapid.IntRange(0, 80).Draw(t, "jobs"))
		for i := range jobs {
			jobs[i] = job{from: client.Account(account.Draw(t, "from")), to: client.Account(account.Draw(t, "to"))}
		}
		concurrency := rapid.IntRange(1, 16).Draw(t, "concurrency")
		s := newSchedule(jobs, false)
		answered := make([]bool, len(jobs))
		var flying []int
		for {
			for len(flying) < concurrency {
				i, ok := s.take()
				if !ok {
					break
				}
				for before := range i {
					a, b := jobs[before], jobs[i]
					depends := a.from == b.from || a.from == b.to || a.to == b.from
					if depends && !answered[before] {
						t.Fatalf("line %d %v was sent before the answer of line %d %v", i, b, before, a)
					}
				}
				flying = append(flying, i)
			}
			if len(flying) == 0 {
				break
			}
			at := rapid.IntRange(0, len(flying)-1).Draw(t, "answer")
			answered[flying[at]] = true
			s.answered(flying[at])
			flying = slices.Delete(flying, at, at+1)
		}
		if slices.Contains(answered, false) {
			t.Fatalf("lines were left: %v", answered)
		}
	})
}

// Lines that pay into one account do not wait for each other. A line that spends from the account
// waits for all of them, and later lines wait for that line.
func TestCreditsToOnePayeeRunInParallel(t *testing.T) {
	jobs := []job{{from: 1, to: 9}, {from: 2, to: 9}, {from: 3, to: 9}, {from: 9, to: 4}, {from: 5, to: 9}, {from: 6, to: 9}}
	s := newSchedule(jobs, false)
	all := func() (lines []int) {
		for i, ok := s.take(); ok; i, ok = s.take() {
			lines = append(lines, i)
		}
		return lines
	}
	for _, want := range [][]int{{0, 1, 2}, {3}, {4, 5}} {
		got := all()
		if !slices.Equal(got, want) {
			t.Fatalf("lines %v are ready together, want %v", got, want)
		}
		for _, i := range got {
			s.answered(i)
		}
	}
}

func TestNextAttempt(t *testing.T) {
	for name, want := range map[string]string{
		"may": "may-again", "may-again": "may-again-2", "may-again-2": "may-again-3", "2026-05": "2026-05-again", "a-against": "a-against-again",
	} {
		if got := nextAttempt(name); got != want {
			t.Errorf("after %s comes %s, want %s", name, got, want)
		}
	}
}

func TestLinesDoNotWaitForCompanyAccounts(t *testing.T) {
	p := &line{transfer: client.Transfer{From: client.World, To: 7}}
	if got := (&Run{}).job(p); got != (job{to: 7}) {
		t.Errorf("the line waits for %+v, want only its payee", got)
	}
}

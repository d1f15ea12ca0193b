package payrun

import (
	"context"

	"raftbank/client"
)

// none means no line.
const none = int32(-1)

// job has the accounts on which a line's order depends. 0 means none.
type job struct {
	from, to client.Account
}

// schedule orders the lines of a file so that the result is the same as running them one at a time.
// Whether a payment is refused depends on its payer's balance. A line that spends from an account
// therefore waits for all earlier lines that involve it, and a line that pays into an account waits
// for the last earlier line that spends from it. Lines that pay into the same account do not wait
// for each other, because their sum is the same in any order. Any answer ends the wait, including
// an unknown outcome.
type schedule struct {
	waiters [][]int32 // lines that wait for line i
	waits   []int32   // answers that line i waits for
	ready   []int     // lines that may be sent, oldest first
}

// newSchedule builds the order. unordered lets every line go at once.
func newSchedule(jobs []job, unordered bool) *schedule {
	s := &schedule{waiters: make([][]int32, len(jobs)), waits: make([]int32, len(jobs))}
	type account struct {
		spent int32   // the last line that spends from it
		paid  []int32 // lines that pay into it since then
	}
	accounts := map[client.Account]*account{}
	get := func(a client.Account) *account {
		if accounts[a] == nil {
			accounts[a] = &account{spent: none}
		}
		return accounts[a]
	}
	wait := func(line, before int32) {
		if before != none && before != line {
			s.waiters[before] = append(s.waiters[before], line)
			s.waits[line]++
		}
	}
	for n, j := range jobs {
		i := int32(n)
		if j.from != 0 && !unordered {
			a := get(j.from)
			for _, before := range a.paid {
				wait(i, before)
			}
			if len(a.paid) == 0 { // otherwise those lines waited for it
				wait(i, a.spent)
			}
			a.spent, a.paid = i, nil
		}
		if j.to != 0 && j.to != j.from && !unordered {
			a := get(j.to)
			wait(i, a.spent)
			a.paid = append(a.paid, i)
		}
		if s.waits[i] == 0 {
			s.ready = append(s.ready, n)
		}
	}
	return s
}

// take returns the next line to send, or false if none may be sent now.
func (s *schedule) take() (int, bool) {
	if len(s.ready) == 0 {
		return 0, false
	}
	i := s.ready[0]
	s.ready = s.ready[1:]
	return i, true
}

// answered releases the lines that wait for line i.
func (s *schedule) answered(i int) {
	for _, n := range s.waiters[i] {
		if s.waits[n]--; s.waits[n] == 0 {
			s.ready = append(s.ready, int(n))
		}
	}
	s.waiters[i] = nil
}

// runSchedule sends every line, with at most concurrency in flight, and passes the results to
// answer one at a time. When ctx ends, it stops sending and waits for the lines in flight. It
// returns how many were answered.
func runSchedule(ctx context.Context, s *schedule, concurrency int, send func(i int) client.Result, answer func(i int, r client.Result)) int {
	type answeredLine struct {
		line   int
		result client.Result
	}
	lines, answers := make(chan int, concurrency), make(chan answeredLine, concurrency)
	defer close(lines)
	// Workers are reused, because a new goroutine for each line would have to grow its stack again.
	workers, inFlight, count := 0, 0, 0
	for {
		for inFlight < concurrency && ctx.Err() == nil {
			i, ok := s.take()
			if !ok {
				break
			}
			if inFlight++; inFlight > workers {
				workers++
				go func() {
					for i := range lines {
						answers <- answeredLine{i, send(i)}
					}
				}()
			}
			lines <- i
		}
		if inFlight == 0 {
			return count
		}
		a := <-answers
		inFlight--
		count++
		s.answered(a.line)
		answer(a.line, a.result)
	}
}

package payrun

import (
	"context"

	"raftbank/client"
	"raftbank/internal/bank"
)

// job has the accounts on which a line's order depends. 0 means none.
type job struct {
	from, to client.Account
	inTurn   bool // lines into the payee wait for each other, as those into one with a maximum balance must
}

// schedule orders the lines of a file so that the result is the same as running them one at a time;
// see bank.Sequence. Any answer ends a wait, including an unknown outcome.
type schedule struct {
	waiters [][]int32 // lines that wait for line i
	waits   []int32   // answers that line i waits for
	ready   []int     // lines that may be sent, oldest first

	// skip, if set, is asked when it is a line's turn. A skipped line is not sent, and ends the waits for it.
	skip func(i int) bool
}

// newSchedule computes which lines wait for which. If unordered is set, no line waits.
func newSchedule(jobs []job, unordered bool) *schedule {
	s := &schedule{waiters: make([][]int32, len(jobs)), waits: make([]int32, len(jobs))}
	sequence := bank.Sequence{Capped: map[client.Account]bool{}}
	for i, j := range jobs {
		if j.inTurn {
			sequence.Capped[j.to] = true
		}
		if !unordered {
			for _, before := range sequence.Add(client.Part{From: j.from, To: j.to}) {
				s.waiters[before] = append(s.waiters[before], int32(i))
				s.waits[i]++
			}
		}
		if s.waits[i] == 0 {
			s.ready = append(s.ready, i)
		}
	}
	return s
}

// take returns the next line to send, or false if none may be sent now.
func (s *schedule) take() (int, bool) {
	for len(s.ready) > 0 {
		i := s.ready[0]
		s.ready = s.ready[1:]
		if s.skip == nil || !s.skip(i) {
			return i, true
		}
		s.answered(i)
	}
	return 0, false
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

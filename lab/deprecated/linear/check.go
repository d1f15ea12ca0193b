package linear

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"sync"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// linearCheck checks histories as they are recorded, and accumulates their verdicts.
type linearCheck struct {
	topology *shard.Topology
	result   Report
	at       map[shard.Account]int // index in result.Accounts
	rounds   map[int]bool
	violated []*Verdict
	longest  History           // the history to visualize if there is no violation
	session  string            // describes a violation that Sessions found, or ""
	foreign  map[history]int   // the number of committed transfers from outside this recording
	unasked  map[history]error // why a non-linearizable history could not be checked for such transfers
	slow     int               // searches that took too long
}

// history names one account's history in one round.
type history struct {
	round   int
	account string
}

func historyOf(v *Verdict) history { return history{v.Round, v.Account.String()} }

func newLinearCheck(t *shard.Topology) *linearCheck {
	return &linearCheck{topology: t, at: map[shard.Account]int{}, rounds: map[int]bool{}, foreign: map[history]int{}, unasked: map[history]error{},
		result: Report{Outcomes: map[string]int{}, Accounts: []AccountReport{}, NotMoved: []Moved{}}}
}

// add checks the histories of some whole rounds. Errors: ErrHistory.
func (k *linearCheck) add(events []Event) error {
	histories, err := Collect(events)
	if err != nil {
		return err
	}
	k.count(events)
	verdicts := make([]Verdict, len(histories))
	next := make(chan int)
	var wg sync.WaitGroup
	for range min(runtime.GOMAXPROCS(0), len(histories)) {
		wg.Go(func() {
			for i := range next {
				verdicts[i] = histories[i].Check()
			}
		})
	}
	for i := range histories {
		next <- i
	}
	close(next)
	wg.Wait()
	for i := range verdicts {
		k.take(&verdicts[i])
	}
	if k.session == "" {
		if k.session, err = Sessions(events); err != nil {
			return err
		}
	}
	for i := range events {
		switch e := &events[i]; e.Kind {
		case KindForeign:
			k.foreign[history{e.Round, e.Account}]++
		case KindUnasked:
			k.unasked[history{e.Round, e.Account}] = failure(client.CodeUnavailable, "%s", e.Reason)
		}
	}
	return nil
}

// count adds up reads and outcomes.
func (k *linearCheck) count(events []Event) {
	settled := map[string]string{}
	for i := range events {
		if e := &events[i]; e.Kind == KindSettled && e.Outcome != OutcomeUnknown {
			settled[e.ID] = e.Outcome
		}
	}
	for i := range events {
		switch e := &events[i]; e.Kind {
		case KindRead:
			k.result.Reads++
		case KindTransfer:
			k.result.Transfers++
			outcome := e.Outcome
			if s, ok := settled[e.ID]; ok && outcome == OutcomeUnknown {
				outcome = s
			}
			k.result.Outcomes[outcome]++
		case KindOpening:
			k.rounds[e.Round] = true
		}
	}
	k.result.Rounds = len(k.rounds)
}

// take adds one verdict.
func (k *linearCheck) take(v *Verdict) {
	i, known := k.at[v.Account]
	if !known {
		i = len(k.result.Accounts)
		k.at[v.Account] = i
		row := AccountReport{Account: v.Account.String(), OK: new(bool)}
		*row.OK = true
		if id, ok := k.topology.ShardOf(v.Account); ok {
			row.Cluster = id.String()
		}
		k.result.Accounts = append(k.result.Accounts, row)
	}
	row := &k.result.Accounts[i]
	row.Histories++
	row.Left += v.Left
	k.result.Histories++
	for _, op := range v.Ops {
		switch {
		case op.Read:
			row.Reads++
		case op.Open:
			row.Open++
			fallthrough
		default:
			row.Transfers++
		}
	}
	switch v.Result {
	case Violated:
		row.OK = new(bool)
		k.violated = append(k.violated, v)
	case Undecided:
		k.slow++
		if row.OK != nil && *row.OK {
			row.OK = nil
		}
	case Holds:
	}
	if len(v.Ops) > len(k.longest.Ops) {
		k.longest = v.History
	}
}

// verdict completes the result, and returns the error with which the command ends, or nil on
// success.
func (k *linearCheck) verdict() *client.Error {
	r := &k.result
	notComparable := func(format string, args ...any) *client.Error {
		e := failure(client.CodeUnavailable, "not comparable: "+format, args...)
		e.Retryable = true
		r.Note = e.Message
		return e
	}
	k.withdraw()
	v, why := k.violationToReport()
	if v != nil {
		r.Violation = findingOf(v)
	}
	if why == ownTransfers {
		r.OK = new(bool)
		return withHint(failure(client.CodeViolation, "VIOLATION: no order explains the history of account %s in round %d", v.Account, v.Round), "keep every data directory as it is, and the history (--record)")
	}
	switch {
	case k.session != "":
		// Transfers by other clients cannot make a read go backwards, so this is always a
		// violation.
		r.OK, r.Violation = new(bool), nil
		return failure(client.CodeViolation, "VIOLATION: %s", k.session)
	case why == notAsked:
		e := asError(k.unasked[historyOf(v)])
		r.Note = e.Message
		return e
	case v != nil:
		return notComparable("%s of others committed on account %s meanwhile", plural(k.foreign[historyOf(v)], "transfer"), v.Account)
	case k.slow > 0:
		return notComparable("%d histories took too long to search", k.slow)
	case r.Reads == 0 || r.Outcomes[OutcomeCommitted] == 0:
		return notComparable("%s and %s: nothing to compare", plural(r.Reads, "read"),
			plural(r.Outcomes[OutcomeCommitted], "committed transfer"))
	}
	ok := true
	r.OK = &ok
	return nil
}

// whose says which clients made the transfers on an account whose history is not linearizable.
type whose int

const (
	othersToo    whose = iota // some transfers came from outside this recording
	notAsked                  // unknown, because the servers could not be queried
	ownTransfers              // all transfers belong to this recording: the history is a violation
)

// whose classifies a history that is not linearizable. One transfer by another client is enough to
// explain it, even if some servers could not be queried.
func (k *linearCheck) whose(v *Verdict) whose {
	switch h := historyOf(v); {
	case k.foreign[h] > 0:
		return othersToo
	case k.unasked[h] != nil:
		return notAsked
	}
	return ownTransfers
}

// violationToReport chooses a non-linearizable history: the first definite violation, or else the
// first possible violation, or else the first of all. It returns nil if there is none.
func (k *linearCheck) violationToReport() (told *Verdict, why whose) {
	for _, v := range k.violated {
		if w := k.whose(v); told == nil || w > why {
			told, why = v, w
		}
	}
	return told, why
}

// withdraw clears an account's verdict if transfers from outside this recording may explain each of
// its non-linearizable histories.
func (k *linearCheck) withdraw() {
	own := map[shard.Account]bool{}
	for _, v := range k.violated {
		own[v.Account] = own[v.Account] || k.whose(v) == ownTransfers
	}
	for account, violated := range own {
		if !violated {
			k.result.Accounts[k.at[account]].OK = nil
		}
	}
}

// findingOf describes a violation.
func findingOf(v *Verdict) *Finding {
	f := &Finding{Account: v.Account.String(), Round: v.Round, In: v.Opening.In.String(), Out: v.Opening.Out.String(),
		Evidence: []string{}, Excerpt: []FindingOp{}}
	for _, e := range v.Evidence {
		f.Evidence = append(f.Evidence, e.String())
	}
	if len(v.Evidence) == 0 {
		f.Evidence = append(f.Evidence, overdrawn(v))
	}
	for _, op := range v.Excerpt() {
		x := FindingOp{Client: op.Client, Kind: KindTransfer, ID: op.Name, In: op.In.String(), Out: op.Out.String(), CallUs: op.Call}
		if op.Read {
			x.Kind, x.ID = KindRead, ""
		}
		if op.Return != Never {
			x.ReturnUs = &op.Return
		}
		f.Excerpt = append(f.Excerpt, x)
	}
	return f
}

// overdrawn describes a violation that involves no read: the account paid more than it had.
func overdrawn(v *Verdict) string {
	text := "the transfers alone have no order: the account paid out what it did not have"
	if d, acknowledged, submitted, ok := v.Overdraft(); ok {
		text += fmt.Sprintf("; with %s, %s had been acknowledged as paid out, and no more than %s submitted as paid in, opening included",
			d.Name, acknowledged.Out, submitted.In)
	}
	return text
}

// visualize writes the page, if one is wanted.
func (k *linearCheck) visualize(path string) error {
	if path == "" {
		return nil
	}
	h := k.longest
	if v, _ := k.violationToReport(); v != nil {
		h = v.History
	}
	if len(h.Ops) == 0 {
		return nil
	}
	h.Ops = slices.Clone(h.Ops)
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	if err := h.Visualize(f); err != nil {
		_ = f.Close()
		return fmt.Errorf("account %s: %w", h.Account, err)
	}
	k.result.Visualized = path
	return f.Close()
}

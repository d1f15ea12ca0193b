package linear

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// Options say what to record or to read. The first fields are the flags of the same names.
type Options struct {
	Duration                   time.Duration
	Clients, Hot, Cross        int
	Accounts                   []string
	Record, History, Visualize string

	Topology *shard.Topology
	Open     func() (*client.Client, error)   // opens one client of the bank
	Notef    func(format string, args ...any) // prints a progress note
}

// Bounds of the flags.
const (
	maxLinearClients  = 64
	maxLinearAccounts = 64
	maxLinearDuration = 24 * time.Hour
)

// Report is the answer of check linearizability. OK is null if the check reached no verdict.
type Report struct {
	OK         *bool           `json:"ok"`
	Rounds     int             `json:"rounds"`
	Histories  int             `json:"histories"` // one per account and round
	Reads      int             `json:"reads"`
	Transfers  int             `json:"transfers"`
	Outcomes   map[string]int  `json:"outcomes"` // transfers by outcome, after unknown outcomes were resolved
	Failed     int             `json:"failed"`   // reads without an answer
	ElapsedMs  int64           `json:"elapsed_ms"`
	Accounts   []AccountReport `json:"accounts"`
	Note       string          `json:"note,omitempty"`
	Violation  *Finding        `json:"violation,omitempty"`
	NotMoved   []Moved         `json:"not_returned"` // what could not be given back
	Record     string          `json:"record,omitempty"`
	Visualized string          `json:"visualize,omitempty"`
	Error      *client.Error   `json:"error,omitempty"`
}

// AccountReport is one account's part of the check.
type AccountReport struct {
	Account   string `json:"account"`
	Cluster   string `json:"cluster,omitempty"`
	Histories int    `json:"histories"`
	Reads     int    `json:"reads"`
	Transfers int    `json:"transfers"` // transfers that may have been applied
	Open      int    `json:"open"`      // transfers whose outcome remained unknown
	Left      int    `json:"left_out"`  // operations beyond the bounds of the search
	OK        *bool  `json:"ok"`
}

// Finding is a history that no order explains.
type Finding struct {
	Account  string      `json:"account"`
	Round    int         `json:"round"`
	In       string      `json:"in"` // at the opening of the round
	Out      string      `json:"out"`
	Evidence []string    `json:"evidence"`
	Excerpt  []FindingOp `json:"excerpt"`
}

// FindingOp is one operation of an excerpt.
type FindingOp struct {
	Client   int    `json:"client"`
	Kind     string `json:"kind"` // read, transfer
	ID       string `json:"id,omitempty"`
	In       string `json:"in"` // what a read saw, or what a transfer added
	Out      string `json:"out"`
	CallUs   int64  `json:"call_us"`
	ReturnUs *int64 `json:"return_us"` // null: no client received the outcome
}

// Moved is money that the check has moved and could not move back.
type Moved struct {
	Account string `json:"account"`
	Amount  string `json:"amount"` // the account's gain; negative for a loss
}

// Run records or reads a history and checks it. The report is nil if nothing was recorded or read.
// Errors: *client.Error, with code violation if a history is not linearizable and code unavailable
// if the run proves nothing; context.Canceled.
func Run(ctx context.Context, p Options) (*Report, error) {
	if err := p.validate(); err != nil {
		return nil, err
	}
	check := newLinearCheck(p.Topology)
	var err error
	if p.History != "" {
		err = check.checkFile(p.History)
	} else {
		err = record(ctx, p, check)
	}
	if err != nil && len(check.result.Accounts) == 0 && asError(err).Code != client.CodeUnavailable {
		return nil, err
	}
	if err == nil {
		if e := check.verdict(); e != nil {
			err = e
		}
	}
	if err := check.visualize(p.Visualize); err != nil {
		return nil, failure(client.CodeInternal, "write %s: %v", p.Visualize, err)
	}
	check.result.Record = p.Record
	return &check.result, err
}

// validate reports the first flag that is out of its bounds.
func (p *Options) validate() error {
	switch {
	case p.History != "" && p.Record != "":
		return usageError("--history and --record cannot be combined")
	case p.Duration <= 0 || p.Duration > maxLinearDuration:
		return usageError("invalid --duration %s: must be positive and at most %s", p.Duration, maxLinearDuration)
	case p.Clients < 1 || p.Clients > maxLinearClients:
		return usageError("invalid --clients %d: must be 1 to %d", p.Clients, maxLinearClients)
	case p.Cross < 0 || p.Cross > 100:
		return usageError("invalid --cross %d: must be 0 to 100", p.Cross)
	case len(p.Accounts) == 0 && (p.Hot < 2 || p.Hot > maxLinearAccounts):
		return usageError("invalid --hot %d: must be 2 to %d", p.Hot, maxLinearAccounts)
	case len(p.Accounts) == 1 || len(p.Accounts) > maxLinearAccounts:
		return usageError("--accounts needs 2 to %d accounts, got %d", maxLinearAccounts, len(p.Accounts))
	}
	return nil
}

// accounts returns the accounts to use: those that were named, or the last ones of every cluster in turn.
func (p *Options) accounts() ([]shard.Account, error) {
	var list []shard.Account
	for _, text := range p.Accounts {
		n, err := strconv.ParseUint(strings.TrimSpace(text), 10, 64)
		account := shard.Account(n)
		if err != nil {
			return nil, usageError("--accounts: %q is not an account number", text)
		}
		if _, ok := p.Topology.ShardOf(account); !ok {
			return nil, failure(client.CodeRefused, "account %s does not exist: this bank holds %s", account, p.Topology.Accounts())
		}
		if slices.Contains(list, account) {
			return nil, usageError("--accounts: %s is named twice", account)
		}
		list = append(list, account)
	}
	if len(list) > 0 {
		return list, nil
	}
	for i := shard.Account(0); len(list) < p.Hot; i++ {
		before := len(list)
		for _, c := range p.Topology.Clusters {
			if len(list) < p.Hot && c.Range.Last-c.Range.First >= i {
				list = append(list, c.Range.Last-i)
			}
		}
		if len(list) == before {
			return nil, usageError("--hot %d: this bank has %d accounts", p.Hot, before)
		}
	}
	slices.Sort(list)
	return list, nil
}

// checkFile checks a history from a file.
func (k *linearCheck) checkFile(path string) error {
	f, err := os.Open(path)
	if err != nil {
		return usageError("--history: %v", err)
	}
	events, err := ReadEvents(f)
	_ = f.Close() // it was only read
	if err == nil {
		err = k.add(events)
	}
	if errors.Is(err, ErrHistory) {
		return withHint(failure(client.CodeUsage, "%s: %v", path, err), "record a history with: raftbank check linearizability --record FILE")
	}
	return err
}

func failure(code, format string, args ...any) *client.Error {
	return &client.Error{Code: code, Message: fmt.Sprintf(format, args...)}
}

func usageError(format string, args ...any) *client.Error {
	return failure(client.CodeUsage, format, args...)
}

func withHint(e *client.Error, hint string) *client.Error {
	e.Hint = hint
	return e
}

// asError returns the client.Error in err, or an internal error with its text.
func asError(err error) *client.Error {
	if e := (*client.Error)(nil); errors.As(err, &e) {
		return e
	}
	return failure(client.CodeInternal, "%v", err)
}

func plural(n int, noun string) string {
	if n != 1 {
		noun += "s"
	}
	return fmt.Sprint(n, " ", noun)
}

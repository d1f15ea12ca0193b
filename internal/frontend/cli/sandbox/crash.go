package sandbox

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/precheck"
	"raftbank/internal/frontend/report"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/human"
)

// The crash points of docs/internals/protocol/invariants.md. At points 1 to 6 a client just dies.
// The last three also need a late message, a second client, or a client that breaks the protocol.
const (
	crashAfterNo    = 6
	crashLateCopy   = 7
	crashTwoClients = 8
	crashLiar       = 9
)

// crashWhere describes each crash point.
var crashWhere = [...]string{
	1: "before sending anything",
	2: "after some PREPAREs",
	3: "after all PREPAREs, before any reply",
	4: "after every shard voted YES, before any FINISH",
	5: "after some FINISH",
	6: "after one NO",
	7: "after one PREPARE, with the other PREPARE still in transit",
	8: "after all PREPAREs, while a second client sends the same transfer",
}

// inTransitMax is how long a transfer that no shard knows is assumed to be still in transit.
const inTransitMax = 500 * time.Millisecond

// CrashClient implements Faults.
func (b *Bank) CrashClient(ctx context.Context, point int, args []string) (string, error) {
	t, err := b.crashTransfer(ctx, point, args)
	if err != nil {
		return "", err
	}
	if point == crashLiar {
		return b.lie(ctx, t)
	}
	second := make(chan string, 1) // the outcome that the second client gets
	if point == crashTwoClients {
		go func() { second <- b.sendAgain(ctx, t) }()
	}
	reported, err := b.runCrash(ctx, point, t)
	if err != nil {
		return "", err
	}
	begin := time.Now()
	first, last, err := b.awaitFinished(ctx, t.ID)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	where := crashWhere[point]
	table := b.Client.Topology().Map()
	payer, _ := table.Shard(shard.Account(t.From))
	if payee, _ := table.Shard(shard.Account(t.To)); payer == payee && point > 1 {
		where = "during a transfer within one cluster, which has no PREPARE or FINISH"
	}
	fmt.Fprintf(&text, "client killed %s\n", where)
	fmt.Fprintf(&text, "  transfer %s  %s\n", t.ID, human.Transfer(t.From.String(), t.To.String(), t.Amount.String()))
	if reported != "" {
		fmt.Fprintf(&text, "  it had reported %s\n", strings.ToUpper(reported))
	}
	fmt.Fprintf(&text, "  after the crash: %s\n", describeShards(first))
	if unfinished(first) {
		fmt.Fprintf(&text, "  after recovery:  %s (took %s)\n", describeShards(last), human.Duration(time.Since(begin)))
	}
	switch point {
	case crashTwoClients:
		fmt.Fprintf(&text, "  the second client got: %s\n", <-second)
	case crashLateCopy:
		late, err := clienthook.SendLatePrepare(ctx, b.Topology(), recordOf(t))
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&text, "  the late PREPARE reaches %s now: %s\n", late.Shard, answerWords(late))
	}
	if last.From == "" {
		return text.String() + "  the transfer never started, and no money is reserved", nil
	}
	return text.String() + "  " + strings.ToUpper(string(last.Outcome)) + ". No operator was needed, and no money stays reserved", nil
}

// crashTransfer returns the transfer that args describe. Without args, it moves one unit from the
// seventh account of the first shard to that of the last, or more than the account has if the crash
// point needs a no vote.
func (b *Bank) crashTransfer(ctx context.Context, point int, args []string) (client.Transfer, error) {
	if len(args) != 3 {
		clusters := b.Topology().Founding().Clusters
		args = []string{(clusters[0].Range.First + 6).String(), (clusters[len(clusters)-1].Range.First + 6).String(), "1"}
		if point == crashAfterNo {
			args[2] = "1000000"
		}
	}
	return b.parseTransfer(ctx, args)
}

type transferIDKey struct{}

// WithTransferID returns a context in which Transfer, CutLeader and CrashClient send their transfer
// under an id that the caller knows in advance.
func WithTransferID(ctx context.Context, id client.ID) context.Context {
	return context.WithValue(ctx, transferIDKey{}, id)
}

// parseTransfer parses X Y AMT, and gives the transfer the context's id, or else a new one.
func (b *Bank) parseTransfer(ctx context.Context, args []string) (client.Transfer, error) {
	if len(args) != 3 {
		return client.Transfer{}, exit.Usagef("a transfer needs a payer, a payee and an amount, for example: 1 2 3")
	}
	r, err := precheck.Parse(args[0], args[1], args[2])
	if err != nil {
		return client.Transfer{}, exit.Usagef("%v", err)
	}
	t, why := r.Check(b.Topology())
	if why != nil {
		return t, exit.Errorf(client.CodeRefused, "%s", why.Message)
	}
	t.ID = client.NewID()
	if id, ok := ctx.Value(transferIDKey{}).(client.ID); ok {
		t.ID = id
	}
	return t, nil
}

// runCrash runs a transfer in a process that dies at the crash point. It returns the outcome that
// the process printed before it died, if any.
func (b *Bank) runCrash(ctx context.Context, point int, t client.Transfer) (reported string, err error) {
	ctx, cancel := context.WithTimeout(ctx, Timeout)
	defer cancel()
	cmd := exec.CommandContext(ctx, b.Processes.Executable, "transfer", t.From.String(), t.To.String(), t.Amount.String(),
		"--id", t.ID.String(), "--crash-point", fmt.Sprint(point), "--config", b.ConfigPath, "-o", "json")
	cmd.Env = b.Processes.Env
	cmd.SysProcAttr = platform.Supervised()
	out, err := cmd.Output()
	var result report.Transfer
	_ = json.Unmarshal(out, &result) // it may have printed nothing
	why := string(result.Outcome)
	if result.Error != nil {
		why += ": " + result.Error.Message
	}
	var exited *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return "", exit.Errorf(client.CodeInternal, "the client did not reach crash point %d within %s", point, Timeout)
	case err == nil, errors.As(err, &exited) && !platform.WasKilled(exited.ProcessState):
		return "", exit.Errorf(client.CodeRefused, "the client exited before crash point %d: %s", point, why).
			Hint("crash points are for transfers between two clusters, and point 6 needs more money than the payer has. For an example, run: CrashClient %d", point)
	case exited == nil:
		return "", exit.Errorf(client.CodeInternal, "run the client: %v", err)
	}
	if b.Observer != nil {
		b.Observer.Crashed()
	}
	return string(result.Outcome), nil
}

// awaitFinished waits until no shard has the transfer prepared. It returns the transfer's state
// right after the crash, and its final state.
func (b *Bank) awaitFinished(ctx context.Context, id client.ID) (first, now client.TransferRecord, err error) {
	begin := time.Now()
	err = b.Await(ctx, func(ctx context.Context) error {
		next, err := b.Client.GetTransfer(ctx, id)
		if err != nil && next.Error == nil { // a partial record shows what is unfinished
			return err
		}
		if now = next; first.ID == "" || unfinished(now) && !unfinished(first) { // the requests were still in transit
			first = now
		}
		if unfinished(now) || now.From == "" && time.Since(begin) < inTransitMax {
			return exit.Errorf(client.CodeUnknown, "transfer %s is still unfinished after %s: %s", id, Timeout, describeShards(now)).
				Hint("raftbank resolve %s", id)
		}
		return nil
	})
	return first, now, err
}

// unfinished reports whether any shard still has the transfer prepared.
func unfinished(r client.TransferRecord) bool {
	return r.Outcome == client.Undecided || slices.ContainsFunc(r.Shards, func(s api.ShardTransfer) bool { return s.State == "prepared" })
}

// describeShards lists the transfer's state on each shard: "C1 prepared, C3 committed".
func describeShards(r client.TransferRecord) string {
	var parts []string
	for _, s := range r.Shards {
		if !s.Up || s.State == "none" {
			continue
		}
		text := s.Cluster + " " + s.State
		if s.Reason != "" {
			text += " (" + human.Words(s.Reason) + ")"
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return "no shard has a record of it"
	}
	return strings.Join(parts, ", ")
}

// sendAgain sends the same transfer from a second client, and returns its outcome.
func (b *Bank) sendAgain(ctx context.Context, t client.Transfer) string {
	second, err := client.Open(clienthook.Topology(b.Topology()), "")
	if err != nil {
		return err.Error()
	}
	defer func() { _ = second.Close() }()
	r, _ := second.Transfer(ctx, t) // the outcome describes the error
	return strings.ToUpper(string(r.Outcome))
}

// lie acts as a client that breaks the protocol, and describes the shards' state before and after.
func (b *Bank) lie(ctx context.Context, t client.Transfer) (string, error) {
	lies, err := clienthook.Lie(ctx, b.Topology(), recordOf(t))
	if err != nil {
		return "", err
	}
	r, err := b.Client.Resolve(ctx, t.ID)
	if r.Outcome == "" {
		return "", err
	}
	return fmt.Sprintf("a client lies about transfer %s: two contents under one id\n"+
		"  each shard voted on one:               %s\n"+
		"  effect of forged FINISH messages and a cancel:  %s\n"+
		"  resolved:                              %s (%s). No money moved",
		t.ID, answersWords(lies.Prepared), answersWords(lies.After), strings.ToUpper(string(r.Outcome)), human.Words(string(r.Reason))), nil
}

// recordOf returns the ledger record of a transfer.
func recordOf(t client.Transfer) ledger.Record {
	return ledger.Transfer{ID: ledger.TransferID(t.ID), Debit: shard.Account(t.From), Credit: shard.Account(t.To),
		Amount: ledger.Amount(t.Amount)}.Record()
}

func answersWords(as []clienthook.ShardAnswer) string {
	words := make([]string, len(as))
	for i, a := range as {
		words[i] = a.Shard.String() + " " + answerWords(a)
	}
	return strings.Join(words, ", ")
}

// answerWords describes a shard's answer: "prepared", "aborted (timed out)".
func answerWords(a clienthook.ShardAnswer) string {
	switch {
	case a.Conflict:
		return "id conflict"
	case a.Reason != ledger.ReasonNone:
		return a.State.String() + " (" + human.Words(a.Reason.String()) + ")"
	}
	return a.State.String()
}

package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
)

// The crash points of docs/PROTOCOL.md, section 11. 1 to 6 are deaths of one client; the last three
// need more: a late copy, a second incarnation, a liar.
const (
	crashAfterNo    = 6
	crashLateCopy   = 7
	crashTwoClients = 8
	crashLiar       = 9
)

// crashWhere says where in the protocol each crash point lies.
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

// crashUnseen is how long a transfer that no shard knows may still be on its way.
const crashUnseen = 500 * time.Millisecond

// CrashClient kills a coordinator at a crash point and returns how the bank settled its transfer.
func (b *demoBank) CrashClient(ctx context.Context, point int, args []string) (string, error) {
	t, err := b.crashTransfer(point, args)
	if err != nil {
		return "", err
	}
	if point == crashLiar {
		return b.lie(ctx, t)
	}
	second := make(chan string, 1) // what came of the second incarnation, or of the late copy
	if point == crashTwoClients {
		go func() { second <- b.sendAgain(ctx, t) }()
	}
	said, err := b.runCrash(ctx, point, t)
	if err != nil {
		return "", err
	}
	begin := time.Now()
	left, settled, err := b.awaitSettled(ctx, t.ID)
	if err != nil {
		return "", err
	}
	var text strings.Builder
	fmt.Fprintf(&text, "client killed %s\n", crashWhere[point])
	fmt.Fprintf(&text, "  transfer %s  %s\n", t.ID, transferText(t.From.String(), t.To.String(), t.Amount.String()))
	if said != "" {
		fmt.Fprintf(&text, "  it had reported %s\n", strings.ToUpper(said))
	}
	fmt.Fprintf(&text, "  after the crash: %s\n", describeShards(left))
	if unsettled(left) {
		fmt.Fprintf(&text, "  after recovery:  %s (took %s)\n", describeShards(settled), roughly(time.Since(begin)))
	}
	switch point {
	case crashTwoClients:
		fmt.Fprintf(&text, "  the second client got: %s\n", <-second)
	case crashLateCopy:
		late, err := clienthook.SendLatePrepare(ctx, b.topology, recordOf(t))
		if err != nil {
			return "", err
		}
		fmt.Fprintf(&text, "  the late PREPARE reaches %s now: %s\n", late.Shard, answerWords(late))
	}
	if settled.From == "" {
		return text.String() + "  the transfer never started, and no money is reserved", nil
	}
	return text.String() + "  " + strings.ToUpper(string(settled.Outcome)) + ". No operator was needed, and no money stays reserved", nil
}

// crashTransfer returns the transfer of a dying client: what was asked for, or one unit from the seventh account of the first
// shard to that of the last. A NO needs more than the account has.
func (b *demoBank) crashTransfer(point int, args []string) (client.Transfer, error) {
	if len(args) != 3 {
		last := len(b.topology.Clusters) - 1
		args = []string{(b.topology.Clusters[0].Range.First + 6).String(), (b.topology.Clusters[last].Range.First + 6).String(), "1"}
		if point == crashAfterNo {
			args[2] = "1000000"
		}
	}
	r, err := parseRequest(args[0], args[1], args[2])
	if err != nil {
		return client.Transfer{}, usageError("%v", err)
	}
	t, why := r.decide(b.topology)
	if why != nil {
		return t, failure(client.CodeRefused, "%s", why.sentence)
	}
	t.ID = client.NewID()
	return t, nil
}

// runCrash runs a transfer in a process that dies at the crash point, and returns the outcome that it had told before, or "".
func (b *demoBank) runCrash(ctx context.Context, point int, t client.Transfer) (said string, err error) {
	ctx, cancel := context.WithTimeout(ctx, demoBound)
	defer cancel()
	cmd := exec.CommandContext(ctx, b.sup.executable, "transfer", t.From.String(), t.To.String(), t.Amount.String(),
		"--id", t.ID.String(), "--crash-point", fmt.Sprint(point), "--config", b.config, "-o", "json")
	cmd.Env = b.sup.env
	setProcessGroup(cmd)
	out, err := cmd.Output()
	var told report.Transfer
	_ = json.Unmarshal(out, &told) // it may have told nothing
	why := string(told.Outcome)
	if told.Error != nil {
		why += ": " + told.Error.Message
	}
	var exit *exec.ExitError
	switch {
	case ctx.Err() != nil:
		return "", failure(client.CodeInternal, "the client did not reach crash point %d within %s", point, demoBound)
	case err == nil, errors.As(err, &exit) && exit.ExitCode() >= 0:
		return "", failure(client.CodeRefused, "the client exited before crash point %d: %s", point, why).
			hint("crash points are for transfers between two shards, for example: CrashClient 4 7 2007 1")
	case exit == nil:
		return "", failure(client.CodeInternal, "run the client: %v", err)
	}
	return string(told.Outcome), nil
}

// awaitSettled waits until no shard has the transfer prepared. left is what they knew at first.
func (b *demoBank) awaitSettled(ctx context.Context, id client.ID) (left, now client.TransferRecord, err error) {
	begin := time.Now()
	err = b.await(ctx, func(ctx context.Context) error {
		next, err := b.client.GetTransfer(ctx, id)
		if err != nil {
			return err
		}
		if now = next; left.ID == "" || unsettled(now) && !unsettled(left) { // its frames were still on their way
			left = now
		}
		if unsettled(now) || now.From == "" && time.Since(begin) < crashUnseen {
			return failure(client.CodeUnknown, "transfer %s is still unfinished after %s: %s", id, demoBound, describeShards(now)).
				hint("raftbank resolve %s", id)
		}
		return nil
	})
	return left, now, err
}

// unsettled reports whether any shard still has the transfer prepared.
func unsettled(r client.TransferRecord) bool {
	return r.Outcome == client.Undecided || slices.ContainsFunc(r.Shards, func(s client.ShardTransfer) bool { return s.State == "prepared" })
}

// describeShards says what each shard knows: "C1 prepared, C3 committed".
func describeShards(r client.TransferRecord) string {
	var parts []string
	for _, s := range r.Shards {
		if !s.Up || s.State == "none" {
			continue
		}
		text := s.Cluster + " " + s.State
		if s.Reason != "" {
			text += " (" + spaced(s.Reason) + ")"
		}
		parts = append(parts, text)
	}
	if len(parts) == 0 {
		return "no shard has a record of it"
	}
	return strings.Join(parts, ", ")
}

// sendAgain sends the same transfer from a second client, and returns what that was told.
func (b *demoBank) sendAgain(ctx context.Context, t client.Transfer) string {
	second, err := client.Open(clienthook.Topology(b.topology), "")
	if err != nil {
		return err.Error()
	}
	defer func() { _ = second.Close() }()
	r, _ := second.Transfer(ctx, t) // the outcome says it all
	return strings.ToUpper(string(r.Outcome))
}

// lie plays a client that breaks the protocol, and tells what the shards knew before and after.
func (b *demoBank) lie(ctx context.Context, t client.Transfer) (string, error) {
	lies, err := clienthook.Lie(ctx, b.topology, recordOf(t))
	if err != nil {
		return "", err
	}
	r, err := b.client.Resolve(ctx, t.ID)
	if r.Outcome == "" {
		return "", err
	}
	return fmt.Sprintf("a client lies about transfer %s: two contents under one id\n"+
		"  each shard voted on one:               %s\n"+
		"  effect of forged FINISH messages and a cancel:  %s\n"+
		"  resolved:                              %s (%s). No money moved",
		t.ID, answersWords(lies.Prepared), answersWords(lies.After), strings.ToUpper(string(r.Outcome)), spaced(string(r.Reason))), nil
}

// recordOf is a transfer as it travels.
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

// answerWords says what a shard knows: "prepared", "aborted (timed out)".
func answerWords(a clienthook.ShardAnswer) string {
	switch {
	case a.Conflict:
		return "id conflict"
	case a.Reason != ledger.ReasonNone:
		return a.State.String() + " (" + spaced(a.Reason.String()) + ")"
	}
	return a.State.String()
}

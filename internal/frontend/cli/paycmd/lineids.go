package paycmd

// This file has the messages about ids that belong to the lines of payment files.

import (
	"context"
	"errors"
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/cmdline"
)

const (
	lineIDHelp = "ID can also be the id of a line of a payment file, unless it is a number.\n\n"
	sentByFile = "a file has sent a line with the id %s, as transfer %s"
	// remarkWait bounds a look-up that only adds a remark to an answer.
	remarkWait = time.Second
)

// mayBeLineID adds advice to the error of an invalid id, since a file's ids can be any text.
func mayBeLineID(invalid error, word string) error {
	if invalid == nil || word == "" || app.Dotted(word) {
		return invalid
	}
	return exit.From(invalid).Hint("if it is the id of a line of a file, find its key with: raftbank find %s", cmdline.Word(word))
}

// paymentKey returns the key under which to send a transfer, as bank.Files.PaymentKey does. Play
// money is not checked, so that a demo's transfers do not wait for a cluster that it has stopped.
func paymentKey(ctx context.Context, a *app.App, c app.Backend, t *transferArgs, own client.ID) (client.ID, error) {
	if t.ID == "" || a.Topology.Currency == 0 && isNumbered([]string{t.From, t.To}) {
		return own, nil
	}
	key, err := bank.New(c, nil).Files(app.Operator).PaymentKey(ctx, bank.ID{Text: t.ID, Key: own}, t.From, t.To)
	if key != own {
		a.Notef(sentByFile, t.ID, key)
	}
	return key, err
}

// tellUnchecked warns if a transfer has moved money although paymentKey failed.
func tellUnchecked(a *app.App, r *client.Result, unchecked error) {
	if unchecked != nil && r.Outcome == client.Committed && r.Already.IsZero() {
		a.Tellf("warning: could not check whether a file has paid this id: %v", unchecked)
	}
}

// tellLine says so if the result of resolve or cancel is that of a line, or if a line has the id
// that was cancelled. It reports whether it did. A number names no line, so a paid one gets a warning.
func tellLine(ctx context.Context, a *app.App, c app.Backend, id bank.ID, r *client.Result) bool {
	if r.Transfer.ID != id.Key {
		a.Notef(sentByFile, id.Text, r.Transfer.ID)
		return true
	}
	if r.Outcome != client.Aborted || r.Transfer.From != 0 {
		return false
	}
	line := lineIfKnown(ctx, c, id.Text)
	switch {
	case line == nil:
		return false
	case line.Outcome == client.Aborted:
		a.Notef(sentByFile+", which was refused. --retry will not pay it", id.Text, line.Transfer.ID)
	default:
		a.Tellf("warning: "+sentByFile+", which is not affected", id.Text, line.Transfer.ID)
	}
	return true
}

// adviseLineKey adds the key of a paid line to the error of a refund that has named it by its id.
func adviseLineKey(ctx context.Context, c app.Backend, id string, err error) error {
	if !errors.Is(err, client.ErrNoPayment) {
		return err
	}
	line := lineIfKnown(ctx, c, id)
	if line == nil || line.Outcome != client.Committed {
		return err
	}
	return exit.From(err).Hint(sentByFile+". To pay that back, give this key instead of the id", id, line.Transfer.ID)
}

// lineIfKnown is bank.Files.Line for a remark on an answer. It returns nil if the look-up fails.
func lineIfKnown(ctx context.Context, c app.Backend, id string) *client.Result {
	ctx, cancel := context.WithTimeout(ctx, remarkWait)
	defer cancel()
	line, _ := bank.New(c, nil).Files(app.Operator).Line(ctx, id)
	return line
}

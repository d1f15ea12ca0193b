package paycmd

// This file has the messages about ids that belong to the lines of payment files.

import (
	"context"
	"strings"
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
	// numberedLineWait bounds a look-up that only adds a warning to an answer.
	numberedLineWait = time.Second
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

// tellLine says so if the result of resolve or cancel is that of a line. A number names no line, so a
// paid line with that id gets only a warning.
func tellLine(ctx context.Context, a *app.App, c app.Backend, id bank.ID, r *client.Result) {
	if r.Transfer.ID != id.Key {
		a.Notef(sentByFile, id.Text, r.Transfer.ID)
		return
	}
	if r.Outcome != client.Aborted || r.Transfer.From != 0 || strings.Trim(id.Text, "0123456789") != "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, numberedLineWait)
	defer cancel()
	line, _ := bank.New(c, nil).Files(app.Operator).Line(ctx, id.Text)
	if line != nil && line.Outcome != client.Aborted {
		a.Tellf("warning: "+sentByFile+", which is not affected", id.Text, line.Transfer.ID)
	}
}

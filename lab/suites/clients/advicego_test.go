//go:build clients

package clients

import (
	"encoding/json"
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
)

// goFields are the fields that the rows use.
type goFields struct {
	Parts []struct {
		From, To string
		Amount   client.Amount
	}
	Conditions       []struct{ Account, Min, Max string }
	From, To         string
	Amount, Increase client.Amount
	All              bool
	CompanyParts     bool `json:"company_parts"`
	Reference, Date  string
	EffectiveDate    string    `json:"effective_date"`
	ExpiresAt        time.Time `json:"expires_at"`
}

// sendInGo is the sender of the Go client. It reads errors as docs/guide/go.md does.
func sendInGo(t *testing.T, b *adviceBank, q adviceRequest) advice {
	err := callInGo(t, b.client.Client, q)
	b.answered(codeInGo(err))
	switch {
	case err == nil:
		return isDone
	case errors.Is(err, client.ErrUnknownOutcome), errors.Is(err, client.ErrUnavailable):
		return repeatIt
	case errors.Is(err, client.ErrCancelled):
		return calledOff
	case errors.Is(err, client.ErrRefused):
		return usedUp
	}
	return fixIt
}

// codeInGo returns the name that an error has over HTTP.
func codeInGo(err error) string {
	e, ok := errors.AsType[*client.Error](err)
	switch {
	case errors.Is(err, client.ErrCommitted):
		return "committed"
	case !ok:
		return ""
	case e.Cause == client.CauseHoldNotPlaced:
		return string(e.Cause)
	case e.Code == client.CodeRefused:
		return string(e.Reason)
	case e.Code == client.CodeUnknown:
		return "outcome_unknown"
	case e.Code == client.CodeUsage:
		return "invalid_request"
	}
	return e.Code
}

func callInGo(t *testing.T, c *client.Client, q adviceRequest) error {
	operation, arguments, text := adviceRequest{call: q.call, id: q.id}.parse()
	var f goFields
	require.NoError(t, json.Unmarshal([]byte(integerLiteral.ReplaceAllString(text, `"$1"`)), &f))
	ctx := t.Context()
	firstID := func(parse func(string) (client.ID, error)) client.ID {
		id, err := parse(arguments[0])
		require.NoError(t, err)
		return id
	}
	var err error
	switch operation {
	case "transfer":
		return transferInGo(t, c, q, &f)
	case "cancelTransfer":
		_, err = c.Cancel(ctx, firstID(client.TransferID))
	case "hold":
		hold := client.Hold{From: findAccount(t, c, f.From), To: findAccount(t, c, f.To), Amount: f.Amount, End: f.ExpiresAt}
		require.NoError(t, client.SetID(&hold, q.id))
		_, err = c.PlaceHold(ctx, hold)
	case "capture":
		capture := client.Capture{Hold: firstID(client.HoldID), From: findAccount(t, c, f.From), Amount: f.Amount}
		require.NoError(t, client.SetID(&capture, q.id))
		_, err = c.CaptureHold(ctx, capture)
	case "adjustHold":
		adjustment := client.Adjustment{Hold: firstID(client.HoldID), From: findAccount(t, c, f.From), Increase: f.Increase}
		require.NoError(t, client.SetID(&adjustment, q.id))
		_, err = c.AdjustHold(ctx, adjustment)
	case "refund":
		refund := client.Refund{Payment: firstID(client.TransferID), From: findAccount(t, c, f.From), Amount: f.Amount, All: f.All, CompanyParts: f.CompanyParts}
		require.NoError(t, client.SetID(&refund, q.id))
		_, err = c.Refund(ctx, refund)
	default:
		require.Fail(t, "callInGo lacks "+operation)
	}
	return err
}

func transferInGo(t *testing.T, c *client.Client, q adviceRequest, f *goFields) error {
	var parts []client.Part
	for _, p := range f.Parts {
		parts = append(parts, client.Part{From: findAccount(t, c, p.From), To: findAccount(t, c, p.To), Amount: p.Amount})
	}
	transfer := client.Transfer{From: parts[0].From, To: parts[0].To, Amount: parts[0].Amount, And: parts[1:],
		Note: client.Note{Reference: f.Reference, Date: f.Date}, EffectiveDate: f.EffectiveDate}
	for _, named := range f.Conditions {
		transfer.Conditions = append(transfer.Conditions, client.Condition{Account: findAccount(t, c, named.Account), Min: named.Min, Max: named.Max})
	}
	require.NoError(t, client.SetID(&transfer, q.id))
	if !q.inBatch {
		_, err := c.Transfer(t.Context(), transfer)
		return err
	}
	other := client.Transfer{From: 5, To: 6, Amount: client.Units(1)}
	require.NoError(t, client.SetID(&other, "companion"))
	_, err := c.TransferBatch(t.Context(), []client.Transfer{transfer, other})
	return err
}

// findAccount returns the account with a name or number, or 0 for no text.
func findAccount(t *testing.T, c *client.Client, text string) client.Account {
	account, err := client.ParseAccount(text)
	if err == nil || text == "" {
		return account
	}
	account, err = c.Find(t.Context(), text)
	require.NoError(t, err)
	return account
}

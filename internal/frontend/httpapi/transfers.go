package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
)

// transferAnswer is a transfer as the bank has it, and a line of the answer to a batch.
type transferAnswer struct {
	ID          string            `json:"id" doc:"The id as you sent it."`
	Key         client.ID         `json:"key" doc:"The bank's 26-character identifier of the transfer, by which other owners see it in statements and events. GET and DELETE accept it in place of the id. For retries, use your id."`
	Status      client.Outcome    `json:"status" enum:"committed,aborted,in-doubt,unknown" doc:"committed: the money moved. aborted: no money moved, and none will under this id. in-doubt: not every cluster has voted yet. unknown: retry with the same id."`
	Reason      client.Reason     `json:"reason,omitempty" doc:"Why the transfer was aborted."`
	CommittedAt time.Time         `json:"committed_at,omitzero" doc:"When the transfer committed, by the bank's clocks. The answer to the request, retries, GET, events and statements all have the same time. It can be absent from an answer during a rolling upgrade."`
	Parts       []part            `json:"parts,omitempty"`
	Hold        string            `json:"hold,omitempty" doc:"For a capture, the key of the hold that it was paid from. GET /v1/holds/{id} accepts it."`
	RefundOf    string            `json:"refund_of,omitempty"`
	Refunded    []client.Amount   `json:"refunded,omitempty" doc:"For a committed payment, what has been refunded of each part. Returned only by GET, and absent if a cluster of the payment does not respond."`
	Refundable  []client.Amount   `json:"refundable,omitempty" doc:"What is left to refund of each part. Present together with refunded."`
	Refunds     []refundSummary   `json:"refunds,omitempty" doc:"The payment's refunds, oldest first. Returned only by GET."`
	Reference   string            `json:"reference,omitempty"`
	Date        string            `json:"date,omitempty"`
	Metadata    map[string]string `json:"metadata,omitempty"`
	Steps       []step            `json:"steps,omitempty" doc:"What each cluster recorded about the transfer. Returned only by GET."`
	Problem     *Problem          `json:"problem,omitempty" doc:"In a batch response, the error of a transfer that is not reported as committed."`
	TextDiffers bool              `json:"text_differs,omitempty" doc:"True if the request had another reference, date or metadata than the stored ones, which the response has. The request succeeded: do not send it again under a new id."`
}

// step is one row that a cluster has written about a transfer.
type step struct {
	Time    time.Time `json:"time"`
	Cluster string    `json:"cluster" example:"C1"`
	client.Entry
	// Never set: Time tells it, and the transfer itself the others.
	TimeNs   *int64  `json:"time_ns,omitempty" hidden:"true"`
	CommitNs *int64  `json:"commit_ns,omitempty" hidden:"true"`
	Parts    []part  `json:"parts,omitempty" hidden:"true"`
	Text     *string `json:"text,omitempty" hidden:"true"`
}

const idForm = "^[A-Za-z0-9._:@-]{1,64}$"

// transferPath names a transfer.
type transferPath struct {
	ID string `path:"id" maxLength:"64" example:"order-4711:1" doc:"The transfer's id (1 to 64 letters, digits and . _ - : @) or its key."`
}

// transferRoutes adds what concerns one transfer.
func (a *API) transferRoutes(api huma.API) {
	route(api, huma.Operation{
		OperationID: "transfer", Method: http.MethodPut, Path: "/v1/transfers/{id}", Summary: "Send a transfer",
		Description: "Moves money between accounts atomically. If the outcome is unknown, retry the same request with the same id: the money moves at most once.",
		// The body has a stricter reader (decode.go).
		SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout,
	}, append(refusals(), codeIDConflict, codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), a.putTransfer)
	route(api, huma.Operation{
		OperationID: "getTransfer", Method: http.MethodGet, Path: "/v1/transfers/{id}", Summary: "Get a transfer",
		Description: "Queries every cluster for the transfer's outcome. 404 means that no cluster has seen the id yet, but a request in flight can still commit. " +
			"To rule that out, cancel the transfer.",
	}, []string{codeNoTransfer, codeBusy, codeUnavailable, codeConfigurations}, a.getTransfer)
	route(api, huma.Operation{
		OperationID: "cancelTransfer", Method: http.MethodDelete, Path: "/v1/transfers/{id}", Summary: "Cancel a transfer",
		Description: "Guarantees that no money will ever move under this id, even if a request is still in flight. Returns 409 if the transfer has already committed.",
	}, []string{codeCommitted, codeNoTransfer, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown}, a.deleteTransfer)
	route(api, huma.Operation{
		OperationID: "eraseTransferText", Method: http.MethodDelete, Path: "/v1/transfers/{id}/text", Summary: "Erase a transfer's reference and metadata",
		Description: eraseDescription,
	}, []string{codeNoTransfer, codeBusy, codeUnavailable, codeConfigurations}, a.eraseTransferText)
}

const eraseDescription = "Permanently erases the reference, date and metadata. The text of the id is erased too, so lists show the key instead, but the id still works for lookups and retries. The amounts and accounts are kept. Earlier backups still contain the erased fields."

func (a *API) eraseTransferText(ctx context.Context, in *transferPath) (*body[transferAnswer], error) {
	before, err := a.getTransfer(ctx, in)
	if err != nil {
		return nil, err
	}
	if _, err := a.bank.EraseText(ctx, before.Body.Key); err != nil {
		return nil, named(problemOf(err), in.ID)
	}
	return a.getTransfer(ctx, in)
}

// refusals are the codes with which the bank refuses a transfer for good.
func refusals() (list []string) {
	for _, code := range codes() {
		if meanings[code].Retry == retryNew {
			list = append(list, code)
		}
	}
	return list
}

// transferOrder is a request to move money.
type transferOrder struct {
	ID   string `path:"id" maxLength:"64" example:"order-4711:1" doc:"Your id for this transfer, which is its idempotency key: 1 to 64 letters, digits and . _ - : @. Use the same id for a retry, and a new id after a refusal."`
	Body order
}

func (a *API) putTransfer(ctx context.Context, in *transferOrder) (*body[transferAnswer], error) {
	id, err := idOf(ctx, kindTransfer, in.ID)
	if err == nil {
		err = checkParts(in.Body.Parts)
	}
	if err != nil {
		return nil, problemOf(err)
	}
	// A caller who goes away does not stop the transfer halfway: the clusters would have to finish it. The client's deadline
	// bounds it.
	ctx = context.WithoutCancel(ctx)
	ts := []client.Transfer{in.Body.transfer(id, in.ID)}
	if err := a.resolve(ctx, ts, [][]part{in.Body.Parts}); err != nil {
		return nil, named(a.refuseUnsent(ctx, id, err), in.ID)
	}
	r, err := a.bank.Transfer(ctx, ts[0])
	if r.RefusedLocally() {
		one := []client.Result{r}
		unconfirmed := a.confirmRefusals(ctx, one)
		if r, err = one[0], one[0].Err(); unconfirmed != nil {
			err = unconfirmed
		}
	}
	if r.Outcome != "" {
		a.observe(r)
	}
	if err != nil {
		return nil, named(a.problemOf(ctx, err), in.ID)
	}
	a.gateway(ctx).RestoreNotes(ctx, &r)
	return answer(answerOf(in.ID, in.Body.Parts, &r))
}

// Kinds of what an id names. Each kind has texts of its own.
const (
	kindTransfer = "transfer"
	kindHold     = "hold"
)

// noteOf keeps the id's text, if it is no id itself.
func noteOf(id client.ID, text, reference, date string, metadata map[string]string) client.Note {
	n := client.Note{Reference: reference, Date: date, Metadata: metadata}
	if own, err := client.ParseID(text); err != nil || own != id {
		n.ID = text
	}
	return n
}

func (o *order) transfer(id client.ID, text string) client.Transfer {
	return client.Transfer{ID: id, Note: noteOf(id, text, o.Reference, o.Date, o.Metadata)}
}

// resolve finds the accounts of transfers, and checks that the caller may pay from them.
func (a *API) resolve(ctx context.Context, ts []client.Transfer, parts [][]part) error {
	var texts []string
	for _, list := range parts {
		for i := range list {
			texts = append(texts, list[i].From, list[i].To)
		}
	}
	found, err := a.bank.FindAll(ctx, texts...)
	if err != nil {
		return err
	}
	for t, list := range parts {
		for i := range list {
			p := client.Part{From: found[0], To: found[1], Amount: list[i].Amount.units, Currency: list[i].Currency}
			found = found[2:]
			if i == 0 {
				ts[t].From, ts[t].To, ts[t].Amount, ts[t].Currency = p.From, p.To, p.Amount, p.Currency
				ts[t].All = list[i].Amount.all
			} else {
				ts[t].And = append(ts[t].And, p)
			}
			if err := a.mayPay(ctx, p.From); err != nil {
				return err
			}
		}
	}
	return nil
}

// refuseUnsent returns the problem of a request that was not sent. If an account does not exist, the
// id is used up first.
func (a *API) refuseUnsent(ctx context.Context, id client.ID, err error) *Problem {
	return problemOf(client.RefuseMissing(ctx, a.bank, id, err))
}

func isNoAccount(err error) bool { return errors.Is(err, client.ErrNoAccount) }

// confirmRefusals calls Gateway.ConfirmRefusals, and returns the problem of the transfers that it
// could not confirm.
func (a *API) confirmRefusals(ctx context.Context, results []client.Result) *Problem {
	err := a.gateway(ctx).ConfirmRefusals(ctx, results)
	if err == nil {
		return nil
	}
	if p := problemOf(err); p.Applied == appliedUnknown { // any other value would describe the lookup, not the transfer
		return p
	}
	return newProblem(codeUnavailable, "%v", err)
}

func (a *API) deleteTransfer(ctx context.Context, in *transferPath) (*body[transferAnswer], error) {
	if _, err := idOf(ctx, kindTransfer, in.ID); err != nil {
		return nil, err
	}
	r, err := a.gateway(ctx).Cancel(ctx, in.ID)
	if errors.Is(err, client.ErrNotSender) {
		key, _ := client.ParseID(in.ID)
		err = newProblem(codeForbidden, "transfer %s is not recorded as sent with a token of %s; to cancel your own transfer, use the id that you sent",
			key, callerOf(ctx).Owner)
	}
	if err != nil {
		return nil, named(problemOf(err), in.ID)
	}
	return answer(answerOf(in.ID, nil, &r))
}

func (a *API) getTransfer(ctx context.Context, in *transferPath) (*body[transferAnswer], error) {
	if _, err := idOf(ctx, kindTransfer, in.ID); err != nil {
		return nil, err
	}
	t, err := a.gateway(ctx).GetTransfer(ctx, in.ID)
	if err != nil {
		return nil, named(problemOf(err), in.ID)
	}
	out := transferAnswer{ID: in.ID, Key: t.Key, Status: t.Outcome, Reason: t.Reason, CommittedAt: t.CommittedAt, Parts: a.partsOf(ctx, t.Parts), Hold: t.Hold,
		Reference: t.Note.Reference, Date: t.Note.Date, Metadata: t.Note.Metadata}
	out.RefundOf = t.RefundOf
	a.addRefunds(ctx, &t, &out)
	for _, s := range t.Shards {
		for _, e := range s.Entries {
			// Both sides of a split have the rows from before it.
			same := func(x step) bool {
				return x.Row == e.Row && cmp.Or(x.WrittenBy, x.Cluster) == cmp.Or(e.WrittenBy, s.Cluster)
			}
			if !slices.ContainsFunc(out.Steps, same) {
				out.Steps = append(out.Steps, step{Time: time.Unix(0, e.TimeNs).UTC(), Cluster: s.Cluster, Entry: e})
			}
		}
	}
	slices.SortStableFunc(out.Steps, func(a, b step) int { return a.Time.Compare(b.Time) })
	return answer(out)
}

// partsOf tells parts with the names of their accounts.
func (a *API) partsOf(ctx context.Context, parts []client.Part) (out []part) {
	names := a.names(ctx, parts)
	for _, p := range parts {
		out = append(out, part{From: names[p.From], To: names[p.To], Amount: recordedAmount(p.Amount), Currency: p.Currency})
	}
	return out
}

func (a *API) names(ctx context.Context, parts []client.Part) map[client.Account]string {
	var all []client.Account
	for _, p := range parts {
		all = append(all, p.From, p.To)
	}
	return a.bank.Names(ctx, all...)
}

// named adds a transfer's id to a problem.
func named(p *Problem, id string) *Problem {
	p.ID = id
	return p
}

// answerOf tells how a transfer ended, with the parts as they were sent. The same request again gets the same answer, so there is nothing of this
// moment in it. The caller has passed r to RestoreNotes.
func answerOf(id string, parts []part, r *client.Result) transferAnswer {
	note := &r.Transfer.Note
	if r.Transfer.All && len(parts) == 1 {
		parts[0].Amount = recordedAmount(r.Transfer.Amount)
	}
	return transferAnswer{ID: id, Key: r.Transfer.ID, Status: r.Outcome, Reason: r.Reason, CommittedAt: r.CommittedAt, Parts: parts,
		Reference: note.Reference, Date: note.Date, Metadata: note.Metadata, TextDiffers: r.TextDiffers}
}

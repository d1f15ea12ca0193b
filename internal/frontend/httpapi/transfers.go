package httpapi

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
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
	CommittedAt time.Time         `json:"committed_at,omitzero" doc:"When the transfer committed, by the bank's clock. Returned by GET and in events."`
	Parts       []part            `json:"parts,omitempty"`
	Hold        string            `json:"hold,omitempty" doc:"For a capture, the key of the hold that it was paid from. GET /v1/holds/{id} accepts it."`
	Reference   string            `json:"reference,omitempty"`
	Date        string            `json:"date,omitempty"`
	Metadata    map[string]string `json:"metadata,omitempty"`
	Steps       []step            `json:"steps,omitempty" doc:"What each cluster recorded about the transfer. Returned only by GET."`
	Problem     *Problem          `json:"problem,omitempty" doc:"In a batch response, the error of a transfer that is not reported as committed."`
}

// step is one row that a cluster has written about a transfer.
type step struct {
	Time    time.Time `json:"time"`
	Cluster string    `json:"cluster" example:"C1"`
	client.Entry
	// Never set: Time tells it, and the transfer itself the others.
	TimeNs *int64  `json:"time_ns,omitempty" hidden:"true"`
	Parts  []part  `json:"parts,omitempty" hidden:"true"`
	Text   *string `json:"text,omitempty" hidden:"true"`
}

// rowCommit is the kind of the row in which a cluster notes that a transfer between clusters is over.
const rowCommit = "commit"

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

const eraseDescription = "Permanently erases the reference, date and metadata. The amounts, accounts and id are kept. Earlier backups still contain the erased fields."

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
		return nil, named(a.settled(ctx, id, err), in.ID)
	}
	r, err := a.bank.Transfer(ctx, ts[0])
	if unasked(&r) {
		one := []client.Result{r}
		untold := a.recall(ctx, one)
		if r, err = one[0], one[0].Err(); untold != nil {
			err = untold
		}
	}
	if r.Outcome != "" {
		a.observe(r)
	}
	if err != nil {
		return nil, named(a.problemOf(ctx, err), in.ID)
	}
	a.restoreText(ctx, &r)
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
			p := client.Part{From: found[0], To: found[1], Amount: list[i].Amount, Currency: list[i].Currency}
			found = found[2:]
			if i == 0 {
				ts[t].From, ts[t].To, ts[t].Amount, ts[t].Currency = p.From, p.To, p.Amount, p.Currency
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

// settled is the problem of a transfer whose accounts could not be found. "It will never be applied" is true only once its id is used up: the account
// may be opened one day, and a copy of the request be on its way.
func (a *API) settled(ctx context.Context, id client.ID, err error) *Problem {
	if isNoAccount(err) {
		if r, failed := a.bank.Refuse(ctx, id, client.ReasonNoAccount); errors.Is(failed, client.ErrCommitted) {
			// What has moved was another payment.
			conflict := client.Result{Transfer: client.Transfer{ID: id}, Outcome: client.Aborted, Reason: client.ReasonIDConflict}
			return problemOf(conflict.Err())
		} else if failed != nil && r.Outcome != client.Aborted {
			return problemOf(failed)
		}
	}
	return problemOf(err)
}

func isNoAccount(err error) bool { return errors.Is(err, client.ErrNoAccount) }

// unasked reports whether a transfer was refused since this server's configuration lacks an account. Nobody in the bank was asked.
func unasked(r *client.Result) bool { return r.Outcome == client.Aborted && r.Kind == "" }

// recall asks the bank about the transfers that are unasked, and corrects their results: the configuration may be wrong, and another
// server may have moved the money already. A problem says that the bank does not tell: then they are unknown.
func (a *API) recall(ctx context.Context, results []client.Result) *Problem {
	var ts []client.Transfer
	var places []int
	for i := range results {
		if unasked(&results[i]) {
			ts, places = append(ts, results[i].Transfer), append(places, i)
		}
	}
	if ts == nil {
		return nil
	}
	known, err := a.bank.LookUp(ctx, ts)
	if err != nil {
		for i, place := range places {
			results[place] = client.Result{Transfer: ts[i], Outcome: client.Unknown}
		}
		p := problemOf(err)
		if p.Applied != appliedUnknown { // that would be about the question, not about the transfer
			p = newProblem(codeUnavailable, "%v", err)
		}
		return p
	}
	for i, place := range places {
		switch r := &results[place]; {
		case known[i].Result.Outcome == client.Committed:
			*r = known[i].Result
		case known[i].Other != nil:
			r.Reason = client.ReasonIDConflict
		}
	}
	return nil
}

func (a *API) deleteTransfer(ctx context.Context, in *transferPath) (*body[transferAnswer], error) {
	id, err := idOf(ctx, kindTransfer, in.ID)
	if err != nil {
		return nil, err
	}
	if key, bad := client.ParseID(in.ID); bad == nil && key != id { // an owner may mean the key that he was shown, also that of a payment to him
		sent, err := a.hasSent(ctx, key)
		if err != nil {
			return nil, named(problemOf(err), in.ID)
		}
		p := (*Problem)(nil)
		switch before, err := a.getTransfer(ctx, in); {
		case sent:
			id = key
		case errors.As(err, &p) && p.Code != codeNoTransfer:
			return nil, p
		case err != nil || before.Body.Key != key:
		case before.Body.Status == client.Committed:
			return nil, named(problemOf(client.ErrCommitted), in.ID)
		default:
			return nil, named(newProblem(codeForbidden, "transfer %s is not recorded as sent with a token of %s; to cancel your own transfer, use the id that you sent",
				key, callerOf(ctx).Owner), in.ID)
		}
	}
	r, err := a.bank.Cancel(context.WithoutCancel(ctx), id)
	if errors.Is(err, client.ErrCommitted) {
		if _, none := a.bank.SelectHold(ctx, client.HoldQuery{ID: id}); none == nil || errors.Is(none, client.ErrHoldAmbiguous) {
			err = client.ErrNotFound
		}
	}
	if err != nil {
		return nil, named(problemOf(err), in.ID)
	}
	return answer(answerOf(in.ID, nil, &r))
}

// hasSent reports whether the caller's owner has sent a transfer: its text then has what the key was made of.
func (a *API) hasSent(ctx context.Context, key client.ID) (bool, error) {
	r, err := a.bank.GetTransfer(ctx, key)
	note := client.ParseNote(r.Text)
	sent := err == nil && note.SentID(callerOf(ctx).Owner, key.String()) != key.String()
	if err == nil && !sent && r.Error != nil { // a silent cluster may know
		err = r.Error
	}
	return sent, err
}

func (a *API) getTransfer(ctx context.Context, in *transferPath) (*body[transferAnswer], error) {
	id, err := idOf(ctx, kindTransfer, in.ID)
	if err != nil {
		return nil, err
	}
	r, err := a.bank.GetTransfer(ctx, id)
	own := callerOf(ctx).Owner == "" || err == nil && r.Outcome != client.NotFound
	if other, bad := client.ParseID(in.ID); err == nil && r.Outcome == client.NotFound && bad == nil && other != id {
		id = other // a statement has shown this key to the owner, and somebody else has sent the transfer
		r, err = a.bank.GetTransfer(ctx, id)
	}
	parts := []client.Part(nil)
	switch {
	case err != nil:
	case r.Error != nil: // a cluster is silent that may know more
		err = r.Error
	case r.Outcome == client.NotFound || placesHold(&r):
		err = client.ErrNotFound
	default:
		parts, err = a.touches(ctx, r.Parts)
		switch {
		case err != nil || own && len(r.Parts) == 0: // it was cancelled before anybody knew what it moves
		case callerOf(ctx).Owner != "" && len(parts) == 0, !own && r.Outcome != client.Committed && a.mayPay(ctx, parts[0].From) != nil:
			err = client.ErrNotFound // what others tried to pay is not his to know
		}
	}
	if err != nil {
		return nil, named(problemOf(err), in.ID)
	}
	note := client.ParseNote(r.Text)
	out := transferAnswer{ID: in.ID, Key: id, Status: r.Outcome, Reason: r.Reason, Parts: a.partsOf(ctx, parts), Hold: r.Hold, Steps: []step{},
		Reference: note.Reference, Date: note.Date, Metadata: note.Metadata}
	for _, s := range r.Shards {
		for _, e := range s.Entries {
			at := time.Unix(0, e.TimeNs).UTC()
			// The last vote commits a transfer, not the row that says so later.
			if out.Status == client.Committed && e.Kind != rowCommit && at.After(out.CommittedAt) {
				out.CommittedAt = at
			}
			if callerOf(ctx).Owner == "" {
				out.Steps = append(out.Steps, step{Time: at, Cluster: s.Cluster, Entry: e})
			}
		}
	}
	slices.SortStableFunc(out.Steps, func(a, b step) int { return a.Time.Compare(b.Time) })
	return answer(out)
}

// placesHold reports whether a record is that of a hold. No money has moved by it.
func placesHold(r *client.TransferRecord) bool {
	for _, s := range r.Shards {
		for _, e := range s.Entries {
			if strings.HasPrefix(e.Kind, "hold") {
				return true
			}
		}
	}
	return false
}

// partsOf tells parts with the names of their accounts.
func (a *API) partsOf(ctx context.Context, parts []client.Part) (out []part) {
	names := a.names(ctx, parts)
	for _, p := range parts {
		out = append(out, part{From: names[p.From], To: names[p.To], Amount: p.Amount, Currency: p.Currency})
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
// moment in it. The caller has passed r to restoreText.
func answerOf(id string, parts []part, r *client.Result) transferAnswer {
	note := &r.Transfer.Note
	return transferAnswer{ID: id, Key: r.Transfer.ID, Status: r.Outcome, Reason: r.Reason, Parts: parts,
		Reference: note.Reference, Date: note.Date, Metadata: note.Metadata}
}

package httpapi

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
)

// holdBank is the part of Bank that the routes of holds use.
type holdBank interface {
	PlaceHold(ctx context.Context, h client.Hold) (client.Result, error)
	CaptureHold(ctx context.Context, q client.Capture) (client.Result, error)
	ReleaseHoldFrom(ctx context.Context, id client.ID, from client.Account) (client.HoldInfo, error)
	SelectHold(ctx context.Context, q client.HoldQuery) (client.HoldInfo, error)
	Holds(ctx context.Context, a client.Account, before uint64) (holds []client.HoldInfo, next uint64, err error)
	IncomingHolds(ctx context.Context, q client.IncomingQuery) (holds []client.HoldInfo, next string, err error)
	ExtendHold(ctx context.Context, q client.Extension) (client.HoldInfo, error)
}

// holdOrder sets money aside.
type holdOrder struct {
	_         struct{}          `additionalProperties:"false"`
	From      string            `json:"from" minLength:"1" maxLength:"64" example:"user-42:eur" doc:"The payer: the account whose money is set aside."`
	To        string            `json:"to" minLength:"1" maxLength:"64" example:"hotel:eur" doc:"The payee. Captures pay this account unless they name another."`
	Amount    client.Amount     `json:"amount" pattern:"^[1-9][0-9]*$" maxLength:"39" example:"8000" doc:"The amount to set aside, in minor units."`
	ExpiresAt time.Time         `json:"expires_at" doc:"When the uncaptured amount becomes available again, rounded down to the second. A retry must send the same time."`
	Reference string            `json:"reference,omitempty" maxLength:"140"`
	Date      string            `json:"date,omitempty" pattern:"^([0-9]{4}-[0-9]{2}-[0-9]{2})?$"`
	Metadata  map[string]string `json:"metadata,omitempty"`
}

// captureOrder pays out of a hold.
type captureOrder struct {
	_         struct{}          `additionalProperties:"false"`
	Amount    client.Amount     `json:"amount" pattern:"^[1-9][0-9]*$" maxLength:"39" example:"6200" doc:"The amount to pay from the hold, in minor units."`
	To        string            `json:"to,omitempty" minLength:"1" maxLength:"64" doc:"The account to pay. The default is the hold's payee."`
	Parts     []part            `json:"parts,omitempty" maxItems:"15" doc:"Up to 15 additional movements, such as a fee. They are applied atomically with the capture."`
	Release   bool              `json:"release_rest,omitempty" doc:"If true, the rest of the hold is released after the capture."`
	Reference string            `json:"reference,omitempty" maxLength:"140"`
	Date      string            `json:"date,omitempty" pattern:"^([0-9]{4}-[0-9]{2}-[0-9]{2})?$"`
	Metadata  map[string]string `json:"metadata,omitempty"`
}

// holdAnswer is a hold as the bank has it.
type holdAnswer struct {
	ID          string            `json:"id" doc:"The id as you sent it."`
	Key         string            `json:"key" doc:"The bank's 26-character identifier of the hold. It is accepted in place of the id."`
	Status      string            `json:"status" enum:"held,ended"`
	From        string            `json:"from"`
	To          string            `json:"to"`
	Currency    string            `json:"currency,omitempty"`
	Amount      string            `json:"amount" doc:"The amount originally set aside."`
	Captured    string            `json:"captured" doc:"The amount captured so far."`
	Reserved    string            `json:"reserved" doc:"The amount reserved by captures that are in progress."`
	Rest        string            `json:"rest" doc:"The amount still held. For a hold that has ended, the amount returned to the payer."`
	ExpiresAt   time.Time         `json:"expires_at"`
	PlacedAt    time.Time         `json:"placed_at,omitzero" doc:"When the hold was placed, by the bank's clock."`
	EndedBy     string            `json:"ended_by,omitempty" doc:"Only in a hold_ended event: why the hold ended."`
	Reference   string            `json:"reference,omitempty"`
	Date        string            `json:"date,omitempty"`
	Metadata    map[string]string `json:"metadata,omitempty"`
	TextDiffers bool              `json:"text_differs,omitempty" doc:"True if the request had another reference, date or metadata than the stored ones, which the response has. The request succeeded: do not send it again under a new id."`
}

// HoldPath names a hold.
type HoldPath struct {
	ID string `path:"id" maxLength:"64" example:"booking-12" doc:"The hold's id: 1 to 64 letters, digits and . _ - : @. An existing hold can also be named by its key."`
}

// HoldRef names an existing hold.
type HoldRef struct {
	HoldPath
	From string `query:"from" maxLength:"64" doc:"The payer's account. It is required only if holds of several payers have this id."`
}

type holdsAnswer struct {
	Holds []holdAnswer `json:"holds" nullable:"false" doc:"The active holds, newest first."`
	Next  string       `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page."`
}

func (a *API) holdRoutes(api huma.API) {
	rare := []string{codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown}
	sent := huma.Operation{SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout}
	place, capture := sent, sent
	place.OperationID, place.Method, place.Path, place.Summary = "hold", http.MethodPut, "/v1/holds/{id}", "Place a hold"
	place.Description = "Sets money aside for a payee. The payer's available amount decreases and its balance is unchanged. " +
		"A hold for a payee that is closed or does not allow credits is accepted; only a capture to that payee is refused. If the outcome is unknown, retry with the same id."
	route(api, place, append(refusals(), codeIDConflict, codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), a.putHold)
	capture.OperationID, capture.Method, capture.Path, capture.Summary = "capture", http.MethodPut, "/v1/holds/{id}/captures/{capture}", "Capture a hold"
	capture.Description = "Pays all or part of the held amount. A hold can be captured several times, and ends when nothing is left. A token with an owner can capture only holds of which that owner is the payee. " +
		"A capture is a transfer, so GET /v1/transfers/{capture} returns it."
	route(api, capture, append(refusals(), codeNoHold, codeHoldAmbiguous, codeIDConflict, codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), a.putCapture)
	route(api, huma.Operation{
		OperationID: "releaseHold", Method: http.MethodPut, Path: "/v1/holds/{id}/release", Summary: "Release a hold",
		Description: "Ends the hold and makes the uncaptured amount available to the payer again. It waits for captures that are in progress.",
	}, append(rare, codeNoHold, codeHoldAmbiguous), a.putRelease)
	route(api, huma.Operation{
		OperationID: "getHold", Method: http.MethodGet, Path: "/v1/holds/{id}", Summary: "Get a hold",
		Description: "Returns the hold, whether it is active or has ended.",
	}, append(rare, codeNoHold, codeHoldAmbiguous), a.getHold)
	route(api, huma.Operation{
		OperationID: "eraseHoldText", Method: http.MethodDelete, Path: "/v1/holds/{id}/text", Summary: "Erase a hold's reference and metadata",
		Description: eraseDescription + " If several holds have this id, it applies to all of them.",
	}, append(rare, codeNoHold), a.eraseHoldText)
	route(api, huma.Operation{
		OperationID: "listHolds", Method: http.MethodGet, Path: "/v1/accounts/{account}/holds", Summary: "List an account's holds",
		Description: "Lists the active holds of which the account is the payer.",
	}, []string{codeNoAccount, codeBusy, codeUnavailable, codeConfigurations}, a.listHolds)
	a.incomingHoldsRoute(api)
	a.extendHoldRoute(api)
}

func (a *API) putHold(ctx context.Context, in *struct {
	HoldPath
	Body holdOrder
}) (*body[holdAnswer], error) {
	id, err := idOf(ctx, kindHold, in.ID)
	b := &in.Body
	switch {
	case err != nil:
		return nil, err
	case b.From == "" || b.To == "" || b.Amount.IsZero() || b.ExpiresAt.IsZero():
		return nil, invalid("a hold requires from, to, a positive amount and expires_at")
	}
	ctx = context.WithoutCancel(ctx)
	found, err := a.bank.FindAll(ctx, b.From, b.To)
	if err == nil {
		err = a.mayPay(ctx, found[0])
	}
	if err != nil {
		return nil, named(a.refuseUnsent(ctx, id, err), in.ID)
	}
	r, err := a.bank.PlaceHold(ctx, client.Hold{ID: id, From: found[0], To: found[1], Amount: b.Amount, End: b.ExpiresAt,
		Note: noteOf(id, in.ID, b.Reference, b.Date, b.Metadata)})
	if r.Outcome != "" {
		a.observe(r)
	}
	if r.RefusedLocally() { // another server may have placed it
		return nil, named(a.refuseUnsent(ctx, id, err), in.ID)
	}
	if err != nil {
		return nil, named(a.problemOf(ctx, err), in.ID)
	}
	out, err := a.holdAnswer(ctx, client.HoldQuery{ID: id, From: found[0]}, in.ID)
	if err == nil {
		out.Body.TextDiffers = r.TextDiffers
	}
	return out, err
}

// hold finds the hold that a request refers to, among those that the caller may see. q carries what
// else the request says about it. payee reports whether the caller may capture and release it.
func (a *API) hold(ctx context.Context, ref *HoldRef, q client.HoldQuery) (h client.HoldInfo, id client.ID, payee bool, err error) {
	if _, err = idOf(ctx, kindHold, ref.ID); err != nil {
		return h, id, false, err
	}
	if ref.From != "" {
		var found []client.Account
		if found, err = a.bank.FindAll(ctx, ref.From); err == nil {
			q.From = found[0]
		}
	}
	g := a.gateway(ctx)
	if err == nil {
		h, id, err = g.SelectHold(ctx, ref.ID, q)
	}
	if err == nil {
		payee, err = g.MayCapture(ctx, h)
	}
	switch {
	case err == nil:
		return h, id, payee, nil
	case !errors.Is(err, client.ErrNoHold) && !isNoAccount(err):
		p := problemOf(err)
		if p.Code == codeHoldAmbiguous {
			p.Detail += " with the query parameter from"
		}
		return h, id, false, p
	case ref.From != "": // the same answer whether or not the account exists
		return h, id, false, newProblem(codeNoHold, "there is no hold %s on account %s", ref.ID, ref.From)
	}
	return h, id, false, newProblem(codeNoHold, "there is no hold %s", ref.ID)
}

func (a *API) putCapture(ctx context.Context, in *struct {
	HoldRef
	Capture string `path:"capture" maxLength:"64" example:"booking-12:1" doc:"Your id for this capture, which is its idempotency key. Use the same id for a retry, and a new id after a refusal."`
	Body    captureOrder
}) (*body[transferAnswer], error) {
	b := &in.Body
	id, err := idOf(ctx, kindTransfer, in.Capture)
	if err == nil && b.Amount.IsZero() {
		err = invalid("a capture requires a positive amount")
	}
	if err == nil && len(b.Parts) > 0 {
		if err = checkParts(b.Parts); err == nil && b.Parts[0].Amount.all {
			err = errAllAmongParts()
		}
	}
	if err != nil {
		return nil, err
	}
	ctx = context.WithoutCancel(ctx)
	which := client.HoldQuery{Capture: id, Amount: b.Amount}
	if b.To != "" {
		if to, err := a.bank.FindAll(ctx, b.To); err == nil { // an error is reported below
			which.PayTo = to[0]
		}
	}
	h, hold, payee, err := a.hold(ctx, &in.HoldRef, which)
	switch p := (*Problem)(nil); {
	case errors.As(err, &p) && p.Code == codeNoHold:
		if errors.Is(client.RefuseMissing(ctx, a.bank, id, client.ErrNoHold), client.ErrNoHold) {
			p = newProblem(string(client.ReasonNoHold), "%s", p.Detail)
		}
		return nil, named(p, in.Capture)
	case err != nil:
		return nil, err
	case !payee:
		return nil, newProblem(codeForbidden, "only the payee of a hold can capture it")
	case b.To == "":
		b.To = h.To
	}
	texts := []string{b.To}
	for i := range b.Parts {
		texts = append(texts, b.Parts[i].From, b.Parts[i].To)
	}
	found, err := a.bank.FindAll(ctx, texts...)
	if err != nil {
		return nil, named(a.refuseUnsent(ctx, id, err), in.Capture)
	}
	payer := h.Payer()
	q := client.Capture{ID: id, Hold: hold, From: payer, To: found[0], Amount: b.Amount, Note: noteOf(id, in.Capture, b.Reference, b.Date, b.Metadata)}
	from := []client.Account{}
	if callerOf(ctx).Owner != "" {
		from = append(from, found[0]) // whoever captures captures for himself
	}
	for i := range b.Parts {
		q.And = append(q.And, client.Part{From: found[2*i+1], To: found[2*i+2], Amount: b.Parts[i].Amount.units, Currency: b.Parts[i].Currency})
		from = append(from, found[2*i+1])
	}
	if err := a.mayPay(ctx, from...); err != nil {
		return nil, err
	}
	r, err := a.bank.CaptureHold(ctx, q)
	if r.Outcome != "" {
		a.observe(r)
	}
	if err == nil && b.Release {
		_, err = a.bank.ReleaseHoldFrom(ctx, hold, payer)
	}
	if err != nil {
		return nil, named(a.problemOf(ctx, err), in.Capture)
	}
	first := part{From: a.bank.Names(ctx, payer)[payer], To: a.bank.Names(ctx, found[0])[found[0]], Amount: recordedAmount(b.Amount), Currency: client.Currency(h.Currency)}
	a.gateway(ctx).RestoreNotes(ctx, &r)
	out := answerOf(in.Capture, slices.Concat([]part{first}, b.Parts), &r)
	out.Hold = hold.String()
	return answer(out)
}

func (a *API) putRelease(ctx context.Context, in *HoldRef) (*body[holdAnswer], error) {
	ctx = context.WithoutCancel(ctx)
	h, id, payee, err := a.hold(ctx, in, client.HoldQuery{})
	switch {
	case err != nil:
		return nil, err
	case !payee:
		return nil, newProblem(codeForbidden, "only the payee of a hold can release it")
	}
	if h, err = a.bank.ReleaseHoldFrom(ctx, id, h.Payer()); err != nil {
		return nil, named(problemOf(err), in.ID)
	}
	return answer(a.told(ctx, []client.HoldInfo{h}, in.ID)[0])
}

func (a *API) getHold(ctx context.Context, in *HoldRef) (*body[holdAnswer], error) {
	h, _, _, err := a.hold(ctx, in, client.HoldQuery{})
	if err != nil {
		return nil, err
	}
	return answer(a.told(ctx, []client.HoldInfo{h}, in.ID)[0])
}

// eraseHoldText erases the text of every hold with the id, so it accepts an ambiguous id and
// responds with the first hold. Tokens with an owner cannot use this route.
func (a *API) eraseHoldText(ctx context.Context, in *HoldRef) (*body[holdAnswer], error) {
	seen := 0
	first := func(client.HoldInfo) (bool, error) {
		seen++
		return seen == 1, nil
	}
	h, id, _, err := a.hold(ctx, in, client.HoldQuery{Visible: first})
	if err != nil {
		return nil, err
	}
	if _, err := a.bank.EraseText(ctx, id); err != nil {
		return nil, named(problemOf(err), in.ID)
	}
	return a.holdAnswer(ctx, client.HoldQuery{ID: id, From: h.Payer()}, in.ID)
}

func (a *API) holdAnswer(ctx context.Context, q client.HoldQuery, text string) (*body[holdAnswer], error) {
	h, err := a.bank.SelectHold(ctx, q)
	if err != nil {
		return nil, named(problemOf(err), text)
	}
	return answer(a.told(ctx, []client.HoldInfo{h}, text)[0])
}

// told tells holds with the names of their accounts. id is as the caller has sent it; "": he has not.
func (a *API) told(ctx context.Context, holds []client.HoldInfo, id string) []holdAnswer {
	var all []client.Account
	for _, h := range holds {
		all = append(all, h.Payer(), h.Payee())
	}
	names, out := a.bank.Names(ctx, all...), make([]holdAnswer, len(holds))
	for i, h := range holds {
		note := client.ParseNote(h.Text)
		out[i] = holdAnswer{ID: h.ID, Key: h.ID, Status: h.Status, From: names[all[2*i]], To: names[all[2*i+1]], Currency: h.Currency, Amount: h.Amount,
			Captured: h.Captured, Reserved: h.Reserved, Rest: h.Rest, ExpiresAt: time.Unix(h.End, 0).UTC(), Reference: note.Reference, Date: note.Date, Metadata: note.Metadata}
		out[i].ID = note.SentID(callerOf(ctx).Owner, h.ID) // others know it by its key
		if h.PlacedNs != 0 {
			out[i].PlacedAt = time.Unix(0, h.PlacedNs).UTC()
		}
		if id != "" {
			out[i].ID = id
		}
	}
	return out
}

func (a *API) listHolds(ctx context.Context, in *struct {
	AccountPath
	After string `query:"after" pattern:"^[0-9]{0,18}$" doc:"The 'next' value of the previous page."`
}) (*body[holdsAnswer], error) {
	account, err := a.account(ctx, in.Account)
	if err != nil {
		return nil, err
	}
	before, _ := strconv.ParseUint(in.After, 10, 64) // "": the first page
	holds, next, err := a.bank.Holds(ctx, account, before)
	if err != nil {
		return nil, readProblem(err)
	}
	out := holdsAnswer{Holds: a.told(ctx, holds, "")}
	if next > 0 {
		out.Next = strconv.FormatUint(next, 10)
	}
	return answer(out)
}

package httpapi

import (
	"cmp"
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
)

// holdOrder is the body of a request to place a hold.
type holdOrder struct {
	_         struct{}          `additionalProperties:"false"`
	From      string            `json:"from" minLength:"1" maxLength:"64" example:"user-42:eur" doc:"The payer: the account whose money is set aside."`
	To        string            `json:"to" minLength:"1" maxLength:"64" example:"hotel:eur" doc:"The payee. Captures pay this account unless they name another."`
	Amount    client.Amount     `json:"amount" pattern:"^[1-9][0-9]*$" maxLength:"39" example:"8000" doc:"The amount to set aside, in minor units."`
	ExpiresAt time.Time         `json:"expires_at" doc:"When the uncaptured amount becomes available again, rounded down to the second. A retry must send the same time."`
	Reference string            `json:"reference,omitempty" maxLength:"140"`
	Date      string            `json:"date,omitempty" pattern:"^([0-9]{4}-[0-9]{2}-[0-9]{2})?$"`
	Metadata  map[string]string `json:"metadata,omitempty"`
	Force     bool              `json:"force,omitempty"`
	UpTo      bool              `json:"up_to,omitempty" doc:"If true, as much of the amount as is available is set aside, and the hold is refused only if that is nothing. It cannot be combined with force."`
}

// captureOrder is the body of a request to capture a hold.
type captureOrder struct {
	_         struct{}          `additionalProperties:"false"`
	Amount    client.Amount     `json:"amount" pattern:"^[1-9][0-9]*$" maxLength:"39" example:"6200" doc:"The amount to pay from the hold, in minor units."`
	To        string            `json:"to,omitempty" minLength:"1" maxLength:"64" doc:"The account to pay. The default is the hold's payee."`
	Parts     []bank.Part       `json:"parts,omitempty" maxItems:"15" doc:"Up to 15 additional movements, such as a fee. They are applied atomically with the capture."`
	Release   bool              `json:"release_rest,omitempty" doc:"If true, the rest of the hold is released after the capture. With force, a hold that has not been placed yet is cancelled."`
	Reference string            `json:"reference,omitempty" maxLength:"140"`
	Date      string            `json:"date,omitempty" pattern:"^([0-9]{4}-[0-9]{2}-[0-9]{2})?$"`
	Metadata  map[string]string `json:"metadata,omitempty"`

	Conditions []bank.Condition `json:"conditions,omitempty" maxItems:"4"`

	EffectiveDate string `json:"effective_date,omitempty"`
	Force         bool   `json:"force,omitempty" doc:"If true, the amount is paid like a forced transfer, even if the hold is too small, has ended or does not exist. It requires from, to and the right accounts, and allows 14 additional parts."`
	From          string `json:"from,omitempty" minLength:"1" maxLength:"64" doc:"The payer's account, in place of the query parameter."`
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
	Holds []bank.Hold `json:"holds" nullable:"false" doc:"The active holds, newest first."`
	Next  string      `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page."`
	bank.MissingNames
}

func (a *API) holdRoutes(api huma.API) {
	rare := []string{codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown}
	sent := huma.Operation{SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout}
	place, capture := sent, sent
	place.OperationID, place.Method, place.Path, place.Summary = "hold", http.MethodPut, "/v1/holds/{id}", "Place a hold"
	place.Description = "Sets money aside for a payee. The payer's available amount decreases and its balance is unchanged. " +
		"A new hold for a closed payee is refused, unless it is forced or the payee's cluster does not answer. " +
		"If the payee does not allow credits, only a capture is refused. If the outcome is unknown, retry with the same id."
	route(api, place, append(refusals(), codeIDConflict, codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), withMissingNames(a.putHold))
	capture.OperationID, capture.Method, capture.Path, capture.Summary = "capture", http.MethodPut, "/v1/holds/{id}/captures/{capture}", "Capture a hold"
	capture.Description = "Pays all or part of the held amount. A hold can be captured several times, and ends when nothing is left. A token with an owner can capture only holds of which that owner is the payee. " +
		"A capture is a transfer, so GET /v1/transfers/{capture} returns it."
	route(api, capture, append(refusals(), codeNoHold, codeHoldAmbiguous, codeIDConflict, codeReferenceDiffers, codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), withMissingNames(a.putCapture))
	route(api, huma.Operation{
		OperationID: "releaseHold", Method: http.MethodPut, Path: "/v1/holds/{id}/release", Summary: "Release a hold",
		Description: "Ends the hold and makes the uncaptured amount available to the payer again. It waits for captures that are in progress.",
	}, append(rare, codeNoHold, codeHoldAmbiguous), withMissingNames(a.putRelease))
	route(api, huma.Operation{
		OperationID: "getHold", Method: http.MethodGet, Path: "/v1/holds/{id}", Summary: "Get a hold",
		Description: "Returns the hold with its adjustments, also if it has ended or was declined or cancelled. Only the status held means that money is set aside.",
	}, append(rare, codeNoHold, codeHoldAmbiguous), withMissingNames(a.getHold))
	route(api, huma.Operation{
		OperationID: "eraseHoldText", Method: http.MethodDelete, Path: "/v1/holds/{id}/text", Summary: "Erase a hold's reference and metadata",
		Description: eraseDescription + " It includes the hold's adjustments, its captures and their refunds, also refused ones. If several holds have this id, it applies to all of them. " +
			"If the hold was declined or cancelled, or never arrived, its text and that of its forced captures are erased too, but the response is 404.",
		Middlewares: huma.Middlewares{mayTakeLong},
	}, append(rare, codeNoHold), withMissingNames(a.eraseHoldText))
	route(api, huma.Operation{
		OperationID: "listHolds", Method: http.MethodGet, Path: "/v1/accounts/{account}/holds", Summary: "List an account's holds",
		Description: "Lists the active holds of which the account is the payer.",
	}, []string{codeNoAccount, codeBusy, codeUnavailable, codeConfigurations}, withMissingNames(a.listHolds))
	a.incomingHoldsRoute(api)
	a.extendHoldRoute(api)
	a.adjustHoldRoutes(api)
}

func (a *API) putHold(ctx context.Context, in *struct {
	HoldPath
	Body holdOrder
}) (*body[bank.Hold], error) {
	who, b := callerOf(ctx), &in.Body
	id, err := validID(who.HoldID(in.ID))
	switch {
	case err != nil:
		return nil, err
	case b.From == "" || b.To == "" || b.Amount.IsZero() || b.ExpiresAt.IsZero():
		return nil, invalid("a hold requires from, to, a positive amount and expires_at")
	case b.UpTo && b.Force:
		return nil, invalid("up_to cannot be combined with force")
	}
	h, err := a.payments.PlaceHold(context.WithoutCancel(ctx), who, bank.HoldOrder{ID: id, End: b.ExpiresAt, UpTo: b.UpTo, Force: b.Force,
		Part: bank.Part{From: b.From, To: b.To, Amount: bank.Amount{Units: b.Amount}}, Note: noteOf(b.Reference, b.Date, b.Metadata)})
	return answerFor(in.ID, h, err)
}

// valid converts a reference to a hold, or returns the problem of its id.
func (in *HoldRef) valid(who bank.Caller) (bank.HoldRef, error) {
	_, err := validID(who.HoldID(in.ID))
	return bank.HoldRef{ID: in.ID, From: in.From}, err
}

// onHold answers a request about an existing hold.
func onHold(ctx context.Context, in *HoldRef, do func(context.Context, bank.Caller, bank.HoldRef) (bank.Hold, error)) (*body[bank.Hold], error) {
	ref, err := in.valid(callerOf(ctx))
	if err != nil {
		return nil, err
	}
	h, err := do(ctx, callerOf(ctx), ref)
	return answerFor(in.ID, h, err)
}

func (a *API) putCapture(ctx context.Context, in *struct {
	HoldRef
	Capture string `path:"capture" maxLength:"64" example:"booking-12:1" doc:"Your id for this capture, which is its idempotency key. Use the same id for a retry, and a new id after a refusal other than cancelled."`
	Body    captureOrder
}) (*body[bank.Payment], error) {
	who, b := callerOf(ctx), &in.Body
	o := bank.CaptureOrder{To: b.To, Amount: bank.Amount{Units: b.Amount}, Parts: b.Parts, ReleaseRest: b.Release, Note: noteOf(b.Reference, b.Date, b.Metadata),
		Conditions: b.Conditions, EffectiveDate: b.EffectiveDate, Force: b.Force}
	var err error
	if o.ID, err = validID(who.TransferID(in.Capture)); err == nil && b.Amount.IsZero() {
		err = invalid("a capture requires a positive amount")
	}
	if err == nil && len(b.Parts) > 0 {
		err = checkParts(b.Parts)
	}
	if err == nil {
		o.Hold, err = in.valid(who)
	}
	if err != nil {
		return nil, err
	}
	if b.From != "" && in.From != "" && b.From != in.From {
		return nil, invalid("from differs between the query and the body; give it once")
	}
	o.Hold.From = cmp.Or(b.From, in.From)
	p, err := a.payments.Capture(context.WithoutCancel(ctx), who, o)
	return answerFor(in.Capture, p, err)
}

func (a *API) putRelease(ctx context.Context, in *HoldRef) (*body[bank.Hold], error) {
	return onHold(context.WithoutCancel(ctx), in, a.payments.ReleaseHold)
}

func (a *API) getHold(ctx context.Context, in *HoldRef) (*body[bank.Hold], error) {
	return onHold(ctx, in, a.payments.HoldDetails)
}

func (a *API) eraseHoldText(ctx context.Context, in *HoldRef) (*body[bank.Hold], error) {
	return onHold(ctx, in, a.payments.EraseHoldText)
}

func (a *API) listHolds(ctx context.Context, in *struct {
	AccountPath
	After string `query:"after" pattern:"^[0-9]{0,18}$" doc:"The 'next' value of the previous page."`
}) (*body[holdsAnswer], error) {
	before, _ := strconv.ParseUint(in.After, 10, 64) // an empty cursor gives 0, the first page
	holds, next, err := a.payments.Holds(ctx, callerOf(ctx), in.Account, before)
	out := holdsAnswer{Holds: holds}
	if next > 0 {
		out.Next = strconv.FormatUint(next, 10)
	}
	return answerRead(out, err)
}

package httpapi

import (
	"cmp"
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
)

// adjustmentOrder changes the amount of a hold.
type adjustmentOrder struct {
	_         struct{}          `additionalProperties:"false"`
	Increase  *client.Amount    `json:"increase,omitempty" maxLength:"39" example:"1500" doc:"The amount to add, in minor units. It is set aside in full, or refused."`
	Decrease  *client.Amount    `json:"decrease,omitempty" maxLength:"39" doc:"The amount to give back, in minor units. If it is all that is left or more, the hold ends."`
	Force     bool              `json:"force,omitempty" doc:"If true, an increase skips the checks of funds and freezes. It requires the right accounts."`
	Reference string            `json:"reference,omitempty" maxLength:"140"`
	Date      string            `json:"date,omitempty"`
	Metadata  map[string]string `json:"metadata,omitempty"`
}

func (a *API) adjustHoldRoutes(api huma.API) {
	route(api, huma.Operation{
		OperationID: "adjustHold", Method: http.MethodPut, Path: "/v1/holds/{id}/adjustments/{adjustment}", Summary: "Increase or decrease a hold",
		Description: "Changes the hold's amount, at most once per id. A refused increase leaves the hold as it was. If the hold has not arrived yet, " +
			"the response is hold_not_placed and the id stays unused. A token with an owner can increase a hold only as its payer, and decrease it only as its payee.",
		SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout,
	}, append(refusals(), codeHoldNotPlaced, codeHoldAmbiguous, codeIDConflict, codeTooLarge, codeMediaType, codeSlow,
		codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), a.putAdjustment)
	route(api, huma.Operation{
		OperationID: "cancelHold", Method: http.MethodDelete, Path: "/v1/holds/{id}", Summary: "Cancel a hold",
		Description: "Releases the hold if it is active. If it has not arrived yet, it will be refused with cancelled. " +
			"A token with an owner can only release a hold of which that owner is the payee.",
	}, []string{codeNoHold, string(client.ReasonNoAccount), codeIDConflict, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown}, withMissingNames(a.deleteHold))
}

func (a *API) putAdjustment(ctx context.Context, in *struct {
	HoldRef
	Adjustment string `path:"adjustment" maxLength:"64" example:"booking-12:minibar" doc:"Your id for this adjustment, which is its idempotency key. It must differ from the ids of all transfers and of the adjustments of other holds."`
	Body       adjustmentOrder
}) (*body[bank.Adjustment], error) {
	who, b := callerOf(ctx), &in.Body
	amount := cmp.Or(b.Increase, b.Decrease)
	switch {
	case (b.Increase == nil) == (b.Decrease == nil) || amount.IsZero():
		return nil, invalid("an adjustment requires exactly one of increase and decrease, with a positive amount")
	case b.Force && b.Decrease != nil:
		return nil, invalid("only an increase can be forced")
	}
	id, err := validID(who.TransferID(in.Adjustment))
	if err != nil {
		return nil, err
	}
	hold, err := in.valid(who)
	if err != nil {
		return nil, err
	}
	adjusted, err := a.payments.AdjustHold(context.WithoutCancel(ctx), who, bank.AdjustmentOrder{ID: id, Hold: hold,
		Amount: bank.Amount{Units: *amount}, Decrease: b.Decrease != nil, Force: b.Force, Note: noteOf(b.Reference, b.Date, b.Metadata)})
	return answerFor(in.Adjustment, adjusted, err)
}

func (a *API) deleteHold(ctx context.Context, in *struct {
	HoldPath
	From string `query:"from" required:"true" minLength:"1" maxLength:"64" example:"user-42:eur" doc:"The payer's account."`
}) (*body[bank.Hold], error) {
	return onHold(context.WithoutCancel(ctx), &HoldRef{HoldPath: in.HoldPath, From: in.From}, a.payments.CancelHold)
}

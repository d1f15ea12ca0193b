package httpapi

import (
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
)

// holdExtension moves the expiry of a hold.
type holdExtension struct {
	_         struct{}  `additionalProperties:"false"`
	ExpiresAt time.Time `json:"expires_at" doc:"The new expiry, rounded down to the second. It must not be earlier than the current one."`
}

func (a *API) extendHoldRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "extendHold", Method: http.MethodPut, Path: "/v1/holds/{id}/expiry", Summary: "Extend a hold",
		Description: "Makes an active hold expire later. Repeating the request changes nothing. A hold that has ended or expired cannot be extended, " +
			"but a request for the expiry that it already has returns 200 with its status, which can be ended. " +
			"A token with an owner can extend only holds of which that owner is the payer.",
		SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout,
	}, []string{
		codeNoHold, codeHoldAmbiguous, string(client.ReasonNoHold), string(client.ReasonNoDebits),
		codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown,
	}, withMissingNames(a.putExpiry))
}

func (a *API) putExpiry(ctx context.Context, in *struct {
	HoldRef
	Body holdExtension
}) (*body[bank.Hold], error) {
	if in.Body.ExpiresAt.IsZero() {
		return nil, invalid("an extension requires expires_at")
	}
	return onHold(context.WithoutCancel(ctx), &in.HoldRef, func(ctx context.Context, who bank.Caller, ref bank.HoldRef) (bank.Hold, error) {
		return a.payments.ExtendHold(ctx, who, ref, in.Body.ExpiresAt)
	})
}

package httpapi

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/serverapi/errcode"
)

// transferAnswer is a payment in the response to a batch. The document has one schema for both.
type transferAnswer struct {
	bank.Payment
	Problem *Problem `json:"problem,omitempty" doc:"In a batch response, the error of a transfer that is not reported as committed."`
	// Conflict is not a Problem, because the SDKs of 0.11.0 send a result with one again.
	Conflict string `json:"conflict,omitempty" doc:"In a batch response, the code reference_differs if the id has paid with another reference or date, which the result has. This request has moved no money. If it is a different payment, it needs a new id."`
}

const idForm = "^[A-Za-z0-9._:@-]{1,64}$"

// transferPath names a transfer.
type transferPath struct {
	ID string `path:"id" maxLength:"64" example:"order-4711:1" doc:"The transfer's id (1 to 64 letters, digits and . _ - : @) or its key."`
}

// transferRoutes adds the routes that send, look up and cancel a transfer, and erase its text.
func (a *API) transferRoutes(api huma.API) {
	route(api, huma.Operation{
		OperationID: "transfer", Method: http.MethodPut, Path: "/v1/transfers/{id}", Summary: "Send a transfer",
		Description: "Moves money between accounts atomically. If the outcome is unknown, retry the same request with the same id: the money moves at most once.",
		// decode validates the body more strictly than huma would.
		SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout,
	}, append(refusals(), codeIDConflict, codeReferenceDiffers, codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), a.putTransfer)
	route(api, huma.Operation{
		OperationID: "getTransfer", Method: http.MethodGet, Path: "/v1/transfers/{id}", Summary: "Get a transfer",
		Description: "Queries every cluster for the transfer's outcome. 404 means that no cluster has seen the id yet, but a request in flight can still commit. " +
			"To rule that out, cancel the transfer. If no transfer has the id, it may name a line of a payment file, unless it is a number or the token has an owner.",
	}, []string{codeNoTransfer, codeBusy, codeUnavailable, codeConfigurations}, withMissingNames(onTransfer(a.payments.Payment)))
	route(api, huma.Operation{
		OperationID: "cancelTransfer", Method: http.MethodDelete, Path: "/v1/transfers/{id}", Summary: "Cancel a transfer",
		Description: "Guarantees that no money will ever move under this id, even if a request is still in flight. Returns 409 if the transfer has already committed, or the line of a payment file that the id names.",
	}, []string{codeCommitted, codeNoTransfer, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown}, onTransfer(a.payments.Cancel))
	route(api, huma.Operation{
		OperationID: "eraseTransferText", Method: http.MethodDelete, Path: "/v1/transfers/{id}/text", Summary: "Erase a transfer's reference and metadata",
		Description: eraseDescription + " It includes the payment's refunds and reversals, also refused ones.",
		Middlewares: huma.Middlewares{mayTakeLong},
	}, []string{codeNoTransfer, codeBusy, codeUnavailable, codeConfigurations}, withMissingNames(onTransfer(a.payments.EraseText)))
}

const eraseDescription = "Permanently erases the reference, date and metadata. The text of the id is erased too, so lists show the key instead, but the id still works for lookups and retries. The amounts and accounts are kept. Earlier backups still contain the erased fields. " +
	"It reads the history since then, which takes long in a large bank. After an error, repeat the request."

// refusals returns the codes with which the bank refuses a transfer permanently.
func refusals() (list []string) {
	for _, code := range errcode.Codes() {
		if errcode.Of(code).Final() {
			list = append(list, code)
		}
	}
	return list
}

// transferOrder is a request to move money.
type transferOrder struct {
	ID   string `path:"id" maxLength:"64" example:"order-4711:1" doc:"Your id for this transfer, which is its idempotency key: 1 to 64 letters, digits and . _ - : @. Use the same id for a retry, and a new id after a refusal other than cancelled."`
	Body order
}

func (a *API) putTransfer(ctx context.Context, in *transferOrder) (*body[bank.Payment], error) {
	who, b := callerOf(ctx), &in.Body
	id, err := validID(who.TransferID(in.ID))
	if err == nil {
		err = checkParts(b.Parts)
	}
	if err != nil {
		return nil, err
	}
	// The transfer continues if the caller disconnects, because the clusters would otherwise have
	// to recover it. The client's deadline still limits it.
	p, err := a.payments.Pay(context.WithoutCancel(ctx), who, bank.Order{ID: id, Parts: b.Parts, Note: noteOf(b.Reference, b.Date, b.Metadata),
		EffectiveDate: b.EffectiveDate, Overdraw: b.Overdraw, Forced: b.Force, Conditions: b.Conditions})
	return answerFor(in.ID, p, err)
}

func noteOf(reference, date string, metadata map[string]string) client.Note {
	return client.Note{Reference: reference, Date: date, Metadata: metadata}
}

// onTransfer returns the handler of a request that consists of a transfer's id.
func onTransfer(do func(context.Context, bank.Caller, string) (bank.Payment, error)) func(context.Context, *transferPath) (*body[bank.Payment], error) {
	return func(ctx context.Context, in *transferPath) (*body[bank.Payment], error) {
		if _, err := validID(callerOf(ctx).TransferID(in.ID)); err != nil {
			return nil, err
		}
		p, err := do(ctx, callerOf(ctx), in.ID)
		return answerFor(in.ID, p, err)
	}
}

// named adds a transfer's id to a problem.
func named(p *Problem, id string) *Problem {
	p.ID = id
	return p
}

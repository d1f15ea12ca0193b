package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
)

// refundOrder pays back all or part of a payment.
type refundOrder struct {
	_         struct{}          `additionalProperties:"false"`
	Amount    *bank.Amount      `json:"amount,omitempty" maxLength:"39" example:"1250" doc:"What the owner who paid gets back, in minor units. Every other part, such as a fee, is refunded in proportion. If several owners paid, it is what the payer of the first part gets back, and is refused as amount_ambiguous unless that payer paid the most and no part between company accounts goes back. The value all refunds everything that is left, like the field all."`
	Total     *client.Amount    `json:"total,omitempty" maxLength:"39" doc:"What all owners who paid get back together, in minor units. It is divided among them in proportion."`
	Amounts   []client.Amount   `json:"amounts,omitempty" minItems:"1" maxItems:"16" doc:"The amount to refund of each part, in the order of the payment's parts. A 0 leaves that part out."`
	All       bool              `json:"all,omitempty" doc:"If true, refunds what is left of every part. For the parts between two company accounts, see company_parts."`
	Reference string            `json:"reference,omitempty" maxLength:"140"`
	Date      string            `json:"date,omitempty" pattern:"^([0-9]{4}-[0-9]{2}-[0-9]{2})?$"`
	Metadata  map[string]string `json:"metadata,omitempty"`

	Conditions []bank.Condition `json:"conditions,omitempty" maxItems:"4"`

	EffectiveDate string `json:"effective_date,omitempty"`
	Overdraw      bool   `json:"overdraw,omitempty"`
	Force         bool   `json:"force,omitempty"`
	CompanyParts  *bool  `json:"company_parts,omitempty" doc:"If true, the parts between two company accounts are refunded too. If the token may refund them, a refund that would leave them is refused as amount_ambiguous, unless this is false. It is not needed with amounts, or if the payment has no other parts."`
}

// refundRequest is a request to refund a payment.
type refundRequest struct {
	ID     string `path:"id" maxLength:"64" example:"order-4711:1" doc:"The payment's id or key. A token with an owner needs the key for a payment that it did not send."`
	Refund string `path:"refund" maxLength:"64" example:"order-4711:refund-1" doc:"Your id for this refund, which is its idempotency key. It must differ from the ids of all your other transfers. Use the same id for a retry, and a new id after a refusal other than cancelled."`
	From   string `query:"from" maxLength:"64" doc:"The payer's account, or the payee's if a company account paid. It is required only if several payments have this id."`
	Body   refundOrder
}

func (a *API) refundRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "refund", Method: http.MethodPut, Path: "/v1/transfers/{id}/refunds/{refund}", Summary: "Refund a payment",
		Description: "Pays back all or part of a committed payment. Send exactly one of amount, total, amounts and all. The refunds of a part never add up to more than that part. " +
			"A token with an owner can refund only the parts that this owner received. Refunding a part that a company account received, " +
			"such as a fee, requires the right accounts, or the right refund if that account is refundable and has not passed money on, in this payment, to one that is not. " +
			"A payment in which no part involves a customer requires accounts. A refund is a transfer, so GET /v1/transfers/{refund} returns it.",
		SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout,
	}, append(refusals(), codePaymentAmbiguous, codeAmountAmbiguous, codeIDConflict, codeReferenceDiffers, codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), withMissingNames(a.putRefund))
}

func (a *API) putRefund(ctx context.Context, in *refundRequest) (*body[bank.Payment], error) {
	who := callerOf(ctx)
	o, err := in.order(who)
	if err != nil {
		return nil, named(problemOf(err), in.Refund)
	}
	p, err := a.payments.Refund(context.WithoutCancel(ctx), who, o) // as in putTransfer
	if err != nil {
		return nil, named(refundProblem(who, err), in.Refund)
	}
	return answer(p)
}

// order validates a request and converts it.
func (in *refundRequest) order(who bank.Caller) (o bank.RefundOrder, err error) {
	b := &in.Body
	o = bank.RefundOrder{Payment: in.ID, From: in.From, Amount: bank.Amount{All: b.All}, Note: noteOf(b.Reference, b.Date, b.Metadata),
		EffectiveDate: b.EffectiveDate, Overdraw: b.Overdraw, Forced: b.Force, Conditions: b.Conditions, CompanyParts: b.CompanyParts}
	if _, err = validID(who.TransferID(in.ID)); err == nil {
		o.ID, err = validID(who.TransferID(in.Refund))
	}
	if b.Amounts != nil {
		o.Amounts = make([]bank.Amount, len(b.Amounts))
	}
	for i, units := range b.Amounts {
		o.Amounts[i].Units = units
	}
	if b.Total != nil {
		o.Total.Units = *b.Total
	}
	switch {
	case err != nil:
	case b.Total != nil && b.Total.IsZero():
		err = invalid("total: must be a positive whole number of minor units, such as \"1250\"")
	case b.Amount == nil:
	case b.All && b.Amount.All:
		err = invalid("send only one of amount, total, amounts and all")
	case !b.Amount.All && b.Amount.Units.IsZero():
		err = invalid("amount: must be \"all\" or a positive whole number of minor units, such as \"1250\"")
	default: // the client refuses an amount beside all
		o.Amount = bank.Amount{Units: b.Amount.Units, All: b.Amount.All || b.All}
	}
	return o, err
}

func refundProblem(who bank.Caller, err error) *Problem {
	p := problemOf(err)
	switch e := (*client.Error)(nil); {
	case p.Code == string(client.ReasonNoPayment) && who.Owner != "": // whether or not it exists
		p.Detail += "; if another caller sent the payment, use its key, which is in your statement and in GET /v1/transfers"
	case errors.Is(err, client.ErrRefundExceeded) && errors.As(err, &e):
		p.Refundable = e.Available.String()
	}
	return p
}

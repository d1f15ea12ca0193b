package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
)

// refundBank is the part of Bank that refunds use.
type refundBank interface {
	Refund(ctx context.Context, q client.Refund) (client.Result, error)
	Refunds(ctx context.Context, q client.RefundQuery) (client.Refunds, error)
}

// refundsTimeout bounds how long a GET of a payment waits for its refunds.
const refundsTimeout = 5 * time.Second

// refundOrder pays back all or part of a payment.
type refundOrder struct {
	_         struct{}          `additionalProperties:"false"`
	Amount    *partAmount       `json:"amount,omitempty" maxLength:"39" example:"1250" doc:"What the payer gets back, in minor units. If the payment has several parts, each of them, such as a fee, is refunded in proportion to what is left of it. The value all refunds everything that is left, like the field all."`
	Amounts   []client.Amount   `json:"amounts,omitempty" minItems:"1" maxItems:"16" doc:"The amount to refund of each part, in the order of the payment's parts. A 0 leaves that part out."`
	All       bool              `json:"all,omitempty" doc:"If true, refunds what is left of every part."`
	Reference string            `json:"reference,omitempty" maxLength:"140"`
	Date      string            `json:"date,omitempty" pattern:"^([0-9]{4}-[0-9]{2}-[0-9]{2})?$"`
	Metadata  map[string]string `json:"metadata,omitempty"`
}

// refundSummary is a refund as its payment lists it.
type refundSummary struct {
	ID          string          `json:"id" doc:"The refund's id, or its key if another owner sent it."`
	Key         client.ID       `json:"key" doc:"The bank's identifier of the refund. GET /v1/transfers/{id} accepts it."`
	Status      client.Outcome  `json:"status" doc:"committed, or in-doubt while the refund is in progress."`
	CommittedAt time.Time       `json:"committed_at,omitzero" doc:"When the refund committed, by the bank's clock."`
	Amounts     []client.Amount `json:"amounts" doc:"What it pays back of each part, in the order of the payment's parts."`
	Parts       []part          `json:"parts"`
	Reference   string          `json:"reference,omitempty"`
}

// refundRequest is a request to refund a payment.
type refundRequest struct {
	ID     string `path:"id" maxLength:"64" example:"order-4711:1" doc:"The payment's id or key. A token with an owner needs the key for a payment that it did not send."`
	Refund string `path:"refund" maxLength:"64" example:"order-4711:refund-1" doc:"Your id for this refund, which is its idempotency key. It must differ from the ids of all your other transfers. Use the same id for a retry, and a new id after a refusal."`
	From   string `query:"from" maxLength:"64" doc:"The payer's account, or the payee's if one of the bank's own accounts paid. It is required only if several payments have this id."`
	Body   refundOrder
}

func (a *API) refundRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "refund", Method: http.MethodPut, Path: "/v1/transfers/{id}/refunds/{refund}", Summary: "Refund a payment",
		Description: "Pays back all or part of a committed payment. Send exactly one of amount, amounts and all. The refunds of a part never add up to more than that part. " +
			"A token with an owner can refund only the parts that this owner received. Refunding a part that one of the bank's own accounts received, " +
			"such as a fee, requires the right accounts. A refund is a transfer, so GET /v1/transfers/{refund} returns it.",
		SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout,
	}, append(refusals(), codePaymentAmbiguous, codeAmountAmbiguous, codeIDConflict, codeTooLarge, codeMediaType, codeSlow, codeBusy, codeUnavailable, codeConfigurations, codeOutcomeUnknown), a.putRefund)
}

func (a *API) putRefund(ctx context.Context, in *refundRequest) (*body[transferAnswer], error) {
	ctx = context.WithoutCancel(ctx) // as in putTransfer
	q, err := a.refundOf(ctx, in)
	if err != nil {
		return nil, named(a.refundProblem(ctx, err), in.Refund)
	}
	r, err := a.gateway(ctx).Refund(ctx, a.bank, in.ID, q)
	if r.Outcome != "" {
		a.observe(r)
	}
	if err != nil {
		return nil, named(a.refundProblem(ctx, err), in.Refund)
	}
	a.gateway(ctx).RestoreNotes(ctx, &r)
	t := &r.Transfer
	parts := append([]client.Part{{From: t.From, To: t.To, Amount: t.Amount, Currency: t.Currency}}, t.And...)
	out := answerOf(in.Refund, a.partsOf(ctx, parts), &r)
	out.RefundOf = r.RefundOf.String()
	return answer(out)
}

// refundOf validates a request and converts it, except for the payment's id.
func (a *API) refundOf(ctx context.Context, in *refundRequest) (q client.Refund, err error) {
	b := &in.Body
	if _, err = idOf(ctx, kindTransfer, in.ID); err != nil {
		return q, err
	}
	if q.ID, err = idOf(ctx, kindTransfer, in.Refund); err != nil {
		return q, err
	}
	q.Amounts, q.All, q.Note = b.Amounts, b.All, noteOf(q.ID, in.Refund, b.Reference, b.Date, b.Metadata)
	switch {
	case b.Amount == nil:
	case b.Amount.all && b.All:
		return q, invalid("send only one of amount, amounts and all")
	case b.Amount.all:
		q.All = true
	case b.Amount.units.IsZero():
		return q, invalid("amount: must be \"all\" or a positive whole number of minor units, such as \"1250\"")
	default:
		q.Amount = b.Amount.units
	}
	q.Allow = func(from client.Account) error { return a.mayRefund(ctx, from) }
	if in.From != "" {
		found, err := a.bank.FindAll(ctx, in.From)
		if isNoAccount(err) { // the same answer whether or not the account exists
			missing := &client.Error{Code: client.CodeRefused, Reason: client.ReasonNoPayment}
			missing.Message = (&client.Result{Reason: missing.Reason}).Why()
			err = client.RefuseMissing(ctx, a.bank, q.ID, missing)
		}
		if err != nil {
			return q, err
		}
		q.From = found[0]
	}
	return q, nil
}

// mayRefund is mayPay for the account that received a part of a payment.
func (a *API) mayRefund(ctx context.Context, from client.Account) error {
	err := a.mayPay(ctx, from)
	if p := (*Problem)(nil); errors.As(err, &p) && p.Code == codeForbidden && from.OfBank() {
		p.Detail += "; to refund only the other parts, send amounts with a 0 for the part that " + a.bank.Names(ctx, from)[from] + " received"
	}
	return err
}

func (a *API) refundProblem(ctx context.Context, err error) *Problem {
	if errors.Is(err, client.ErrNotPayee) {
		return newProblem(codeForbidden, "token %s can refund only what the accounts of %s have received", callerOf(ctx).Name, callerOf(ctx).Owner)
	}
	p := a.problemOf(ctx, err)
	switch e := (*client.Error)(nil); {
	case p.Code == codePaymentAmbiguous:
		p.Detail += " with the query parameter from"
	case p.Code == string(client.ReasonNoPayment) && callerOf(ctx).Owner != "": // whether or not it exists
		p.Detail += "; if another caller sent the payment, use its key, which is in your statement and in GET /v1/transfers"
	case errors.Is(err, client.ErrRefundExceeded) && errors.As(err, &e):
		p.Refundable = e.Available.String()
	}
	return p
}

// addRefunds adds the refunds of a committed payment to its answer. If they cannot be read, it adds
// nothing, because the payment's outcome must still be reported.
func (a *API) addRefunds(ctx context.Context, t *client.VisibleTransfer, out *transferAnswer) {
	if t.Outcome != client.Committed || t.RefundOf != "" || len(t.Parts) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, refundsTimeout)
	defer cancel()
	owner := callerOf(ctx).Owner
	all, err := a.bank.Refunds(ctx, client.RefundQuery{Payment: t.Key, From: t.Parts[0].Customer(), Owner: owner})
	if err != nil {
		return
	}
	out.Refunded, out.Refundable = all.Refunded, all.Refundable
	for _, r := range all.Refunds {
		out.Refunds = append(out.Refunds, refundSummary{
			ID: r.Note.SentID(owner, r.ID.String()), Key: r.ID, Status: r.Outcome, CommittedAt: r.CommittedAt,
			Amounts: r.Amounts, Parts: a.partsOf(ctx, r.Parts), Reference: r.Note.Reference,
		})
	}
}

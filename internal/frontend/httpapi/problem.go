package httpapi

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/serverapi/errcode"
	"raftbank/internal/text/excerpt"
)

// Codes of problems that have no client.Reason. Package errcode says what each means.
const (
	codeInvalid          = "invalid_request"
	codeUnauthorized     = "unauthorized"
	codeForbidden        = "forbidden"
	codeNoRoute          = "no_such_path"
	codeNoAccount        = "account_not_found"
	codeNoHold           = "hold_not_found"
	codeHoldAmbiguous    = "hold_ambiguous"
	codeHoldNotPlaced    = string(client.CauseHoldNotPlaced)
	codePaymentAmbiguous = string(client.ReasonPaymentAmbiguous)
	codeAmountAmbiguous  = string(client.ReasonAmountAmbiguous)
	codeNoCurrency       = "currency_not_found"
	codeNoTransfer       = "transfer_not_found"
	codeNoAudit          = "audit_not_found"
	codeNotAcceptable    = "not_acceptable"
	codeMethod           = "method_not_allowed"
	codeSlow             = "request_too_slow"
	codeCommitted        = "committed"
	codeReferenceDiffers = "reference_differs"
	codeOtherBank        = "other_bank"
	codePrecondition     = "precondition_failed"
	codeTooLarge         = "request_too_large"
	codeHeadersTooLarge  = "headers_too_large"
	codeMediaType        = "unsupported_media_type"
	codeBusy             = "too_many_requests"
	codeInternal         = "internal"
	codeUnavailable      = "unavailable"
	codeOutcomeUnknown   = "outcome_unknown"
	codeConfigurations   = "configurations_differ"
	codeMoneyIsMissing   = "violation"
	codeIDConflict       = string(client.ReasonIDConflict)
	jsonContentType      = "application/json"
	problemContentType   = "application/problem+json"
	retryAfterSeconds    = "1"
	maxProblemsInDetail  = 5
)

// Problem is an error response in the format of RFC 9457.
type Problem struct {
	Title   string `json:"title" doc:"A short description of the code. The wording can change."`
	Status  int    `json:"status" doc:"The HTTP status code."`
	Code    string `json:"code" doc:"Identifies the error. Codes never change."`
	Detail  string `json:"detail,omitempty" doc:"A description of this occurrence, for people. The wording can change."`
	Applied string `json:"applied" enum:"no,yes,unknown" doc:"Whether the request moved money. no: it did not and never will. yes: the transfer has committed. unknown: this request, or an earlier copy of it, may have been applied."`
	Retry   string `json:"retry" enum:"same_id,new_id,no" doc:"What to do next. same_id: retry the same request. new_id: this id is used up, and the refusal is final. Whether to try again under a new id is your decision, except that the code cancelled means that the payment was called off. no: the request will fail again until you fix the cause; keep its id."`
	ID      string `json:"id,omitempty" doc:"The id of the transfer or hold, as you sent it."`
	// Details of a refusal, as of the time when the transfer was refused.
	Account    string `json:"account,omitempty" doc:"The account that caused the refusal."`
	Available  string `json:"available,omitempty" doc:"With insufficient_funds, the amount that the account had available when the transfer was refused."`
	Refundable string `json:"refundable,omitempty" doc:"With refund_exceeded, what is left to refund: to the payer, or of the part that the detail names if the request has amounts."`

	StoredReference string `json:"stored_reference,omitempty" doc:"With reference_differs, the reference with which the id has paid."`
	StoredDate      string `json:"stored_date,omitempty" doc:"With reference_differs, the date with which the id has paid."`

	Resume string `json:"resume,omitempty" doc:"With other_bank, if this bank has lost events before the position, through a restore or damage: the position from which to continue without missing an event."`

	allow    string // the Allow header of a 405
	anyToken bool   // a 403 that the caller would get with any other token too
}

// newProblem returns a Problem with the title, status and retry advice of code. It panics if the
// code is unknown.
func newProblem(code, format string, args ...any) *Problem {
	m := errcode.Of(code)
	if !m.Known() {
		panic("httpapi: no meaning for the code " + code)
	}
	return &Problem{Title: m.Title, Status: m.Status, Code: code, Detail: excerpt.Message(fmt.Sprintf(format, args...)), Applied: m.Applied, Retry: m.Retry}
}

// forbiddenForAnyToken refuses a request for a reason other than the caller's token.
func forbiddenForAnyToken(format string, args ...any) *Problem {
	p := newProblem(codeForbidden, format, args...)
	p.anyToken = true
	return p
}

// invalid returns the Problem for a malformed request.
func invalid(format string, args ...any) *Problem { return newProblem(codeInvalid, format, args...) }

// problemOf converts an error of package client or bank to a Problem.
func problemOf(err error) *Problem {
	e, p := (*client.Error)(nil), (*Problem)(nil)
	switch {
	case errors.As(err, &p):
		return p
	case errors.As(err, new(*bank.ForbiddenError)):
		return newProblem(codeForbidden, "%v", err)
	case errors.As(err, new(*bank.HoldNotFoundError)):
		return newProblem(codeNoHold, "%v", err)
	case errors.Is(err, client.ErrNotFound):
		return newProblem(codeNoTransfer, "%v. Repeating this lookup does not settle it: if you sent it and got no response, send the transfer again with the same id", err)
	case errors.Is(err, client.ErrCommitted):
		return newProblem(codeCommitted, "%v", err)
	case errors.Is(err, client.ErrClosed):
		return newProblem(codeUnavailable, "this server is shutting down; retry the request")
	case !errors.As(err, &e):
		return newProblem(codeInternal, "%v", err)
	}
	p = newProblem(codeOf(e), "%s", e.Message)
	p.StoredReference = e.StoredReference
	p.StoredDate = e.StoredDate
	if e.Detail != "" && (e.Code == client.CodeUnavailable || e.Code == client.CodeUsage) {
		p.Detail = excerpt.Message(e.Detail) // omits "not applied": an earlier attempt may have been applied
	}
	if e.Code == client.CodeUnknown && e.Shard != 0 && !strings.Contains(e.Message, e.Detail) {
		p.Detail = excerpt.Message("outcome unknown: " + e.Detail + "; to find out, repeat the request")
	}
	if e.Cause == client.CauseQuota {
		p.Detail = "the id is not used up yet, because the quota on cancellations was reached; repeat the request with the same id"
	}
	if e.Cause == client.CauseOvertaken {
		row := errcode.Of(p.Code).Overtaken()
		p.Applied, p.Retry = row.Applied, row.Retry
	}
	if e.Code == client.CodeUnauthorised {
		p.Detail = "the bank rejected the client server's own token, not yours; its operator must replace that token: " + p.Detail
		p.anyToken = true
	}
	switch {
	case e.Reason == client.ReasonInsufficientFunds && e.Account != 0:
		p.Account, p.Available = e.Account.String(), e.Available.String()
	case e.Account != 0:
		p.Account = e.Account.String()
	}
	if named, ok := errors.AsType[*bank.AccountError](err); ok {
		p.Account, p.Detail = named.Account, excerpt.Message(named.Error())
	}
	if retried, ok := errors.AsType[*bank.RetriedError](err); ok {
		p.Detail = retried.Error()
		p.Retry = errcode.RetryNo
	}
	if p.Code == codeHoldAmbiguous || p.Code == codePaymentAmbiguous {
		p.Detail += " with the query parameter from"
	}
	if errors.Is(err, client.ErrCurrencyNeeded) {
		p.Detail += " with the query parameter currency"
	}
	return p
}

// codeOf returns the problem code for an error of the client.
func codeOf(e *client.Error) string {
	if e.Cause == client.CauseQuota {
		return codeBusy
	}
	switch e.Code {
	case client.CodeUnavailable:
		if e.Cause == client.CauseHoldNotPlaced {
			return codeHoldNotPlaced
		}
		return codeUnavailable
	case client.CodeUnknown:
		return codeOutcomeUnknown
	case client.CodeUsage:
		if e.OtherConfiguration() {
			return codeConfigurations
		}
		return codeInvalid
	case client.CodeUnauthorised:
		return codeForbidden // the bank rejected this server's own token, not the caller's
	case client.CodeReferenceDiffers:
		return codeReferenceDiffers
	case client.CodeViolation:
		return codeMoneyIsMissing
	case client.CodeRefused:
		if e.Reason == "" {
			return codeInvalid
		}
		if errcode.Of(e.Reason).Known() {
			return string(e.Reason)
		}
	}
	return codeInternal
}

// Error implements error.
func (p *Problem) Error() string { return p.Code + ": " + p.Detail }

// GetStatus implements huma.StatusError.
func (p *Problem) GetStatus() int { return p.Status }

// ContentType implements huma.ContentTypeFilter.
func (p *Problem) ContentType(string) string { return problemContentType }

// GetHeaders implements huma.HeadersError.
func (p *Problem) GetHeaders() http.Header {
	h := http.Header{}
	if p.Retry == errcode.RetrySame && p.Status != http.StatusInternalServerError {
		h.Set("Retry-After", retryAfterSeconds)
	}
	if p.allow != "" {
		h.Set("Allow", p.allow)
	}
	if p.Status == http.StatusUnauthorized {
		h.Set("WWW-Authenticate", "Bearer")
	}
	if p.Status == http.StatusForbidden && !p.anyToken { // RFC 6750, section 3
		h.Set("WWW-Authenticate", `Bearer error="insufficient_scope"`)
	}
	return h
}

// configureHuma makes huma report its own errors as Problems, and describe arrays as not nullable.
// Both settings are global, so it runs once per process.
var configureHuma = sync.OnceFunc(func() {
	huma.DefaultArrayNullable = false
	huma.NewError = func(status int, text string, errs ...error) huma.StatusError {
		code := codeInternal
		switch status {
		case http.StatusBadRequest, http.StatusUnprocessableEntity:
			code = codeInvalid
		case http.StatusRequestEntityTooLarge:
			return newProblem(codeTooLarge, "the request body is too large: the limit is %d bytes", maxBodyBytes)
		case http.StatusRequestTimeout:
			return newProblem(codeSlow, "the request body did not arrive within %s; retry the request", bodyReadTimeout)
		}
		var details []string
		for _, err := range errs {
			d := (*huma.ErrorDetail)(nil)
			if !errors.As(err, &d) {
				continue // such as a read error after the caller has disconnected
			}
			if strings.HasPrefix(d.Message, huma.ErrUnknownContentType.Error()) {
				return newProblem(codeMediaType, "send the body as JSON, with the header Content-Type: application/json")
			}
			if strings.HasPrefix(d.Message, "invalid date/time") {
				d.Message = mustBeTime + "; in a URL, write the + of a time zone offset as %2B"
			}
			details = append(details, strings.TrimPrefix(d.Location+": "+d.Message, "body: "))
		}
		if len(details) > 0 {
			text = strings.Join(details[:min(len(details), maxProblemsInDetail)], "; ")
		}
		return newProblem(code, "%s", text)
	}
})

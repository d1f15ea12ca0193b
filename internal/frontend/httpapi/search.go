package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/bank"
)

// SearchFilter has the parameters that the searches for transfers and holds share.
type SearchFilter struct {
	Text      string `query:"q" minLength:"1" maxLength:"256" example:"4711" doc:"Words that must all occur in the reference, the metadata values or the sender's id. It also matches an id or a key."`
	Reference string `query:"reference" minLength:"1" maxLength:"256" doc:"Words that must all occur in the reference."`
	MetadataFilter
	Account string    `query:"account" minLength:"1" maxLength:"64" doc:"The name or number of an account that pays or is paid."`
	Owner   string    `query:"owner" minLength:"1" maxLength:"64" doc:"Return what this owner sees. A token with an owner is always limited to that owner."`
	From    time.Time `query:"from" doc:"Return only what was committed at or after this time."`
	To      time.Time `query:"to" doc:"Return only what was committed before this time."`
	Related bool      `query:"related" doc:"Add the refunds of each transfer, and the captures of each hold with their refunds. A page then has at most 10 results. Exports refuse it."`
	Limit   int       `query:"limit" default:"50" minimum:"1" maximum:"1000" doc:"The maximum number of results per page."`
	After   string    `query:"after" maxLength:"16000" doc:"The 'next' value of the previous page. It keeps that page's filters, unless you set them again."`
	Actor   string    `query:"actor" minLength:"1" maxLength:"120" doc:"Return only what has this name as its actor's by or via. Owners see no actors, so it cannot be combined with owner or with an owner's token."`

	Amount   string `query:"amount" doc:"Return only what has this amount, in minor units, as one of the parts that the caller sees or as its summary's amount. A hold matches with the amount that it had when it was placed. Amounts are not indexed, so it needs account, owner, an owner's token or the start of a period, and pages can be empty before the last one."`
	Net      string `query:"net" doc:"Return only what raises or lowers the balance of account by this amount, in minor units: the amount of its statement's entry, without the sign. Without account, the changes of the owner's accounts are added up. It needs account, owner or an owner's token, and only the parts that the caller sees count. A hold or a declined transfer matches as if it had been paid in full. As with amount, pages can be empty before the last one."`
	Currency string `query:"currency" pattern:"^[A-Z][A-Z0-9]{0,3}$" doc:"The currency of amount and net, such as EUR. It is required unless account is a customer's account, or all accounts of the owner have the same currency."`

	PartialOption
}

// TransferSearch chooses a page of a search for transfers.
type TransferSearch struct {
	SearchFilter
	Hold     string `query:"hold" pattern:"^[A-Za-z0-9._:@-]{1,64}$" doc:"The id or key of a hold. Return only its captures."`
	RefundOf string `query:"refund_of" pattern:"^[A-Za-z0-9._:@-]{1,64}$" doc:"The id or key of a payment. Return only its refunds. It cannot be combined with q, reference or hold."`

	EffectiveFrom string `query:"effective_from" format:"date" doc:"Return only what counts on this day or later: by its effective date, or else by the day of its commit in the bank's time zone."`
	EffectiveTo   string `query:"effective_to" format:"date" doc:"Return only what counts on this day or earlier."`

	Declined bool `query:"declined" doc:"Return the transfers, captures and refunds that a cluster refused, with their reasons, instead of those that were accepted. The filters account and owner then select payers only, from and to refer to the time of the refusal, and related, hold, refund_of and effective dates are refused. An export has the additional columns reason and reason_account."`
}

// HoldSearch chooses a page of a search for holds.
type HoldSearch struct {
	SearchFilter
	Declined bool `query:"declined" doc:"Return the holds that were declined, with their reasons, instead of those that were placed. The filters account and owner then select the payer only, and related is refused. An export has the additional column reason."`
}

// transfersAnswer is a page of a search for transfers.
type transfersAnswer struct {
	Transfers []bank.Payment `json:"transfers" nullable:"false" doc:"The transfers, newest first. Their status is committed or in-doubt, or with declined, aborted."`
	Next      string         `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page; a short page is not necessarily the last."`
	client.Coverage
	bank.MissingNames
}

// foundHoldsAnswer is a page of a search for holds.
type foundHoldsAnswer struct {
	Holds []bank.Hold `json:"holds" nullable:"false" doc:"The holds, newest first."`
	Next  string      `json:"next,omitempty" doc:"Pass it as 'after' to get the next page. It is absent on the last page; a short page is not necessarily the last."`
	client.Coverage
	bank.MissingNames
}

func (a *API) searchRoutes(api huma.API) {
	problems := []string{codeNoAccount, codeBusy, codeUnavailable, codeConfigurations}
	route(api, huma.Operation{
		OperationID: "searchTransfers", Method: http.MethodGet, Path: "/v1/transfers", Summary: "Search transfers",
		Description: "Finds transfers on all clusters, newest first. All filters must match; without any, it lists the newest transfers. " +
			"Words match as a whole, ignoring case, accents and punctuation. Words that are joined by punctuation, as in an e-mail address, must be adjacent and in order. " +
			"Erased text is not found, and refused transfers only with 'declined'. " +
			"Without 'allow_partial', the result includes every transfer that was acknowledged before the request.",
	}, append([]string{codeNoHold, codeHoldAmbiguous, codeNoTransfer, codePaymentAmbiguous}, problems...), withMissingNames(a.searchTransfers))
	route(api, huma.Operation{
		OperationID: "searchHolds", Method: http.MethodGet, Path: "/v1/holds", Summary: "Search holds",
		Description: "Finds active and ended holds, or declined ones, with the filters of searchTransfers. 'from' and 'to' refer to the time when a hold was placed or declined.",
	}, problems, withMissingNames(a.searchHolds))
	a.totalsRoute(api)
}

// check refuses what an export cannot show. A refund would have a row of its own and a second row
// as a related transfer, and count twice in a sum.
func (in *SearchFilter) check(ctx context.Context) error {
	if in.Related && ctx.Value(exportKey{}) != nil {
		return invalid("query.related: an export has no nested lists; request JSON, or export with the filter hold or refund_of")
	}
	return nil
}

func (in *SearchFilter) search() (bank.Search, error) {
	s := bank.Search{AccountName: in.Account, Related: in.Related, Text: in.Text, Reference: in.Reference, Metadata: in.Metadata,
		Owner: in.Owner, Actor: in.Actor, From: in.From, To: in.To, Limit: in.Limit, Cursor: in.After}
	s.AllowPartial = in.AllowPartial
	s.Currency = client.Currency(in.Currency)
	var err error
	if s.Amount, err = amountFilter("amount", in.Amount); err != nil {
		return s, err
	}
	s.Net, err = amountFilter("net", in.Net)
	return s, err
}

// amountFilter reads a query parameter that is an amount. It returns zero if the parameter is absent.
func amountFilter(name, text string) (client.Amount, error) {
	if text == "" {
		return client.Amount{}, nil
	}
	amount, err := client.ParseAmount(text)
	if err != nil || amount.IsZero() || amount.String() != text {
		return client.Amount{}, invalid("query.%s: must be a positive whole number of minor units below 2^127, such as 1250", name)
	}
	return amount, nil
}

func (a *API) searchTransfers(ctx context.Context, in *TransferSearch) (*body[transfersAnswer], error) {
	if err := in.check(ctx); err != nil {
		return nil, err
	}
	s, err := in.search()
	if err != nil {
		return nil, err
	}
	s.Hold, s.RefundOf = in.Hold, in.RefundOf
	s.EffectiveFrom, s.EffectiveTo = in.EffectiveFrom, in.EffectiveTo
	s.Declined = in.Declined
	found, err := a.payments.Search(ctx, callerOf(ctx), s)
	switch {
	case err != nil && found.Incomplete() != nil:
		return nil, incompleteProblem(ctx, found.Coverage)
	case errors.Is(err, client.ErrNoHold):
		return nil, newProblem(codeNoHold, "query.hold: %v", err)
	case errors.Is(err, client.ErrNoPayment):
		return nil, newProblem(codeNoTransfer, "query.refund_of: %v", err)
	case errors.Is(err, client.ErrPaymentAmbiguous):
		return nil, newProblem(codePaymentAmbiguous, "query.refund_of: %v with the query parameter account", err)
	}
	if err == nil && ctx.Value(exportKey{}) == nil {
		err = a.payments.Sums(callerOf(ctx)).Summarize(ctx, found.Items)
	}
	return answerRead(transfersAnswer{Transfers: found.Items, Next: found.Next, Coverage: found.Coverage}, err)
}

func (a *API) searchHolds(ctx context.Context, in *HoldSearch) (*body[foundHoldsAnswer], error) {
	if err := in.check(ctx); err != nil {
		return nil, err
	}
	s, err := in.search()
	if err != nil {
		return nil, err
	}
	s.Declined = in.Declined
	found, err := a.payments.SearchHolds(ctx, callerOf(ctx), s)
	if err != nil && found.Incomplete() != nil {
		return nil, incompleteProblem(ctx, found.Coverage)
	}
	return answerRead(foundHoldsAnswer{Holds: found.Items, Next: found.Next, Coverage: found.Coverage}, err)
}

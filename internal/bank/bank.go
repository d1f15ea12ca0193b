package bank

import (
	"context"
	"time"

	"raftbank/client"
	"raftbank/internal/serverapi/opsapi"
)

// Client is what a Bank needs from a client. *opsclient.Client implements it.
type Client interface {
	accountsClient

	FindAll(ctx context.Context, texts ...string) ([]client.Account, error)
	Names(ctx context.Context, accounts ...client.Account) map[client.Account]string
	OwnerOf(ctx context.Context, a client.Account) (string, error)
	CurrencyOf(ctx context.Context, accounts ...client.Account) (client.Currency, error)
	DecimalPlaces(ctx context.Context, code client.Currency) (int, error)
	Balance(ctx context.Context, a client.Account) (client.AccountBalance, error)

	Transfer(ctx context.Context, t client.Transfer) (client.Result, error)
	TransferBatch(ctx context.Context, ts []client.Transfer) ([]client.Result, error)
	Resolve(ctx context.Context, id client.ID) (client.Result, error)
	Refunds(ctx context.Context, q client.RefundQuery) (client.Refunds, error)
	Refund(ctx context.Context, q client.Refund) (client.Result, error)
	GetTransfer(ctx context.Context, id client.ID) (client.TransferRecord, error)
	LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error)
	Cancel(ctx context.Context, id client.ID) (client.Result, error)
	RefuseMissing(ctx context.Context, id client.ID, cause error) error
	CheckEffectiveDate(ctx context.Context, date string) error

	SelectHold(ctx context.Context, q client.HoldQuery) (client.HoldInfo, error)
	PlaceHold(ctx context.Context, h client.Hold) (client.Result, error)
	CaptureHold(ctx context.Context, q client.Capture) (client.Result, error)
	ReleaseHoldFrom(ctx context.Context, id client.ID, from client.Account) (client.HoldInfo, error)
	AdjustHold(ctx context.Context, q client.Adjustment) (client.Result, error)
	CancelHold(ctx context.Context, id client.ID, from client.Account) (client.HoldInfo, error)
	HoldAdjustments(ctx context.Context, id client.ID, from client.Account) (client.AdjustedHold, error)
	ExtendHold(ctx context.Context, q client.Extension) (client.HoldInfo, error)
	Holds(ctx context.Context, a client.Account, before uint64) (holds []client.HoldInfo, next uint64, err error)
	IncomingHolds(ctx context.Context, q client.IncomingQuery) (holds []client.HoldInfo, next string, err error)

	History(ctx context.Context, a client.Account, o client.HistoryOptions) (client.History, error)
	Search(ctx context.Context, q client.SearchQuery) (client.SearchPage, error)
	SearchHolds(ctx context.Context, q client.SearchQuery) (client.HoldSearchPage, error)
	SearchCurrency(ctx context.Context, q client.SearchQuery) (client.Currency, error)
	PaymentTotals(ctx context.Context, q client.TotalsQuery) (client.PaymentTotals, error)
	Explain(ctx context.Context, id client.ID) (opsapi.Explain, error)
	BankID() string
	Books() client.Books
	AccountTypes(ctx context.Context) (map[string]client.AccountType, error)
	EventsOf(ctx context.Context, q client.EventQuery) (client.Events, error)
}

// Bank executes callers' requests through a client. It is safe for concurrent use. Every request
// returns a *ForbiddenError if the caller lacks the right for it.
type Bank struct {
	client  Client
	observe Observer
	reads   eventReads
	shops   shopCache
	// sumsBudget is the time after which Shop.Sums begins no further period. The next request continues.
	sumsBudget time.Duration
}

// Observer receives the result of a request, and its first part as the caller wrote it. The result
// of a request that was not sent has no accounts, so only the part has a mistyped name. The part is
// empty if the request names none, as a refund does.
type Observer func(r client.Result, requested Part)

// New returns a Bank. Unless observe is nil, it is called, concurrently, for every transfer, hold,
// capture and refund.
func New(c Client, observe Observer) *Bank {
	if observe == nil {
		observe = func(client.Result, Part) {}
	}
	return &Bank{client: c, observe: observe, sumsBudget: 2 * time.Second}
}

// namedParts returns parts with the names of their accounts.
func (b *Bank) namedParts(ctx context.Context, parts []client.Part) []Part {
	return withNames(parts, b.names(ctx, parts))
}

// names returns the names of the accounts of some parts, with at most one request per cluster.
func (b *Bank) names(ctx context.Context, parts []client.Part) map[client.Account]string {
	all := make([]client.Account, 0, 2*len(parts))
	for _, p := range parts {
		all = append(all, p.From, p.To)
	}
	return b.client.Names(ctx, all...)
}

func (b *Bank) name(ctx context.Context, a client.Account) string { return b.client.Names(ctx, a)[a] }

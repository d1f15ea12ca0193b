package httpapi

import (
	"context"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"raftbank/client"
	"raftbank/internal/bank"
)

// books serves the company's books: the chart of accounts and the lock in this file, and the reports
// in reports.go.
type books struct{ bank *bank.Bank }

// companyOpening is the body of a request to open a company account.
type companyOpening struct {
	_          struct{}           `additionalProperties:"false"`
	Name       string             `json:"name" maxLength:"64" example:"@vat" doc:"It begins with @ and a letter, and can have segments, as in @revenue:usage."`
	Type       client.AccountType `json:"type"`
	Refundable *bool              `json:"refundable,omitempty" doc:"Required for a new liability. False keeps the right refund from paying from the account, also if it exists already. Opening an account again never undoes that: with true, the response is then 409."`
	Payout     *bool              `json:"payout,omitempty" doc:"True marks it as a payout account, which an account whose debits are blocked cannot pay as a fee, also if it exists already. Opening an account again never undoes that: with false, the response is then 409. False is invalid for an asset account, or a non-revenue account that is set to not refundable."`
}

// companySettings is the body of a request to change a company account.
type companySettings struct {
	_          struct{}           `additionalProperties:"false"`
	Type       client.AccountType `json:"type,omitempty"`
	Refundable *bool              `json:"refundable,omitempty" doc:"Required if the account becomes a liability. False keeps the right refund from paying from the account, also after a change of its type. True undoes that, and is invalid for @world, @fx, an asset account or an account without a type."`
	Payout     *bool              `json:"payout,omitempty" doc:"True marks it as a payout account, which an account whose debits are blocked cannot pay as a fee. Refunds are not affected. False undoes that, and is invalid for @world, @fx, an asset account, or a non-revenue account that is set to not refundable."`
}

// zoneSetting is the bank's time zone.
type zoneSetting struct {
	_        struct{} `additionalProperties:"false"`
	TimeZone string   `json:"time_zone" minLength:"1" maxLength:"64" example:"Europe/Berlin" doc:"An IANA time zone name."`
}

// periodClosing locks a period.
type periodClosing struct {
	_       struct{} `additionalProperties:"false"`
	Through string   `json:"through" example:"2026-04-30" doc:"The last day to close. It must have ended in the bank's time zone."`
}

// periodReopening unlocks a period.
type periodReopening struct {
	_    struct{} `additionalProperties:"false"`
	From string   `json:"from" example:"2026-04-01" doc:"The first day to reopen. All later days are reopened too."`
}

// companyChange is a request to change a company account.
type companyChange struct {
	Name string `path:"name" maxLength:"64" example:"@vat" doc:"The company account's name."`
	Body companySettings
}

// GroupPath names a group of the chart.
type GroupPath struct {
	Pattern string `path:"pattern" maxLength:"64" example:"*:principal" doc:"A pattern for the names of customers' accounts, in which * stands for any characters."`
}

// groupSettings is the body of a request to store a group.
type groupSettings struct {
	_    struct{}           `additionalProperties:"false"`
	Type client.AccountType `json:"type" doc:"Where reports show the group's accounts. Loans are assets."`
}

type groupSetting struct {
	GroupPath
	Body groupSettings
}

func (b books) chartRoutes(api huma.API) {
	change := func(id, method, path, summary, description string) huma.Operation {
		return huma.Operation{OperationID: id, Method: method, Path: path, Summary: summary,
			Description:      description + " Every cluster must be available. After an error, repeat the request to complete the change.",
			SkipValidateBody: true, MaxBodyBytes: maxBodyBytes, BodyReadTimeout: bodyReadTimeout}
	}
	problems := []string{codeConfigurations, codeOutcomeUnknown, string(client.ReasonOtherSettings), string(client.ReasonFull)}
	route(api, huma.Operation{
		OperationID: "getBooks", Method: http.MethodGet, Path: "/v1/books", Summary: "Get the chart of accounts",
		Description: "Returns the company's accounts with their types, the groups of customers' accounts, the bank's time zone, and the day through which the books are closed.",
	}, []string{codeConfigurations}, onBooks(b, getChart))
	route(api, change("openCompanyAccount", http.MethodPost, "/v1/books/accounts", "Open a company account",
		"A company account takes every currency and has no limit. If it exists with this type, it is returned; with another type, the response is 409."),
		problems, onBooks(b, openCompanyAccount))
	route(api, change("changeCompanyAccount", http.MethodPatch, "/v1/books/accounts/{name}", "Change a company account",
		"Send at least one of type, refundable and payout. The type says where reports show the account. Closed periods keep the type that it had at their close. Reports and journals that end later use the new type for all earlier payments too, which can change the retained earnings that they bring forward. No balance changes."),
		append([]string{codeNoAccount}, problems...), onBooks(b, changeCompanyAccount))
	route(api, change("setGroup", http.MethodPut, "/v1/books/groups/{pattern}", "Store a group of customers' accounts",
		"Reports then show the accounts that match the pattern as one line with this type. An account that several patterns match is in the one with the most characters other than *. Closed periods keep the groups that they had at their close. No balance changes."),
		problems, onBooks(b, setGroup))
	route(api, change("removeGroup", http.MethodDelete, "/v1/books/groups/{pattern}", "Remove a group of customers' accounts",
		"Closed periods keep the group. Removing a group that the chart does not have changes nothing."),
		problems, onBooks(b, removeGroup))
	route(api, change("setTimeZone", http.MethodPut, "/v1/books/time-zone", "Set the bank's time zone",
		"A payment without an effective date counts on the day of its commit in this zone, which is UTC until it is set. It can be set only once."),
		problems, onBooks(b, setTimeZone))
	route(api, change("closePeriod", http.MethodPost, "/v1/books/close", "Close a period",
		"Locks the books through a day: a payment with an effective date up to it is refused with period_locked. "+
			"The request waits for the transfers that are under way, and the period's amounts are then final. Closing a closed day changes nothing. The bank's time zone must be set first."),
		problems, onBooks(b, closePeriod))
	route(api, change("reopenPeriod", http.MethodPost, "/v1/books/reopen", "Reopen a period",
		"Unlocks a day and all later ones. The reopening is recorded in the chart's changes."),
		problems, onBooks(b, reopenPeriod))
}

// onBooks returns the handler of a request about the books.
func onBooks[I, O any](b books, do func(context.Context, bank.Books, *I) (O, error)) func(context.Context, *I) (*body[O], error) {
	return func(ctx context.Context, in *I) (*body[O], error) {
		return answerRead(do(ctx, b.bank.Books(callerOf(ctx)), in))
	}
}

func getChart(ctx context.Context, b bank.Books, _ *struct{}) (client.Chart, error) {
	return b.Chart(ctx)
}

// A change of the books takes several steps on every cluster, so it continues if its caller goes away.

func openCompanyAccount(ctx context.Context, b bank.Books, in *body[companyOpening]) (client.CompanyAccount, error) {
	logEntry(ctx).Subject = subject(in.Body.Name)
	return b.OpenAccountWith(context.WithoutCancel(ctx), in.Body.Name, client.CompanySettings{Type: in.Body.Type, Refundable: in.Body.Refundable, Payout: in.Body.Payout})
}

func changeCompanyAccount(ctx context.Context, b bank.Books, in *companyChange) (client.CompanyAccount, error) {
	return b.ChangeAccount(context.WithoutCancel(ctx), in.Name, client.CompanySettings{Type: in.Body.Type, Refundable: in.Body.Refundable, Payout: in.Body.Payout})
}

func setGroup(ctx context.Context, b bank.Books, in *groupSetting) (client.Chart, error) {
	return b.SetGroup(context.WithoutCancel(ctx), in.Pattern, in.Body.Type)
}

func removeGroup(ctx context.Context, b bank.Books, in *GroupPath) (client.Chart, error) {
	return b.RemoveGroup(context.WithoutCancel(ctx), in.Pattern)
}

func setTimeZone(ctx context.Context, b bank.Books, in *body[zoneSetting]) (client.Chart, error) {
	return b.SetTimeZone(context.WithoutCancel(ctx), in.Body.TimeZone)
}

func closePeriod(ctx context.Context, b bank.Books, in *body[periodClosing]) (client.Chart, error) {
	logEntry(ctx).Subject = subject(in.Body.Through)
	return b.Close(context.WithoutCancel(ctx), in.Body.Through)
}

func reopenPeriod(ctx context.Context, b bank.Books, in *body[periodReopening]) (client.Chart, error) {
	logEntry(ctx).Subject = subject(in.Body.From)
	return b.Reopen(context.WithoutCancel(ctx), in.Body.From)
}

// customersOnly is the middleware that refuses to open a company account on the route for customer
// accounts, and names the correct route. It runs before the body is read, because the caller would
// otherwise get an error about the body's fields.
func customersOnly(c huma.Context, next func(huma.Context)) {
	if name := c.Param("account"); strings.HasPrefix(name, "@") {
		_, w := humago.Unwrap(c)
		invalid("%.64s is the name of a company account: open it with POST /v1/books/accounts and a type", name).write(w)
		return
	}
	next(c)
}

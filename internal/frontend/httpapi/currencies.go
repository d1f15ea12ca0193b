package httpapi

import (
	"context"
	"errors"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
)

// currencyRequest names a currency.
type currencyRequest struct {
	Currency string `path:"currency" pattern:"^[A-Z][A-Z0-9]{0,3}$" example:"EUR" doc:"The currency's code."`
}

// currencyAnswer says how a currency's amounts are written.
type currencyAnswer struct {
	Currency      client.Currency `json:"currency"`
	DecimalPlaces int             `json:"decimal_places" doc:"With 2, an amount of 1250 minor units is 12.50. It never changes once the currency has an account."`
	Withdrawn     bool            `json:"withdrawn" doc:"True if the currency has been withdrawn from ISO 4217. Accounts can still be opened in it."`
}

func (a *API) currencyRoutes(api huma.API) {
	route(api, huma.Operation{
		OperationID: "getCurrency", Method: http.MethodGet, Path: "/v1/currencies/{currency}", Summary: "Get a currency's decimal places",
		Description: "Returns the number of decimal places that this bank uses for a currency. Use it to convert between decimal amounts and minor units.",
	}, []string{codeNoCurrency, codeBusy, codeUnavailable, codeConfigurations}, a.getCurrency)
}

func (a *API) getCurrency(ctx context.Context, in *currencyRequest) (*body[currencyAnswer], error) {
	code := client.Currency(in.Currency)
	digits, err := a.bank.DecimalPlaces(ctx, code)
	if errors.Is(err, client.ErrRefused) {
		return nil, newProblem(codeNoCurrency, "%v, and this bank does not define it", err)
	}
	if err != nil {
		return nil, readProblem(err)
	}
	return answer(currencyAnswer{Currency: code, DecimalPlaces: digits, Withdrawn: code.Withdrawn()})
}

package client

import (
	"context"

	"raftbank/internal/client/decimals"
)

func (c *Client) currencies() decimals.Table { return decimals.Table{View: c.view, Cache: c.decimals} }

// DecimalPlaces returns how many decimal places a currency has in this bank: with 2, Units(1250) is
// 12.50. A program must call it, and check the error, before it converts a decimal amount to minor
// units. A currency's value is recorded before its first account is opened and never changes, so
// the client asks for it only once. Below format level 2, the value is that of the client's
// configuration.
//
// With an error, digits is the best value known. It may be used to display an amount, but not to pay.
//
// Errors: ErrClosed; *Error: usage if configurations disagree with each other or with the bank,
// refused if the currency is unknown, unavailable.
func (c *Client) DecimalPlaces(ctx context.Context, code Currency) (digits int, err error) {
	return c.currencies().DecimalPlaces(ctx, code)
}

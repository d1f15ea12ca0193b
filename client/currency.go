package client

import (
	"slices"

	"raftbank/internal/core/shard"
)

// checkCurrency refuses what is no currency for a new account, since an account keeps its currency for ever: EURO, or none where the bank has one.
func (c *Client) checkCurrency(code Currency) error {
	if _, err := ParseCurrency(string(code)); err != nil {
		return err
	}
	_, standard := code.Digits()
	own := slices.ContainsFunc(c.topology.Decimals, func(d shard.Decimals) bool { return d.Currency == shard.CurrencyOf(code) })
	if standard || own || shard.CurrencyOf(code) == c.topology.Currency {
		return nil
	}
	return unknownCurrency(CodeUsage, code)
}

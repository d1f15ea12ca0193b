package httpapi

import "raftbank/client"

// noMaxBalance removes a maximum balance. Only a merge patch can use null for that.
const noMaxBalance = "none"

// parseMaxBalance reads the max_balance of a change, which may be absent.
func parseMaxBalance(text *string) (limit *client.Amount, remove bool, err error) {
	switch {
	case text == nil:
		return nil, false, nil
	case *text == noMaxBalance:
		return nil, true, nil
	}
	limit = new(client.Amount)
	if limit.UnmarshalText([]byte(*text)) != nil {
		return nil, false, invalid(`max_balance: must be "none", or a whole number of minor units in quotes, such as "1250", not negative and below 2^127`)
	}
	return limit, false, nil
}

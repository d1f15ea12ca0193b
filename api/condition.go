package api

// Condition bounds the balance that a customer's account must have just before a payment. The
// bounds are decimal integers of minor units, as balances are, and may be negative. They are
// inclusive, so equal bounds require exactly that balance. At least one must be set.
type Condition struct {
	Account Account `json:"account"`
	Min     string  `json:"min,omitempty"` // empty for no lower bound
	Max     string  `json:"max,omitempty"` // empty for no upper bound
}

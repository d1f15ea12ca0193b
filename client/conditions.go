package client

import (
	"context"
	"errors"
	"fmt"
	"math/big"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// MaxConditions is the maximum number of conditions of one payment.
const MaxConditions = ledger.MaxConditions

func badConditions(format string, args ...any) *Error {
	return &Error{Code: CodeUsage, Phase: "route", Message: fmt.Sprintf(format, args...)}
}

// parseConditions makes the checks that need neither the bank nor the payment. Error: usage.
func parseConditions(given []Condition) (conditions []ledger.Condition, err error) {
	if len(given) > MaxConditions {
		return nil, badConditions("the payment has %d conditions; the limit is %d", len(given), MaxConditions)
	}
	for i, g := range given {
		c := ledger.Condition{Account: shard.Account(g.Account)}
		if c.Min, err = parseBound(g.Min); err != nil {
			return nil, err
		}
		if c.Max, err = parseBound(g.Max); err != nil {
			return nil, err
		}
		switch {
		case g.Account == 0 || g.Account.OfBank():
			return nil, badConditions("a condition must name a customer account; company accounts cannot have conditions")
		case c.Min == nil && c.Max == nil:
			return nil, badConditions("a condition needs a lowest balance, a highest balance, or both")
		case c.Min != nil && c.Max != nil && c.Min.Cmp(c.Max) > 0:
			return nil, badConditions("a condition's lowest balance cannot be above its highest")
		case slices.ContainsFunc(given[:i], func(earlier Condition) bool { return earlier.Account == g.Account }):
			return nil, badConditions("two conditions name the same account; give both bounds in one condition")
		}
		conditions = append(conditions, c)
	}
	return conditions, nil
}

// parseBound returns nil for the empty text.
func parseBound(text string) (*big.Int, error) {
	const maxLength = 40 // more than any bound has; parsing a long number is slow
	if text == "" {
		return nil, nil
	}
	n, ok := new(big.Int).SetString(text[:min(len(text), maxLength)], 10)
	if !ok || len(text) > maxLength || !ledger.BoundFits(n) {
		return nil, badConditions("invalid balance %.50q in a condition: must be an integer of minor units, from -(2^96-1) to 2^96-1", text)
	}
	return n, nil
}

// withConditions adds a transfer's conditions to its operation, if its clusters can accept them.
// Errors: ErrClosed; *Error: usage, unavailable.
func (t *Transfer) withConditions(ctx context.Context, c *Client, op ledger.Operation) (ledger.Operation, error) {
	conditions, err := parseConditions(t.Conditions)
	if err != nil {
		return nil, err
	}
	if t.All {
		return nil, badConditions("a transfer of everything available cannot have conditions; give an amount")
	}
	parts := append([]Part{{From: t.From, To: t.To}}, t.And...)
	if err := checkConditionOwner(ctx, c, conditions, parts); err != nil {
		return nil, err
	}
	op = op.WithConditions(conditions)
	return op, c.Books().admitConditions(ctx, participantsOf(op))
}

// checkConditionOwner checks that the accounts of some conditions have one owner, who has an account
// in one of the parts. Errors: ErrClosed; *Error: usage, unavailable.
func checkConditionOwner(ctx context.Context, c *Client, conditions []ledger.Condition, parts []Part) error {
	first := Account(conditions[0].Account)
	for _, other := range conditions[1:] {
		same, err := maySameOwner(ctx, c, first, Account(other.Account))
		if err != nil {
			return err
		}
		if !same {
			return badConditions("the accounts of a payment's conditions must belong to one owner; a numbered account is its own owner")
		}
	}
	for _, p := range parts {
		for _, a := range [2]Account{p.From, p.To} {
			if same, err := maySameOwner(ctx, c, first, a); same || err != nil {
				return err
			}
		}
	}
	return badConditions("the owner of the conditions' accounts must pay or receive a part of the payment")
}

// maySameOwner reports whether two accounts have one owner. It is also true if their numbers allow
// that and one does not exist, which their cluster then refuses permanently.
func maySameOwner(ctx context.Context, c *Client, a, b Account) (bool, error) {
	if a == b || !ledger.Inseparable(shard.Account(a), shard.Account(b)) {
		return a == b, nil
	}
	var owners [2]string
	for i, account := range [2]Account{a, b} {
		owner, err := private{c}.OwnerOf(ctx, account)
		if errors.Is(err, ErrNoAccount) {
			return true, nil
		}
		if err != nil {
			return false, err
		}
		owners[i] = owner
	}
	return owners[0] == owners[1], nil
}

// checkConditions is checkConditionOwner for the parts to which a refund applies. With
// Refund.Owner, the accounts must be that owner's.
func (r *refundCall) checkConditions(ctx context.Context) error {
	if len(r.conditions) == 0 {
		return nil
	}
	for _, c := range r.q.Conditions {
		own, err := r.c.viewer(r.q.Owner).Owns(ctx, c.Account)
		if err != nil && !errors.Is(err, ErrNoAccount) {
			return err
		}
		if !own {
			return badConditions("the conditions of an owner's refund can name only its own accounts")
		}
	}
	var parts []Part
	for _, i := range r.plan.Scope() {
		parts = append(parts, r.payment.parts[i])
	}
	if err := checkConditionOwner(ctx, r.c, r.conditions, parts); err != nil {
		return err
	}
	return r.c.Books().admitConditions(ctx, r.plan.Shards)
}

// admitConditions checks that some clusters have the format level for conditions.
func (b Books) admitConditions(ctx context.Context, participants func(shard.Map) []shard.ID) error {
	return b.requireLevel(ctx, ledger.LevelConditions, "conditions are", participants)
}

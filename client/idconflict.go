package client

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/wire"
)

// newIDAdvice ends the message for an id conflict that may be a retry with a mistake in it. Sending
// such a retry under a new id would pay twice.
const newIDAdvice = "; use a new id only for a different payment, or if the first one was refused and not cancelled"

// idHolder describes the other transfer in an id conflict: the one that already has the id.
type idHolder struct {
	sameTerms        bool
	forceDiffers     bool
	conditionsDiffer bool
	// difference describes the other transfer's terms, if nothing else differs. Otherwise it is
	// empty, because the caller may not be entitled to see that transfer.
	difference string
	outcome    Outcome // empty if it is not finished
	reason     Reason
}

// holderOf searches the clusters' answers for the other transfer that has op's id. It returns nil
// if no cluster has that transfer's records.
func (c *Client) holderOf(op ledger.Operation, answers [][]wire.Result, item int) *idHolder {
	other := c.interpretStates(op, answers, item).Other
	if other == nil || other.Transfer.From == 0 {
		return nil
	}
	stored, asked := other.Transfer, transferOf(op)
	difference := termsDifference(&stored, &asked)
	h := &idHolder{sameTerms: difference == "", forceDiffers: stored.Force != asked.Force, outcome: other.Outcome, reason: other.Reason}
	stored.EffectiveDate, stored.Overdraw, stored.Note = asked.EffectiveDate, asked.Overdraw, asked.Note
	stored.Force = asked.Force
	h.conditionsDiffer = !slices.Equal(stored.Conditions, asked.Conditions)
	stored.Conditions = asked.Conditions
	if stored.All {
		stored.Amount = asked.Amount
	}
	if reflect.DeepEqual(stored, asked) {
		h.difference = difference
	}
	return h
}

// termsDifference describes how a stored payment differs from a request in its terms: the effective
// date, overdraw, force and conditions. It returns "" if they agree.
func termsDifference(stored, asked *Transfer) string {
	var words []string
	switch {
	case stored.EffectiveDate == asked.EffectiveDate:
	case stored.EffectiveDate == "":
		words = append(words, "without an effective date")
	default:
		words = append(words, "with the effective date "+stored.EffectiveDate)
	}
	with := map[bool]string{true: "with ", false: "without "}
	if stored.Overdraw != asked.Overdraw {
		words = append(words, with[stored.Overdraw]+"overdraw")
	}
	if stored.Force != asked.Force {
		words = append(words, with[stored.Force]+"force")
	}
	switch {
	case slices.Equal(stored.Conditions, asked.Conditions):
	case len(stored.Conditions) == 0:
		words = append(words, "without conditions")
	default:
		words = append(words, "with other conditions")
	}
	return strings.Join(words, " and ")
}

// conflictReason describes an id conflict.
func (r *Result) conflictReason() string {
	switch h := r.holder; {
	case h == nil || h.difference == "":
		return "this id belongs to another transfer"
	case h.reason == ReasonCancelled:
		return "this id belongs to a cancelled transfer with the same parts, but " + h.difference
	case h.outcome == Aborted:
		return "this id belongs to a refused transfer with the same parts, but " + h.difference
	default:
		return "this id belongs to a transfer with the same parts, but " + h.difference
	}
}

// conflictAdvice returns what follows conflictReason.
func (r *Result) conflictAdvice() string {
	h, ordered := r.holder, len(r.Transfer.And) > 0 && r.RefundOf.IsZero()
	termsAgree := h != nil && h.sameTerms
	switch {
	case h != nil && h.reason == ReasonCancelled: // a new id would undo the cancellation
		return ""
	case h != nil && h.difference != "" && h.outcome == Aborted:
		return "; use a new id to try again"
	case h != nil && h.conditionsDiffer:
		return "; a retry must repeat the request exactly, including its conditions" + newIDAdvice
	case r.Transfer.Force || h != nil && h.forceDiffers:
		return "; a retry must repeat the request exactly, including force and a capture's hold and release_rest" + newIDAdvice
	case h != nil && h.difference != "":
		return "; a retry must have the same effective date and overdraw, and only a different payment needs a new id"
	case termsAgree && ordered:
		return "; a retry must list the same parts in the same order, and a different payment needs a new id"
	case termsAgree:
		return "; a retry must have the same accounts and amount, and a different payment needs a new id"
	case ordered:
		return "; a retry must list the same parts in the same order, with the same conditions, effective date, overdraw and force" + newIDAdvice
	}
	return "; a retry must have the same accounts, amount, conditions, effective date, overdraw and force" + newIDAdvice
}

// conflict is the error for a refund whose id is in use. answers are the clusters' answers about the id.
func (r *refundCall) conflict(answers []wire.Result) error {
	holder := "another transfer, or to a refund of another amount"
	asked := Transfer{EffectiveDate: dateOf(r.terms.Day), Overdraw: r.terms.Overdraw, Force: r.terms.Force}
	for _, a := range answers {
		if a.Content == nil || len(a.Content.Records) == 0 {
			continue
		}
		stored := transferOf(a.Content.Records)
		payment, isRefund := ledger.Operation(a.Content.Records).RefundOf()
		if ledger.Operation(a.Content.Records).HasConditions(r.conditions) {
			stored.Conditions = nil // as in asked
		} else if isRefund && ID(payment) == r.q.Payment {
			return refusedRefund(ReasonIDConflict, "this id belongs to a refund whose conditions differ; a retry must repeat them"+newIDAdvice)
		}
		if difference := termsDifference(&stored, &asked); isRefund && ID(payment) == r.q.Payment && difference != "" {
			holder = "a refund " + difference
		}
	}
	return refusedRefund(ReasonIDConflict,
		fmt.Sprintf("this id belongs to %s; a retry must have the same amount, choice of company parts, effective date and overdraw%s", holder, newIDAdvice))
}

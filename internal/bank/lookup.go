package bank

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/client/refundpages"
)

// Step is one row that a cluster has written about a transfer.
type Step struct {
	Time    time.Time `json:"time"`
	Cluster string    `json:"cluster" example:"C1"`
	api.Entry
	// These hide fields of Entry that Time and the payment have. They are never set.
	TimeNs   *int64  `json:"time_ns,omitempty" hidden:"true"`
	CommitNs *int64  `json:"commit_ns,omitempty" hidden:"true"`
	Parts    []Part  `json:"parts,omitempty" hidden:"true"`
	Text     *string `json:"text,omitempty" hidden:"true"`
	Actor    *string `json:"actor,omitempty" hidden:"true"`
}

// Payment returns the payment that the caller names by its id or key, with its refunds.
// Errors: those of gateway.ReadTransfer.
func (b *Bank) Payment(ctx context.Context, who Caller, id string) (Payment, error) {
	if err := who.need(rightRead); err != nil {
		return Payment{}, err
	}
	ctx = refundpages.Collect(ctx)
	t, err := b.Files(who).transferOrLine(ctx, id, b.gateway(who).ReadTransfer)
	if err != nil {
		return Payment{}, err
	}
	found := client.FoundTransfer{Key: t.Key, Outcome: t.Outcome, CommittedAt: t.CommittedAt, Parts: t.Parts, Note: t.Note}
	p := seenAs(who, &found, storedDetails(t.Note, t.Terms), b.names(ctx, t.Parts))
	p.ID, p.Reason, p.Hold, p.RefundOf, p.Steps = id, t.Reason, t.Hold, t.RefundOf, stepsOf(t.Shards)
	p.Conditions = b.namedConditions(ctx, t.Conditions)
	if t.FailedCondition != 0 {
		p.ReasonAccount = b.name(ctx, t.FailedCondition)
	}
	roles := roleFinder{client: b.client}
	p.Summary = summarize(who, &p, roles.of(ctx, p.Parts))
	if canHaveRefunds(t.Outcome, t.RefundOf) {
		p.Refunds, _ = b.refundsOf(ctx, who, t.Key, t.Parts) // the outcome must be reported all the same
	}
	for _, o := range t.Others {
		p.Ambiguous = true
		p.Others = append(p.Others, OtherPayment{o.CommittedAt, b.namedParts(ctx, o.Parts), client.TotalOf(o.Parts), storedDetails(o.Note, o.Terms)})
	}
	return p, nil
}

func canHaveRefunds(outcome client.Outcome, refundOf string) bool {
	return outcome == client.Committed && refundOf == ""
}

// stepsOf merges the rows of a transfer's clusters by time.
func stepsOf(shards []api.ShardTransfer) (steps []Step) {
	for _, s := range shards {
		for _, e := range s.Entries {
			// Both sides of a split have the rows from before it.
			same := func(x Step) bool {
				return x.Row == e.Row && cmp.Or(x.WrittenBy, x.Cluster) == cmp.Or(e.WrittenBy, s.Cluster)
			}
			if !slices.ContainsFunc(steps, same) {
				steps = append(steps, Step{Time: time.Unix(0, e.TimeNs).UTC(), Cluster: s.Cluster, Entry: e})
			}
		}
	}
	slices.SortStableFunc(steps, func(a, b Step) int { return a.Time.Compare(b.Time) })
	return steps
}

// Cancel makes sure that no money moves under the id or key of a payment.
// Errors: those of gateway.Cancel; *ForbiddenError.
func (b *Bank) Cancel(ctx context.Context, who Caller, id string) (Payment, error) {
	if err := who.need(rightTransfer); err != nil {
		return Payment{}, err
	}
	r, err := b.gateway(who).Cancel(ctx, id)
	if err == nil {
		r, err = b.Transfers(who).cancelLine(ctx, id, r)
	}
	if errors.Is(err, errNotSender) {
		key, _ := client.ParseID(id)
		err = forbidden("transfer %s is not recorded as sent with a token of %s; to cancel your own transfer, use the id that you sent", key, who.Owner)
	}
	p := Payment{ID: id, Key: r.Transfer.ID, Status: r.Outcome, Reason: r.Reason}
	p.SenderText = senderText(&r.Transfer.Note)
	return p, err
}

// EraseText erases the reference, date and metadata of a payment, and returns what is left.
// Errors: those of Payment and client.Client.Erase.
func (b *Bank) EraseText(ctx context.Context, who Caller, id string) (Payment, error) {
	if err := who.needBankWide(rightAccounts); err != nil {
		return Payment{}, err
	}
	t, err := b.Files(who).transferOrLine(ctx, id, b.gateway(who).GetTransfer)
	if err == nil {
		_, err = b.client.Erase(ctx, client.Erasure{IDs: []client.ID{t.Key}})
	}
	if err != nil {
		return Payment{}, err
	}
	p, err := b.Payment(ctx, who, t.Key.String()) // the id of a line may have been erased too
	p.ID = id
	return p, err
}

package repairer

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// Ask sends a request to one server.
type Ask func(context.Context, serverapi.RepairRequest) (serverapi.RepairReply, error)

// errNotNeeded says that the server no longer needs the rows, because a peer has supplied them.
var errNotNeeded = errors.New("the rows are not needed")

// refusal says why the backup cannot repair some rows. It may still repair others.
type refusal struct{ error }

func refusef(format string, args ...any) error { return refusal{fmt.Errorf(format, args...)} }

// Target is one server that is repaired.
type Target struct {
	Source *Source
	Ask    Ask
	// Lineage lists the server's cluster, then the cluster from which it was split, and so on.
	Lineage []int

	Blocks  int   // the number of blocks that the server has repaired from the backup
	Refusal error // why the last Repair has left damage; nil: it has left none

	erasures erasures
	refused  map[serverapi.RowRange]error // since the last success or Retry
}

// Retry makes Repair try the rows again that were refused.
func (t *Target) Retry() { t.refused = nil }

// Repair repairs the damage that the server knows of. It goes from the newest rows to the oldest,
// because later rows prove that earlier ones belong to this history, and may erase their text.
// Errors: those of Ask, of Source.Verify and of backup.Rows.Read.
func (t *Target) Repair(ctx context.Context) error {
	t.Refusal = nil
	for before := uint64(math.MaxUint64); ; {
		reply, err := t.Ask(ctx, serverapi.RepairRequest{Before: before})
		if err != nil || reply.Needed == nil {
			return err
		}
		rows := *reply.Needed
		before = rows.First
		err = t.refused[rows]
		if err == nil {
			err = t.repair(ctx, rows)
		}
		switch {
		case errors.As(err, new(refusal)):
			t.noteRefusal(rows, err)
		case err != nil && !errors.Is(err, errNotNeeded):
			return err
		}
	}
}

func (t *Target) noteRefusal(rows serverapi.RowRange, why error) {
	if t.refused == nil {
		t.refused = map[serverapi.RowRange]error{}
	}
	t.refused[rows] = why
	if t.Refusal == nil { // the newest rows, which may be the cause of the other refusals
		t.Refusal = fmt.Errorf("%s of C%d remain damaged: %w", rows, t.Lineage[0], why)
	}
}

// cluster returns the cluster under which the backup stores the server's rows. That is an ancestor
// if the backup is older than the split that created the server's cluster.
func (t *Target) cluster() int {
	i := slices.IndexFunc(t.Lineage, func(id int) bool { return t.Source.length(id) > 0 })
	return t.Lineage[max(i, 0)]
}

func (t *Target) repair(ctx context.Context, rows serverapi.RowRange) error {
	if length := t.Source.length(t.cluster()); rows.Last >= length {
		return refusef("backup %s is too old: it has only the first %d rows", t.Source.Point.Name(), length)
	}
	b, err := t.Source.read(ctx, t.cluster(), rows)
	if err != nil {
		return err
	}
	if err := t.erase(ctx, rows, b); err != nil {
		return err
	}
	reply, err := t.Ask(ctx, serverapi.RepairRequest{Write: b})
	if err != nil {
		return err
	}
	t.Blocks += reply.Repaired
	if reply.Refusal != "" {
		return refusef("%s", reply.Refusal)
	}
	t.Retry()
	return nil
}

// erase blanks the text in b that the server's history has erased so far. The server itself applies
// any erasures after b.Applied.
func (t *Target) erase(ctx context.Context, rows serverapi.RowRange, b *serverapi.BackupRows) error {
	if !slices.ContainsFunc(slices.Collect(slices.Chunk(b.Rows, ledger.RowSize)), ledger.Erasable) {
		b.Applied = math.MaxUint64
		return nil
	}
	if err := t.erasures.learn(ctx, t.Ask, rows); err != nil {
		return err
	}
	redacted, err := t.Source.redacted(ctx, t.cluster(), t.erasures.apply(b))
	if redacted {
		return refusef("backup %s is a redacted copy, which lacks their text", t.Source.Point.Name())
	}
	return err
}

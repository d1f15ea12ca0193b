package proof

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"unique"

	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
)

// verifier compares one backup with checkpoints.
type verifier struct {
	terms
	histories []*history // in the order of the point's clusters
	report    Report
}

// Verify compares a backup with the checkpoints. It does not check that the rows follow the ledger's
// rules, which restore.Verify does. progress may be nil, and is called from several goroutines.
// Errors: ErrNoCheckpoints, if the only fault is that a cluster has none; the backup cannot be read.
func (all *Checkpoints) Verify(ctx context.Context, store backup.Store, p *backup.Point, progress func(done, of uint64)) (*Report, error) {
	t, err := termsOf(p)
	if err != nil {
		return nil, err
	}
	v := verifier{terms: t, report: Report{Checkpoints: len(all.valid), Problems: slices.Clone(all.invalid), Ignored: all.ignored}}
	for _, invalid := range all.invalid {
		v.report.Checkpoints += len(invalid.Files)
	}
	for i := range p.Shards {
		v.histories = append(v.histories, &history{Shard: &p.Shards[i], expected: v.prefixesOf(p.Shards[i].Shard, all.valid)})
	}
	if err := v.read(ctx, store, progress); err != nil {
		return nil, err
	}
	v.report.Restores = v.histories[0].restores // every cluster records the same
	v.reportMismatches(all.valid)
	v.checkTerms(all.valid)
	return v.conclude()
}

// prefixesOf returns the checkpoints that must be prefixes of a cluster's history, sorted by size:
// the cluster's own, and those of its ancestors from before it was split off. The splits that a
// checkpoint lists show whether it is that old. The number of inherited rows in the backup is not
// signed, and so is not used.
func (v *verifier) prefixesOf(id int, all []checkpoint) (list []*checkpoint) {
	leftAt := map[int]string{} // by ancestor, the start of the line for the split that separated this cluster from it
	heir := shard.ID(id)
	for i, s := range slices.Backward(v.topology.Splits()) {
		if s.Child == heir {
			heir, leftAt[int(s.Parent)] = s.Parent, fmt.Sprintf("\n%s %d ", termSplit, i+1)
		}
	}
	for i := range all {
		c := &all[i]
		if split, ancestor := leftAt[c.shard]; c.shard == id || ancestor && !strings.Contains(c.terms.Value(), split) {
			list = append(list, c)
		}
	}
	slices.SortStableFunc(list, func(a, b *checkpoint) int { return cmp.Compare(a.size, b.size) })
	return list
}

func (v *verifier) read(ctx context.Context, store backup.Store, progress func(done, of uint64)) error {
	rows, err := backup.ListRows(ctx, store)
	if err != nil {
		return err
	}
	var total uint64
	for _, h := range v.histories {
		total += h.Rows
	}
	var done atomic.Uint64
	var wg sync.WaitGroup
	errs := make([]error, len(v.histories))
	for i, h := range v.histories {
		wg.Go(func() {
			errs[i] = h.read(ctx, rows, v.point, func(n uint64) {
				if progress != nil {
					progress(done.Add(n), total)
				}
			})
		})
	}
	wg.Wait()
	return cmp.Or(errs...)
}

func (v *verifier) add(p Problem, c *checkpoint) {
	v.report.Problems = addProblem(v.report.Problems, p, c.file)
}

// known reports whether a checkpoint is of this bank or of one that it claims as an ancestor.
func (v *verifier) known(c *checkpoint) bool {
	return c.bank == v.point.Bank || slices.ContainsFunc(v.report.Restores, func(r Restore) bool { return r.Bank == c.bank })
}

// forked reports whether a checkpoint covers rows that a recorded restore has discarded. shared is
// how many rows of the checkpoint's cluster the restore has kept.
func (v *verifier) forked(c *checkpoint) (shared uint64, forked bool) {
	at := slices.IndexFunc(v.report.Restores, func(r Restore) bool { return r.Bank == c.bank })
	if at < 0 || c.bank == v.point.Bank {
		return 0, false
	}
	i := slices.IndexFunc(v.point.Shards, func(s backup.Shard) bool { return s.Shard == c.shard })
	if rows := v.report.Restores[at].Rows; i >= 0 && i < len(rows) {
		shared = rows[i]
	}
	return shared, c.size > shared
}

// mismatch describes a checkpoint that is no prefix of a history.
func (v *verifier) mismatch(c *checkpoint, h *history) Problem {
	p := Problem{Kind: KindChanged, Shard: h.Shard.Shard, Bank: c.bank, Rows: &Span{First: h.proven, Last: min(c.size-1, h.Rows)}}
	shared, forked := v.forked(c)
	switch {
	case forked:
		p.Kind = KindForked
		p.Message = fmt.Sprintf("C%d lacks rows of bank %s that %s covers. The history records a restore that kept the first %d of these %d rows, "+
			"but the checkpoints confirm only the first %d", p.Shard, c.bank, c.file, shared, c.size, h.proven)
	case c.size > h.Rows && !slices.ContainsFunc(v.report.Problems, p.same): // else that change explains it
		p.Kind = KindShorter
		p.Message = fmt.Sprintf("C%d has %d rows, but %s covers %d: rows were removed from row %d on, or this backup is older than the checkpoint",
			p.Shard, h.Rows, c.file, c.size, h.proven)
	default:
		p.Message = fmt.Sprintf("C%d was changed after %s was signed: the first difference is in %s", p.Shard, c.file, p.Rows)
	}
	return p
}

// checkTerms compares the signed settings with those of the backup.
func (v *verifier) checkTerms(all []checkpoint) {
	unsigned := map[string]bool{v.topology.Currency.String(): true}
	for _, h := range v.histories {
		maps.Copy(unsigned, h.currencies)
	}
	broken := map[unique.Handle[string]][]string{}
	for i := range all {
		c := &all[i]
		if !v.known(c) {
			continue
		}
		if _, compared := broken[c.terms]; !compared {
			for _, line := range c.lines() {
				if code, ok := strings.CutPrefix(subject(line), termDecimals+" "); ok {
					delete(unsigned, strings.TrimPrefix(code, unnamed))
				}
			}
			broken[c.terms] = slices.DeleteFunc(c.lines(), func(line string) bool { return v.contradiction(line) == "" })
		}
		for _, line := range broken[c.terms] {
			if strings.HasPrefix(line, termSplit) && v.forkReported(c) {
				continue // the restore has undone the split along with the rows
			}
			v.add(Problem{Kind: KindSetting, Setting: line, Message: fmt.Sprintf("%s has %q, but the backup has %s", c.file, line, v.contradiction(line))}, c)
		}
	}
	v.report.Unsigned = slices.Sorted(maps.Keys(unsigned))
}

// forkReported reports whether a fork is reported for a checkpoint's bank.
func (v *verifier) forkReported(c *checkpoint) bool {
	return slices.ContainsFunc(v.report.Problems, func(p Problem) bool { return p.Kind == KindForked && p.Bank == c.bank })
}

// reportMismatches reports each checkpoint that is not a prefix of the history.
func (v *verifier) reportMismatches(all []checkpoint) {
	for i := range all {
		switch c := &all[i]; {
		case !v.known(c):
			v.add(Problem{Kind: KindUnknownBank, Bank: c.bank,
				Message: fmt.Sprintf("%s is of bank %s, but the backup is of bank %s and records no restore from that one", c.file, c.bank, v.point.Bank)}, c)
		case v.point.Shard(c.shard) == nil:
			v.add(v.mismatch(c, &history{Shard: &backup.Shard{Shard: c.shard}}), c)
		}
	}
	for _, h := range v.histories {
		h.evaluate(v.known)
	}
	v.shareProofs()
	for _, h := range v.histories {
		for _, c := range h.failed {
			v.add(v.mismatch(c, h), c)
		}
	}
}

// shareProofs counts the rows that a parent and its child have in common as proven for both, if
// they are proven for either. That is valid because both read those rows from the same files.
func (v *verifier) shareProofs() {
	for range v.histories { // often enough for the longest lineage
		for _, child := range v.histories {
			for _, parent := range v.histories {
				if parent.Shard.Shard == child.Parent {
					parent.confirm(min(child.proven, child.Inherited))
					child.confirm(min(parent.proven, child.Inherited))
				}
			}
		}
	}
}

func (v *verifier) conclude() (*Report, error) {
	r := &v.report
	reinterpreted := slices.ContainsFunc(r.Problems, func(p Problem) bool { return p.Kind == KindSetting })
	r.Proven = len(r.Problems) == 0 && len(r.Unsigned) == 0
	for _, h := range v.histories {
		if len(h.expected) == 0 && len(r.Problems) == 0 {
			return nil, fmt.Errorf("%w covers C%d, although every backup signs one for each cluster", ErrNoCheckpoints, h.Shard.Shard)
		}
		if reinterpreted {
			h.proven = 0
		}
		r.Clusters = append(r.Clusters, Cluster{Shard: h.Shard.Shard, Rows: h.Rows, ProvenRows: h.proven})
		r.Proven = r.Proven && h.proven == h.Rows
	}
	return r, nil
}

package backups

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"raftbank/api"
	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/backup"
)

// earlier is what a backup knows about the earlier ones in its store.
type earlier struct {
	store backup.Store
	head  backup.Head  // zero if the store has none for this bank
	rows  *backup.Rows // nil if the store was not listed
}

// readEarlier checks that a store can take a backup of the bank, and reads what it has already. The
// store's head is a small file that names the bank and says where the latest backup ends. Unless
// trustHead is set, readEarlier also lists the store's files, so that the backup can copy rows
// again if their files have been removed.
func readEarlier(ctx context.Context, store backup.Store, bank string, trustHead bool) (e earlier, err error) {
	e.store = store
	if e.head, err = backup.ReadHead(ctx, store); err != nil {
		return e, storeError(err)
	}
	if trustHead && e.head.Bank == bank {
		return e, nil
	}
	if err := backup.Prepare(store); err != nil {
		return e, storeError(err)
	}
	if e.rows, err = backup.ListRows(ctx, store); err != nil {
		return e, storeError(err)
	}
	if e.head.Bank == bank {
		return e, nil
	}
	points, err := backup.Points(ctx, store)
	switch {
	case errors.Is(err, backup.ErrNone) && e.rows.Empty():
		e.head = backup.Head{Bank: bank} // the head is the only file that names the bank without a secret key
		if keys := backup.RecipientsOf(store); keys != nil {
			e.head.Recipients = backup.Recipients{keys}
		}
		if err := backup.WriteHead(ctx, store, e.head); err != nil {
			return e, storeError(err)
		}
		return e, nil
	case (errors.Is(err, backup.ErrNone) || errors.Is(err, backup.ErrEncrypted)) && e.head.Bank != "":
		return e, otherBank(store, e.head.Bank, bank)
	case errors.Is(err, backup.ErrEncrypted):
		return e, &api.Error{Code: api.CodeUsage, Phase: phaseBackup,
			Message: fmt.Sprintf("%s is encrypted and its file %s is missing or damaged, so it is unknown which bank it belongs to", store, backup.HeadName),
			Hint:    "take one backup with --identity as well as --recipient, or use a new location"}
	case errors.Is(err, backup.ErrNone): // an older release was interrupted; reading its rows checks the bank
	case err != nil:
		return e, storeError(err)
	case points[len(points)-1].Bank != bank:
		return e, otherBank(store, points[len(points)-1].Bank, bank)
	}
	e.head = backup.Head{}
	return e, nil
}

func otherBank(store backup.Store, theirs, ours string) error {
	return &api.Error{Code: api.CodeUsage, Phase: phaseBackup, Message: fmt.Sprintf("%s contains backups of bank %s, but this is bank %s", store, theirs, ours),
		Hint: "use a different directory; a restored bank has a new id"}
}

// firstNewRow returns the first row of a cluster that no earlier backup has copied.
func (e *earlier) firstNewRow(s *backup.Shard) uint64 {
	rows := max(s.Inherited, e.head.Shard(s.Shard).Rows)
	if e.rows != nil {
		return max(rows, e.rows.End(s))
	}
	return rows
}

// gaps returns the rows of a cluster that were copied before, but that no listed file has.
func (e *earlier) gaps(s *backup.Shard) []backup.Range {
	if e.rows == nil {
		return nil
	}
	return e.rows.Gaps(s, min(e.firstNewRow(s), s.Rows))
}

// confirmGaps lists the store again if rows seem to be missing. A concurrent prune may have been
// merging files during the first listing.
func (e *earlier) confirmGaps(ctx context.Context, p *backup.Point) (err error) {
	if slices.ContainsFunc(p.Shards, func(s backup.Shard) bool { return len(e.gaps(&s)) > 0 }) {
		e.rows, err = e.rows.ListAgain(ctx)
	}
	return err
}

// rowHash returns the hash of a row without its text, which may be erased at any time.
func rowHash(row []byte) []byte {
	row = slices.Clone(row)
	if ledger.TransferOf((*ledger.Record)(row)).Kind == ledger.KindText {
		ledger.EraseRow(row)
	}
	sum := sha256.Sum256(row)
	return sum[:]
}

// checkContinuity checks that the bank's history continues that of the earlier backups, by
// comparing the last row that was copied before.
func (r *rowCopy) checkContinuity(ctx context.Context) error {
	end, head := min(r.firstNew, r.shard.Rows), r.earlier.head.Shard(r.shard.Shard)
	if r.earlier.rows == nil {
		end = head.Rows
	}
	if end <= r.shard.Inherited {
		return nil
	}
	want := head.LastRow
	if head.Rows != end {
		err := r.earlier.rows.Read(ctx, r.point, backup.Range{Shard: r.shard.Shard, From: end - 1, To: end}, func(row []byte) error {
			want = rowHash(row)
			return nil
		})
		switch unreadable := errors.Is(err, backup.ErrEncrypted); {
		case unreadable && head.Rows == 0 && r.earlier.head.Bank != "":
			return nil // the first backup of this cluster was interrupted
		case unreadable && head.Rows > 0:
			end = head.Rows
		case err != nil:
			return storeError(err)
		}
	}
	row, err := r.fetchRows(ctx, end-1, 1)
	if err != nil {
		return err
	}
	if !bytes.Equal(rowHash(row), want) {
		return r.otherHistory(fmt.Sprintf("row %d of C%d differs between the backup in %s and the bank", end-1, r.shard.Shard, r.earlier.store))
	}
	return nil
}

// otherHistory is the error of a bank that has the id of the earlier backups, but not their rows.
func (r *rowCopy) otherHistory(finding string) error {
	return &api.Error{Code: api.CodeRefused, Phase: phaseBackup, Shard: r.shard.Shard,
		Message: finding + ": one of them has lost data, or this is a different bank that was founded on empty data directories",
		Hint:    "keep that directory unchanged, and back up to a different one. To get the earlier bank back, run raftbank restore"}
}

// storeError converts a store's error to an *api.Error.
func storeError(err error) error {
	var access *backup.AccessError
	switch {
	case errors.Is(err, context.Canceled):
		return err
	case !errors.As(err, &access):
		return &api.Error{Code: api.CodeInternal, Phase: phaseBackup, Message: err.Error(), Hint: "fix the problem and run the command again; it resumes where it stopped"}
	case access.Temporary:
		return &api.Error{Code: api.CodeUnavailable, Phase: phaseBackup, Message: access.Error(), Retryable: true, Hint: "run the command again; it resumes where it stopped"}
	}
	return &api.Error{Code: api.CodeUsage, Phase: phaseBackup, Message: access.Error()}
}

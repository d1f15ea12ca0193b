package backups

import (
	"cmp"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/audit"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/decimals"
	"raftbank/internal/config"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
)

// phaseBackup names a backup in errors.
const phaseBackup = "backup"

// Copier copies the history of a bank into a store, and lost history back from it.
type Copier struct{ *conn.View }

// BackupTo copies the whole bank, as it is at one moment, into a store while the bank keeps
// running. An audit fixes the moment, and the history before it is then copied from followers. If
// the store has earlier backups of this bank, only what is new is copied. After an
// interruption, the next call resumes.
//
// Errors: ErrClosed; *Error: usage if the store has another bank's backups,
// unavailable, violation if the books do not balance.
func (c Copier) BackupTo(ctx context.Context, store backup.Store, o opsapi.BackupOptions) (opsapi.Backup, error) {
	signed, err := newSigning(o)
	if err != nil {
		return opsapi.Backup{}, err
	}
	bank, err := c.bankID(ctx)
	if err != nil {
		return opsapi.Backup{}, err
	}
	before, err := readEarlier(ctx, store, bank, o.SkipListing)
	if err != nil {
		return opsapi.Backup{}, err
	}
	now := time.Now().UTC().Truncate(time.Millisecond)
	a, err := audit.Auditor{View: c.View}.ForBackup(ctx)
	switch {
	case err != nil:
		return opsapi.Backup{}, err
	case a.Error != nil:
		return opsapi.Backup{}, a.Error
	}
	p := backup.Point{Raftbank: o.Version, Bank: bank, Open: c.Options.Claims == nil, Time: now, Cut: a.Epoch}
	var topology shard.Topology
	if p.Decimals, topology, err = decimals.ForBackup(ctx, c.View); err != nil { // after the cut, so that the table has every currency in the backup
		return opsapi.Backup{}, err
	}
	// Each split since the cut has added one cluster that the audit does not have.
	saved := *topology.At(topology.Version() - shard.Version(len(topology.Clusters)-len(a.Shards)))
	saved.Label = "" // a restored copy must not pass for the original
	p.Configuration = config.Format(&saved)
	slices.SortFunc(a.Shards, func(x, y api.ShardAudit) int { return x.Shard - y.Shard })
	if p.Shards, err = shardsOf(a.Shards, &topology); err != nil {
		return opsapi.Backup{}, err
	}
	out := opsapi.Backup{Dir: store.String(), Point: p.Name(), Time: now, Bank: bank, Cut: a.Epoch, Rows: p.Rows(), Totals: audit.Shown(&topology, a.Totals)}
	if err := before.confirmGaps(ctx, &p); err != nil {
		return out, storeError(err)
	}
	if err := announceRecipients(ctx, store); err != nil {
		return out, storeError(err)
	}
	copies := c.plan(&before, &p, a.Shards)
	if err := signed.resumeTrees(ctx, copies, o.Progress); err != nil {
		return out, err
	}
	out.New, out.Bytes, err = copyRows(ctx, copies, o.Progress)
	head := backup.Head{Bank: bank}
	for i := range copies {
		head.Shards = append(head.Shards, copies[i].head)
		out.Recopied += copies[i].recopied
	}
	if err != nil {
		return out, err
	}
	signed.save(&head)
	if err := backup.Add(ctx, store, p); err != nil {
		return out, storeError(err)
	}
	var headErr error // the backup is stored, so it is signed even if the head cannot be replaced
	out.Recipients, headErr = replaceHead(ctx, store, head)
	if out.Checkpoints, err = signed.sign(ctx, &p); err != nil {
		return out, err
	}
	if headErr != nil {
		return out, storeError(headErr)
	}
	lack, err := c.ChangeAll(ctx, ledger.Backup{Cut: a.Epoch, TimeNs: now.UnixNano()}.Change())
	out.Noted = err == nil && len(lack) == 0 // only for status and metrics; the backup is valid without it
	return out, nil
}

// shardsOf converts the clusters' subtotals of an audit to the shards of a backup.Point.
func shardsOf(audits []api.ShardAudit, topology *shard.Topology) (shards []backup.Shard, err error) {
	for _, s := range audits {
		if s.CutRows == 0 {
			return nil, &api.Error{Code: api.CodeUsage, Phase: phaseBackup, Shard: s.Shard, Message: fmt.Sprintf("server %d of %s runs a version that does not support backups", s.Server, s.Cluster),
				Hint: "upgrade every server first: raftbank upgrade"}
		}
		if len(s.Totals) == 0 { // a split left the cluster without accounts, but readers of the backup require a total
			s.Totals = []api.Total{{Currency: topology.Currency.String(), Customers: "0", Bank: "0"}}
		}
		shards = append(shards, backup.Shard{
			Shard: s.Shard, Rows: s.CutRows, Accounts: s.Accounts, BookNs: s.BookNs, Totals: s.Totals,
			Parent: int(topology.Cluster(shard.ID(s.Shard)).Parent), Inherited: s.InheritedRows,
		})
	}
	return shards, nil
}

// bankID asks any server for the bank's id.
func (c Copier) bankID(ctx context.Context) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	var last, refused error
	for _, s := range c.Latest().Topology.Servers() {
		hello, err := c.Hello(ctx, s)
		if err != nil {
			last = err
			refused = cmp.Or(refused, conn.TokenRefusal(err))
			continue
		}
		return hex.EncodeToString(hello.Bank[:]), nil
	}
	if refused != nil {
		return "", conn.Unauthorised(refused.Error(), phaseBackup)
	}
	return "", conn.NoHandshake(last, phaseBackup)
}

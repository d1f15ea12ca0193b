package backups

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"raftbank/api"
	"raftbank/internal/client/conn"
	"raftbank/internal/client/inspect"
	"raftbank/internal/client/repairer"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
)

const (
	phaseRepair = "repair"
	// maxRepairChecks bounds the checks of one repair, because a failing disk may never pass.
	maxRepairChecks = 5
)

// errNoAnswer marks the failure of one server, which the check reports. The others are still repaired.
var errNoAnswer = errors.New("no answer")

// repairRun is one repair of all servers.
type repairRun struct {
	view    *conn.View
	source  *repairer.Source
	targets map[int]*repairer.Target // by server
}

// RepairFrom is CheckStorage, but also takes the history that no replica has intact from the backups in
// a store. Later payments stay, and erased text stays erased. It also works on servers that have
// paused because of the damage. The token needs the right operate.
//
// OK is true only if every server was checked afterwards and no damage remains; otherwise Error says why.
//
// Errors: those of CheckStorage; *Error: usage for another bank's backups,
// violation for a damaged backup.
func (c Copier) RepairFrom(ctx context.Context, store backup.Store, o opsapi.RepairOptions) (opsapi.Repair, error) {
	source, err := openSource(ctx, c.View, store, o.Time)
	if err != nil {
		return opsapi.Repair{}, err
	}
	var verifyErr error
	if o.Verify != nil {
		source.Verify = func() error {
			verifyErr = o.Verify()
			return verifyErr
		}
	}
	r := repairRun{view: c.View, source: source, targets: map[int]*repairer.Target{}}
	v := opsapi.Repair{Point: source.Point.Name()}
	repaired := map[int]uint64{}
	for range maxRepairChecks {
		before := v.Blocks
		v.StorageCheck, err = r.check(ctx, o.Progress)
		v.Blocks = r.blocks()
		r.accumulateRepairs(v.Servers, repaired)
		if err != nil || v.OK || v.Blocks == before {
			break
		}
	}
	v.Error = cmp.Or(r.refusal(v.Servers), v.Error)
	return v, cmp.Or(verifyErr, err)
}

// openSource opens the backup of a time, or the newest, unless it is of another bank.
func openSource(ctx context.Context, view *conn.View, store backup.Store, at time.Time) (*repairer.Source, error) {
	bank, err := Copier{view}.bankID(ctx)
	if err != nil {
		return nil, err
	}
	var points []backup.Point
	if at.IsZero() {
		points, err = backup.Points(ctx, store)
	} else {
		points, err = backup.PointsAt(ctx, store, []time.Time{at.UTC()})
	}
	if err != nil {
		return nil, repairError(err)
	}
	p := &points[len(points)-1]
	if p.Bank != bank {
		return nil, otherBank(store, p.Bank, bank)
	}
	rows, err := backup.ListRows(ctx, store)
	return &repairer.Source{Rows: rows, Point: p}, repairError(err)
}

// check has all servers check their storage, and repairs the damage that they report. It repairs
// while the check is still running, because a server that has paused itself due to damage begins
// its check only after that damage is repaired.
func (r *repairRun) check(ctx context.Context, progress func(opsapi.StorageCheck)) (opsapi.StorageCheck, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	v, err := inspect.Inspector{View: r.view}.CheckStorage(ctx, func(v opsapi.StorageCheck) {
		if progress != nil {
			progress(v)
		}
		answering := slices.DeleteFunc(slices.Clone(v.Servers), func(s opsapi.ServerStorageCheck) bool { return s.Result == opsapi.StorageUnchecked })
		if err := r.repair(ctx, answering); err != nil {
			cancel(err)
		}
	})
	if err != nil || v.OK {
		return v, cmp.Or(context.Cause(ctx), err)
	}
	for _, t := range r.targets {
		t.Retry()
	}
	return v, r.repair(ctx, v.Servers)
}

// repair repairs the known damage of servers.
func (r *repairRun) repair(ctx context.Context, servers []opsapi.ServerStorageCheck) error {
	for _, s := range servers {
		if passed(s) {
			continue
		}
		t := r.target(s.Server)
		err := t.Repair(ctx)
		e, _ := errors.AsType[*api.Error](err)
		switch {
		case err != nil && !errors.Is(err, errNoAnswer):
			return repairError(err)
		case e != nil && e.Code == api.CodeRefused && s.DamagedBlocks > 0:
			t.Refusal = errors.New(e.Message)
		}
	}
	return nil
}

func passed(s opsapi.ServerStorageCheck) bool {
	return s.Result == opsapi.StorageIntact || s.Result == opsapi.StorageRepaired
}

func (r *repairRun) target(server int) *repairer.Target {
	if t := r.targets[server]; t != nil {
		return t
	}
	id := shard.ServerID(server)
	t := &repairer.Target{Source: r.source}
	t.Ask = func(ctx context.Context, q serverapi.RepairRequest) (serverapi.RepairReply, error) {
		reply, err := conn.AskServer[serverapi.RepairReply](ctx, r.view.Latest(), id, wire.AdminRepair, q)
		if errors.As(err, new(*api.Error)) && conn.AsSetupError(err) == nil {
			err = errors.Join(errNoAnswer, err)
		}
		return reply, err
	}
	topology := r.view.Latest().Topology
	_, cluster, _ := topology.Server(id)
	for _, ancestor := range slices.Backward(ledger.Lineage(topology.Map(), cluster.Shard)) {
		t.Lineage = append(t.Lineage, int(ancestor))
	}
	r.targets[server] = t
	return t
}

func (r *repairRun) blocks() (n int) {
	for _, t := range r.targets {
		n += t.Blocks
	}
	return n
}

// accumulateRepairs makes each server's RepairedBlocks a total over the whole run, since a single
// check counts only the repairs made while it ran. repaired carries the totals from one check to
// the next.
func (r *repairRun) accumulateRepairs(servers []opsapi.ServerStorageCheck, repaired map[int]uint64) {
	for i := range servers {
		s := &servers[i]
		repaired[s.Server] += s.RepairedBlocks
		s.RepairedBlocks = max(repaired[s.Server], uint64(r.target(s.Server).Blocks))
		if s.Result == opsapi.StorageIntact && s.RepairedBlocks > 0 {
			s.Result = opsapi.StorageRepaired
		}
	}
}

// refusal returns why the backup has not helped a server that failed its check, or nil.
func (r *repairRun) refusal(servers []opsapi.ServerStorageCheck) *api.Error {
	for _, s := range servers {
		if why := r.target(s.Server).Refusal; why != nil && !passed(s) {
			return &api.Error{Code: api.CodeViolation, Phase: phaseRepair, Message: why.Error(),
				Hint: "keep the servers running and try another backup. If none helps, see docs/operate/troubleshoot.md"}
		}
	}
	return nil
}

// repairError turns a failure to read a backup into an error of the API. It keeps other errors.
func repairError(err error) error {
	switch {
	case errors.As(err, new(*backup.AccessError)):
		return storeError(err)
	case err == nil, errors.As(err, new(*api.Error)), errors.Is(err, conn.ErrClosed),
		errors.Is(err, context.Canceled), errors.Is(err, context.DeadlineExceeded):
		return err
	case errors.Is(err, backup.ErrNone):
		return &api.Error{Code: api.CodeUsage, Phase: phaseRepair, Message: err.Error()}
	}
	return &api.Error{Code: api.CodeViolation, Phase: phaseRepair, Message: err.Error()}
}

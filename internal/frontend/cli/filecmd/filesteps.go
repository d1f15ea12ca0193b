package filecmd

import (
	"context"
	"slices"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/supervisor"
	"raftbank/internal/frontend/files/payfile"
)

// beginSteps decides whether the steps of a course file kill servers. If a run that resumes a batch
// did, the lines that a failure has stopped would be stopped again.
func (r *fileRun) beginSteps() {
	if r.app.Faults == nil || r.file.ServerLines == 0 {
		return
	}
	// The bank has no record of a run in which every line failed, so the demo keeps its own.
	r.spares = r.v.AlreadyCommitted+r.v.AlreadyAborted > 0 || r.app.CourseBatches[r.v.Batch]
	r.app.CourseBatches[r.v.Batch] = true
	if r.spares {
		r.app.Notef("this run resumes batch %s, so it kills no server, and balances include its earlier runs", r.v.Batch)
	}
}

// runStep carries out a step of a course file.
func (r *fileRun) runStep(ctx context.Context, line int, s *payfile.Step) {
	r.changeServers(ctx, line, s)
	if s.Balance == "" {
		return
	}
	var b client.AccountBalance
	account, err := app.FindAccount(ctx, r.bank, s.Balance)
	if err == nil {
		b, err = app.AccountsOf(r.bank).Balance(ctx, account)
	}
	if err != nil {
		r.app.Tellf("%s:%d: balance of %s: %v", r.args.File, line, s.Balance, err)
		return
	}
	r.app.Tellf("%s:%d: balance of %s: %s", r.args.File, line, s.Balance, r.app.Money(b.Balance, b.Currency))
}

// changeServers restarts and kills the servers that a step names. Restarts come first, so that no
// cluster loses its majority in between.
func (r *fileRun) changeServers(ctx context.Context, line int, s *payfile.Step) {
	f := r.app.Faults
	back, gone := []int{s.Returns}, []int{s.Fails}
	if r.spares && s.Returns != 0 && f.DownSince(s.Returns).IsZero() { // this run has not killed it
		back = nil
	}
	if s.Live != nil {
		for _, c := range r.app.Client.Topology().Clusters {
			dead, _ := f.Servers(c.Shard, supervisor.Dead) // the cluster exists
			for _, server := range c.Servers {
				n := int(server.ID)
				switch runs := !slices.Contains(dead, n); {
				case slices.Contains(s.Live, n) && !runs:
					back = append(back, n)
				case !slices.Contains(s.Live, n) && runs:
					gone = append(gone, n)
				}
			}
		}
		for _, n := range s.Live {
			if err := r.app.KnownServer(ctx, n); err != nil {
				r.app.Notef("%s:%d: %v", r.args.File, line, err)
			}
		}
	}
	if r.spares {
		gone = nil
	}
	for i, n := range append(back, gone...) {
		if n != 0 {
			fault := "Restart"
			if i >= len(back) {
				fault = "Kill"
			}
			text, err := f.Change(ctx, fault, n)
			if err != nil {
				text = err.Error()
			}
			r.app.Notef("%s:%d: %s", r.args.File, line, text)
		}
	}
}

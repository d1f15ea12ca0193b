package replica

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// auditorOn is an auditor that uses its own connection.
type auditorOn struct {
	b    *bank
	conn uint64
}

func (a auditorOn) step(s shard.ID, m wire.AuditRequest) *wire.Reply {
	a.b.t.Helper()
	a.b.nextCall++
	m.Header = wire.Header{Request: a.b.nextCall, Shard: s, Placement: 1}
	a.b.replicas[a.b.leader(s)].StepClient(a.conn, a.b.copied(&m))
	a.b.settle()
	return a.b.onlyReply(m.Request)
}

// begin allocates a number and sends BARRIER to every shard. It reports whether all steps
// succeeded.
func (a auditorOn) begin() (uint32, bool) {
	r := a.step(1, wire.AuditRequest{Step: wire.AuditAllocate})
	if len(r.Results) != 1 || r.Results[0].Code != ledger.ResultAllocated {
		return 0, false
	}
	for _, s := range all {
		if b := a.step(s, wire.AuditRequest{Step: wire.AuditBarrier, Number: r.Results[0].Epoch, Blocks: r.Blocks}); b.Results[0].Code != ledger.ResultWithholding {
			return 0, false
		}
	}
	return r.Results[0].Epoch, true
}

// Three clients keep starting audits and never end them. The shards must withhold results for at
// most a tenth of the time, and a well-behaved auditor must still get its turn.
func TestAuditsLeaveTimeForOthers(t *testing.T) {
	b := newBank(t).boot()
	const ticks = 1200
	withheld, begun, honest := map[shard.ID]int{}, 0, 0
	for range ticks {
		// Connections 1 to 3 abandon their audits.
		for conn := uint64(1); conn <= 3; conn++ {
			if _, ok := (auditorOn{b, conn}).begin(); ok {
				begun++
			}
		}

		// Connection 9 ends each audit at once.
		if number, ok := (auditorOn{b, 9}).begin(); ok {
			honest++
			_, cert := b.auditCertificate(number)
			for _, s := range all {
				require.Equal(t, ledger.ResultWithholding, b.auditStep(s, wire.AuditConfirm, number).Results[0].Code, "%s does not confirm", s)
				b.auditStep(s, wire.AuditRelease, number, cert)
			}
		}

		// Count the ticks in which each shard withholds results.
		for _, s := range all {
			if b.replicas[b.leader(s)].state.Withholding() != 0 {
				withheld[s]++
			}
		}
		b.tick(1)
	}
	for _, s := range all {
		require.LessOrEqual(t, withheld[s], ticks/10+auditTimeoutTicks, "ticks in which %s withheld results", s)
	}
	require.NotZero(t, begun)
	require.GreaterOrEqual(t, honest, 2)
}

// VOID and RELEASE need the certificate that was issued with the audit's number. A BARRIER with a
// higher number does not void a running audit.
func TestOnlyItsAuditorCanEndAnAudit(t *testing.T) {
	b := newBank(t).boot()
	old, oldCert := b.allocate()
	b.tick(auditTimeoutTicks) // the first number times out, so another can be allocated
	number := b.barrier(all...)
	for _, step := range []wire.AuditStep{wire.AuditVoid, wire.AuditRelease} {
		r := b.auditStep(2, step, number, oldCert)
		require.Equal(t, wire.StatusBadRequest, r.Status, "step %d with the certificate of number %d", step, old)
	}
	_, higher := b.auditCertificate(number + 1)
	b.wantAudit(b.auditStep(2, wire.AuditBarrier, number+1, higher), ledger.ResultDefer)
	for _, s := range all {
		b.wantAudit(b.auditStep(s, wire.AuditConfirm, number), ledger.ResultWithholding)
	}
}

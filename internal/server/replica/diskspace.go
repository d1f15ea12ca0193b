package replica

import "raftbank/internal/core/ledger"

// While the disk of a server that the majority depends on is nearly full, the leader proposes no
// new transfers, holds or accounts. Captures and releases may use half of the remaining space,
// because a hold expires whether or not its capture is refused. The rule looks only at an operation's
// records, so all participants of a capture apply it alike. Reads and commands that finish transfers
// are never refused. Apply knows nothing of disks, so no outcome depends on this file.

// hasDiskSpace replies BUSY and returns false while the shard takes no new work.
func (r *Replica) hasDiskSpace(c call) bool {
	full := r.Group.OutOfSpace()
	if full != "" {
		r.busy(c, full)
	}
	return full == ""
}

// diskAdmission decides which items of a request may use the disk, and collects the others.
type diskAdmission struct {
	full       string // the reason to refuse new work, or "" if there is enough space
	hasReserve bool   // captures and releases are still admitted; set only if full is
	refused    []uint32
}

func (r *Replica) newDiskAdmission() diskAdmission {
	full := r.Group.OutOfSpace()
	return diskAdmission{full: full, hasReserve: full != "" && r.Group.HasReserve()}
}

// admit reports whether an item may be proposed, and otherwise notes that it is refused.
func (d *diskAdmission) admit(number uint32, op ledger.Operation) bool {
	if d.full == "" || d.hasReserve && op.CapturesOrReleases() {
		return true
	}
	d.refused = append(d.refused, number)
	return false
}

// refuseForDiskSpace answers the items that the disk did not admit. last says that the request has
// no other unanswered items than those of this admission.
//
// BUSY slows the client down, but it also promises that no unanswered item of the request is in the
// log. If other items continue, each refused one is therefore reported as dropped.
func (a *admission) refuseForDiskSpace(last bool) {
	if len(a.disk.refused) == 0 {
		return
	}
	if last && len(a.waiters) == 0 {
		a.r.busy(a.call, a.disk.full)
		return
	}
	for _, item := range a.disk.refused {
		a.r.answers.result(a.call, item, &ledger.Result{Code: ledger.ResultDefer, Reason: ledger.ReasonTimedOut})
	}
	a.r.answers.ok(a.call).Text = a.disk.full
}

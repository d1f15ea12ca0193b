package raftgroup

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/support/invariant"
)

// These errors are the reasons why a server must not take part in its cluster. They are wrapped in
// messages that tell the operator what to do.
var (
	// ErrEmptied means that the directory is empty, but the cluster already exists.
	ErrEmptied = errors.New("data directory is empty")
	// ErrRolledBack means that the directory contains less than this server has acknowledged.
	ErrRolledBack = errors.New("data directory was rolled back")
	// ErrReplaced means that this incarnation has been removed from the cluster.
	ErrReplaced = errors.New("server was replaced")
	// ErrGone means that every directory of the cluster is empty, but another cluster has a record
	// of it.
	ErrGone = errors.New("all data of the cluster is gone")
	// ErrLost means that a majority of the cluster's servers has lost its data. It is then unknown
	// what was committed, so no server may be replaced.
	ErrLost = errors.New("a majority has lost its data")
	// ErrForeign means that a peer's configuration does not have this server in its shard, or that
	// the two directories belong to separately founded clusters.
	ErrForeign = errors.New("configurations disagree")
)

func lostError(id shard.ID, lost []uint64) error {
	names := make([]string, len(lost))
	for i, member := range lost {
		names[i] = ServerOf(member).String()
	}
	return fmt.Errorf("%s: %w (servers %s), which raftbank replace cannot repair. Restore the lost data directories, or copies that are "+
		"newer than the remaining ones. If there are none, stop all servers of the bank and create a new bank from the "+
		"remaining directories or from a backup: raftbank restore", id, ErrLost, strings.Join(names, ", "))
}

func lostClusterError(self *wire.Probe, other shard.ID, w *ledger.Witness) error {
	what := "its earlier leaders"
	if w.Newest.Index > 0 {
		what = fmt.Sprintf("entry %d of its log", w.Newest.Index)
	}
	return fmt.Errorf("%w: its servers have empty data directories, but %s has a record of %s, so it cannot start as a new cluster. "+
		"If --data-dir is wrong, start the servers of %s with the correct one. Otherwise restore recent copies of their directories, "+
		"or create a new bank from a backup: raftbank restore", ErrGone, other, what, self.Shard)
}

func replacedError(s shard.ServerID) error {
	return fmt.Errorf("%w: its data directory belongs to an incarnation that is no longer a member of the cluster. "+
		"Move the directory aside and keep it, start the server with a new directory, and run: raftbank replace %s", ErrReplaced, s)
}

func rolledBackError(self, witness shard.ServerID, term, index uint64) error {
	return fmt.Errorf("%w: it lacks log entries that it acknowledged to server %s (term %d, index %d). "+
		"The server must not vote with this directory. Restore a newer copy; if there is none, move the directory aside and keep it, "+
		"start the server with a new directory, and run: raftbank replace %s",
		ErrRolledBack, witness, Elections(term), index, self)
}

// verdictError converts a peer's verdict into an error for the operator. It returns nil if the
// verdict is OK, or does not apply to the replica as self describes it now.
func verdictError(self *wire.Probe, r *wire.ProbeReply) error {
	if len(r.Lost) > 0 && self.State == wire.ReplicaEmpty {
		return lostError(self.Shard, r.Lost)
	}
	switch r.Verdict {
	case wire.VerdictReplaced:
		return replacedError(self.Server)
	case wire.VerdictNotMember:
		if self.State == wire.ReplicaJoining {
			return nil
		}
		if len(self.Founding) > 0 && slices.Equal(self.Founding, r.Founding) {
			return nil // a lagging peer's late answer to a probe from when this directory was empty
		}
		if self.State == wire.ReplicaInitialised {
			return fmt.Errorf("%w: its data directory and that of server %s belong to separately created instances of %s. "+
				"One of them was created with --force-bootstrap: use the one that has the bank's data", ErrForeign, r.Server, self.Shard)
		}
		invariant.Sometimes("replica: refused an emptied directory")
		return fmt.Errorf("%w, but %s already has a log (term %d, according to server %s). "+
			"Nothing is lost while a majority of the cluster has its data. Stop this server, restore its directory, and start it again; "+
			"if the directory is lost, run: raftbank replace %s",
			ErrEmptied, self.Shard, Elections(r.Term), r.Server, self.Server)
	case wire.VerdictRolledBack:
		if self.Term >= r.RememberedTerm && self.LastIndex >= r.RememberedIndex {
			return nil // a late answer to an old probe: the directory has all that was acknowledged
		}
		return rolledBackError(self.Server, r.Server, r.RememberedTerm, r.RememberedIndex)
	case wire.VerdictForeign:
		return fmt.Errorf("%w: server %s does not list this server as a member of %s. Use the same configuration on both",
			ErrForeign, r.Server, self.Shard)
	}
	return nil
}

package raftgroup

import (
	"errors"
	"fmt"
	"strings"

	"raftbank/internal/invariant"
	"raftbank/internal/ledger"
	"raftbank/internal/shard"
	"raftbank/internal/wire"
)

// Why a server must not take part; the texts say what to do.
var (
	// ErrEmptied: the directory is empty, but the group exists.
	ErrEmptied = errors.New("data directory is empty")
	// ErrRolledBack: the directory holds less than this server once acknowledged.
	ErrRolledBack = errors.New("data directory was rolled back")
	// ErrReplaced: another incarnation of this server has taken its place.
	ErrReplaced = errors.New("server was replaced")
	// ErrGone: every directory of the cluster is empty, but other clusters know its log.
	ErrGone = errors.New("all data of the cluster is gone")
	// ErrLost: a majority of a cluster's servers has lost its data. Nobody can tell then what was committed, so none may
	// be replaced.
	ErrLost = errors.New("a majority has lost its data")
	// ErrForeign: the peers serve another shard under this server's number.
	ErrForeign = errors.New("configurations disagree")
)

func lostError(id shard.ID, lost []uint64) error {
	names := make([]string, len(lost))
	for i, member := range lost {
		names[i] = ServerOf(member).String()
	}
	return fmt.Errorf("%s: %w (servers %s), and raftbank replace cannot mend that. Put back the directories that were lost, or copies that are "+
		"newer than what is left. If there are none, stop all servers of the bank, and make a new one of the "+
		"directories that are left, or of a backup: raftbank restore", id, ErrLost, strings.Join(names, ", "))
}

func lostClusterError(self *wire.Probe, other shard.ID, w *ledger.Witness) error {
	what := "its leaders"
	if w.Newest.Index > 0 {
		what = fmt.Sprintf("entry %d of its log", w.Newest.Index)
	}
	return fmt.Errorf("%w: its servers have empty directories, but %s knows %s. It does not open anew beside a bank that remembers it. "+
		"If --data-dir is wrong, start the servers of %s with the right one. Else put back newer copies of their directories, "+
		"or make a new bank of a backup: raftbank restore", ErrGone, other, what, self.Shard)
}

func replacedError(s shard.ServerID) error {
	return fmt.Errorf("%w: its directory belongs to an incarnation that is no member any more. "+
		"Start it with an empty directory, and run: raftbank replace %s", ErrReplaced, s)
}

func rolledBackError(self, witness shard.ServerID, term, index uint64) error {
	return fmt.Errorf("%w: it ends before what server %s has seen it acknowledge (term %d, index %d). "+
		"It must not vote with this directory. Put back a newer copy; if there is none, start it with an empty directory, and run: raftbank replace %s",
		ErrRolledBack, witness, Elections(term), index, self)
}

// verdictError turns a peer's verdict into the error that a person reads; nil if the verdict is OK.
func verdictError(self *wire.Probe, r *wire.ProbeReply) error {
	if len(r.Lost) > 0 && self.State == wire.ReplicaEmpty {
		return lostError(self.Shard, r.Lost)
	}
	switch r.Verdict {
	case wire.VerdictReplaced:
		return replacedError(self.Server)
	case wire.VerdictStranger:
		if self.State == wire.ReplicaJoining {
			return nil
		}
		if self.State == wire.ReplicaInitialised {
			return fmt.Errorf("%w: its data directory belongs to another founding of %s than that of server %s. "+
				"One of the two was formed by force: keep the one that holds the bank", ErrForeign, self.Shard, r.Server)
		}
		invariant.Sometimes("replica: refused an emptied directory")
		return fmt.Errorf("%w, but %s already has a log (term %d, says server %s). "+
			"Nothing is lost while a majority of the cluster has its data. Stop this server, put its directory back, and start it again; "+
			"or, if that is lost, run: raftbank replace %s",
			ErrEmptied, self.Shard, Elections(r.Term), r.Server, self.Server)
	case wire.VerdictRolledBack:
		if self.Term >= r.RememberedTerm && self.LastIndex >= r.RememberedIndex {
			return nil // a late answer to a probe of long ago: this directory holds what was acknowledged
		}
		return rolledBackError(self.Server, r.Server, r.RememberedTerm, r.RememberedIndex)
	case wire.VerdictForeign:
		return fmt.Errorf("%w: server %s does not serve %s with this server's number. Give both the same configuration",
			ErrForeign, r.Server, self.Shard)
	}
	return nil
}

package backupcmd

import (
	"time"

	"github.com/spf13/pflag"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/storage/restore"
)

// singleFlags are the flags with which restore writes only one server's directory. They are not
// called --server and --key-file, whose environment variables may be set for other commands.
type singleFlags struct {
	server  uint32
	keyFile string
	time    string
}

func (s *singleFlags) add(f *pflag.FlagSet) {
	f.Uint32Var(&s.server, "only-server", 0, "write only the data directory of server `ID`; needs --point, --new-key-file and --restore-time")
	f.StringVar(&s.keyFile, "new-key-file", "", "with --only-server, the `FILE` with the new bank's key, from raftbank init --key-file")
	f.StringVar(&s.time, "restore-time", "", "with --only-server, the `TIME` at which the restore of the bank began, such as 2026-12-26T13:30:00Z")
}

// parseSingle returns the server to restore, or nil for the whole bank.
func (o *restoreArgs) parseSingle(f *pflag.FlagSet) (*restore.Single, error) {
	s := o.singleFlags
	switch {
	case s == singleFlags{} && !f.Changed("only-server"):
		return nil, nil
	case s.server == 0 || s.keyFile == "" || s.time == "" || o.Point == "":
		return nil, exit.Usagef("restoring one server needs --only-server, --point, --new-key-file and --restore-time").
			Hint("give every server of the bank the same backup, key and time")
	case len(o.Hosts) > 0:
		return nil, exit.Usagef("--only-server and --hosts cannot be used together").Hint("give the addresses with --config")
	}
	began, err := time.Parse(time.RFC3339, s.time)
	if err != nil {
		return nil, exit.Usagef("invalid --restore-time %q: must be a time with a zone, such as 2026-12-26T13:30:00Z", s.time)
	}
	key, err := datadir.KeyFile(datadir.Disk(), s.keyFile, "")
	if err != nil {
		return nil, exit.Usagef("--new-key-file: %v", err)
	}
	if key.Open {
		return nil, exit.Usagef("--new-key-file: %s is the key of an open bank", s.keyFile).Hint("create one with: raftbank init --key-file FILE")
	}
	return &restore.Single{Server: shard.ServerID(s.server), Bank: key.Bank, Time: began}, nil
}

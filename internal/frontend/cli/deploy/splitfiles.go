package deploy

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/text/cmdline"
)

// ErrOtherSplit says that a configuration file has another split in the place of the one to add.
var ErrOtherSplit = errors.New("the file already has another split")

// AppendSplits adds the splits of t that a configuration file lacks to its end, and reports whether
// there were any. A missing file is created. The text is added with a single write, so a process
// that is killed leaves the file valid, and the file keeps its owner, mode and comments.
func AppendSplits(path string, t *shard.Topology) (changed bool, err error) {
	_, err = os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return true, datadir.WriteAtomic(datadir.Disk(), path, []byte(config.Format(t)))
	} else if err != nil {
		return false, err
	}
	have, _, err := config.Load(path)
	if err == nil {
		for i, s := range have.Splits() {
			if want := t.Splits(); i < len(want) && !s.Same(want[i]) {
				return false, fmt.Errorf("%w: %s", ErrOtherSplit, Describe(s))
			}
		}
		_, err = have.Extend(t.Splits())
	}
	if err != nil || have.Version() >= t.Version() {
		return false, err
	}
	text := ""
	for _, s := range t.Splits()[len(have.Splits()):] {
		text += config.FormatSplit(s)
	}
	err = appendTables(path, text)
	return err == nil, err
}

// appendTables adds text to the end of a configuration file with a single write.
func appendTables(path, text string) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	// This fails for a file in UTF-16, or one that has its clusters in an inline array.
	if _, _, err := config.Parse(append(bytes.TrimPrefix(old, []byte("\ufeff")), text...), path); err != nil {
		return fmt.Errorf("the file would be invalid with another table at its end: %w", err)
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	_, err = f.WriteString(text)
	return errors.Join(err, f.Sync(), f.Close())
}

// RemoveSplit undoes AppendSplits for the last split of a file.
// Errors: those of the system, or the end of the file was edited since.
func RemoveSplit(path string, s shard.Split) error {
	old, err := os.ReadFile(path)
	if err != nil {
		return err
	}
	rest, ok := bytes.CutSuffix(old, []byte(config.FormatSplit(s)))
	if !ok {
		return errors.New("the end of the file was edited")
	}
	return os.Truncate(path, int64(len(rest)))
}

// WriteCopy writes everything that a new machine needs to the directory out: the configuration,
// a copy of the key file, and the systemd units. It can be repeated, but it does not overwrite
// another key or configuration.
func WriteCopy(out string, t *shard.Topology, storage config.Storage, keyFile string) error {
	key, err := os.ReadFile(keyFile)
	if err == nil {
		err = os.MkdirAll(out, 0o700)
	}
	if err != nil {
		return err
	}
	files := map[string][]byte{"bank.key": key, "bank.toml": []byte(config.Format(t) + config.FormatStorage(storage))}
	for name, text := range files {
		if old, err := os.ReadFile(filepath.Join(out, name)); err == nil && !bytes.Equal(old, text) {
			return fmt.Errorf("%s already exists with other contents", filepath.Join(out, name))
		}
	}
	for name, text := range files {
		if err := datadir.WriteAtomic(datadir.Disk(), filepath.Join(out, name), text); err != nil {
			return err
		}
	}
	return errors.Join(os.Chmod(filepath.Join(out, "bank.toml"), 0o644), writeUnits(out))
}

// NewServers describes the servers of a split and the files that they need.
type NewServers struct {
	Bank    *shard.Topology // with the split
	Split   shard.Split
	Config  string
	KeyFile string // "": this machine does not have it
}

// Commands returns the commands that deploy and start the new servers, in order.
func (n NewServers) Commands() []string {
	var copies, starts []string
	for _, m := range n.machines() {
		if m.Local() {
			for _, server := range m.Servers {
				command := serverCommand(server, n.Config, filepath.Dir(n.KeyFile))
				if cmdline.Local != cmdline.Windows { // there, each server needs its own terminal
					command += " &"
				}
				starts = append(starts, command)
			}
			continue
		}
		key := cmdline.Word(n.KeyFile)
		if n.KeyFile == "" {
			key = "-3 " + Machines(n.Bank)[0].remote("bank.key")
		}
		if dir := filepath.Dir(n.Config); n.Config == filepath.Join(dir, "bank.toml") && n.KeyFile == filepath.Join(dir, "bank.key") {
			copies = append(copies, fmt.Sprintf("scp %s %s %s", cmdline.Word(n.Config), key, m.remote("")))
		} else {
			copies = append(copies, "scp "+cmdline.Word(n.Config)+" "+m.remote("bank.toml"), "scp "+key+" "+m.remote("bank.key"))
		}
		starts = append(starts, m.StartCommand())
	}
	return append(copies, starts...)
}

// Instructions explains how to start the new servers.
func (n NewServers) Instructions() string {
	commands := "  " + strings.Join(n.Commands(), "\n  ") + "\n"
	first := n.machines()[0]
	if first.Local() {
		return "Start the new servers, unless \"raftbank start\" runs this bank with that file and starts them itself:\n" + cmdline.Local.Explain(commands)
	}
	return "All machines and clients of the bank must be able to reach the new servers, and the new servers all old ones.\n" +
		"Install raftbank on each new machine, then copy the files there and start its server:\n" + commands +
		fmt.Sprintf("Without systemd, run this on %s in the directory with these files: raftbank server %d --config bank.toml --data-dir %[2]d\n",
			first.Host, first.Servers[0])
}

func (n NewServers) machines() []Machine {
	return Machines(&shard.Topology{Clusters: []shard.Cluster{{Servers: n.Split.Servers}}})
}

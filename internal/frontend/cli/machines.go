package cli

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/report"
	"raftbank/internal/server/daemon"
	"raftbank/internal/storage/datadir"
	"raftbank/internal/support/config"
)

// units are for systemd. They expect bank.toml and bank.key in /etc/raftbank.
//
//go:embed systemd/*.service
var units embed.FS

// machine is a host of the configuration.
type machine struct {
	host    string // an IPv6 address without brackets
	servers []int
}

// machinesOf returns the hosts of a bank in the order of their first servers.
func machinesOf(t *shard.Topology) []machine {
	var all []machine
	for _, s := range t.Servers() {
		host, _, _ := net.SplitHostPort(s.Addr) // it was validated
		at := slices.IndexFunc(all, func(m machine) bool { return m.host == host })
		if at < 0 {
			at = len(all)
			all = append(all, machine{host: host})
		}
		all[at].servers = append(all[at].servers, int(s.ID))
	}
	return all
}

// start is the command that starts a machine's servers.
func (m machine) start() string {
	units := ""
	for _, n := range m.servers {
		units += fmt.Sprintf(" raftbank@%d", n)
	}
	return fmt.Sprintf("ssh root@%s systemctl enable --now%s", m.host, units)
}

// local reports whether the machine is this one.
func (m machine) local() bool {
	ip, _ := netip.ParseAddr(m.host)
	return m.host == "localhost" || ip.IsLoopback()
}

// place puts the bank of the configuration on other hosts, with other clusters if their number is not 0.
func (a *App) place(hosts []string, clusters int) error {
	t := *a.Topology
	if clusters < 0 || clusters > shard.MaxClusters {
		return usageError("--clusters %d: must be between 1 and %d", clusters, shard.MaxClusters)
	}
	t.Clusters = slices.Clone(t.Clusters)
	if clusters > 0 {
		t.Clusters = shard.NewClusters(clusters)
	}
	if n := len(hosts); n != 1 && n != 3 && n != 5 {
		return usageError("--hosts names %s: give 3 or 5, so that a majority survives the loss of one, or 1 for a bank without redundancy", plural(n, "machine"))
	}
	loopback := 0
	for i, text := range hosts {
		host, err := parseHost(text)
		if err != nil {
			return err
		}
		if slices.Contains(hosts[:i], host) {
			return usageError("--hosts: %s is listed twice: each machine runs one server of every cluster", text)
		}
		if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); host == "localhost" || err == nil && ip.IsLoopback() {
			loopback++
		}
		hosts[i] = host
	}
	if loopback > 0 && loopback < len(hosts) {
		return usageError("--hosts: loopback addresses cannot be mixed with other hosts: name every machine as the others reach it")
	}
	t.Place(hosts...)
	a.Topology = &t
	return nil
}

var hostName = regexp.MustCompile(`^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$`)

// parseHost gives a host the form that it has in an address: an IPv6 address stands in brackets.
func parseHost(text string) (string, error) {
	host := strings.ToLower(strings.TrimSpace(text))
	ip, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(host, "["), "]"))
	switch _, _, splitErr := net.SplitHostPort(host); {
	case err == nil && (ip.IsUnspecified() || ip.Zone() != ""):
		return "", usageError("--hosts: other machines cannot connect to %s: give a name or address that is valid on all of them", text)
	case err == nil && ip.Is6():
		return "[" + ip.String() + "]", nil
	case err == nil:
		return ip.String(), nil
	case splitErr == nil:
		return "", usageError("--hosts: %s has a port: give only the host, because server N listens on port 9000 + N", text).
			hint("to use other ports, edit every copy of the generated bank.toml before the first start")
	case !hostName.MatchString(host):
		return "", usageError("--hosts: %q is not a valid host name", text)
	}
	return host, nil
}

// makeMachines writes the files that each machine of a new bank needs into a new or empty
// directory.
func (a *App) makeMachines(out string) (v report.Init, err error) {
	if err := os.MkdirAll(filepath.Dir(out), 0o700); err != nil {
		return v, usageError("init: %v", err)
	}
	err = os.Mkdir(out, 0o700)
	isNew := err == nil
	if errors.Is(err, fs.ErrExist) {
		if entries, err := datadir.Contents(out); err != nil || len(entries) > 0 {
			return v, usageError("%s already exists: nothing was created", out).hint("choose a new or empty directory with --out DIR")
		}
	} else if err != nil {
		return v, usageError("init: %v", err).hint("choose another directory with --out DIR")
	}
	defer func() {
		if err == nil || errors.Is(err, daemon.ErrHasKey) { // the files are those of another init
			return
		}
		entries, _ := datadir.Contents(out) // what cannot be listed stays
		for _, e := range entries {
			err = errors.Join(err, os.Remove(filepath.Join(out, e.Name())))
		}
		if isNew {
			err = errors.Join(err, os.Remove(out))
		}
	}()
	for _, m := range machinesOf(a.Topology) {
		v.Machines = append(v.Machines, report.InitMachine{Host: m.host, Servers: m.servers})
	}
	v.KeyFile = filepath.Join(out, "bank.key")
	if v.Bank, err = daemon.Init(daemon.InitOptions{KeyFile: v.KeyFile}); err != nil {
		return v, err
	}
	text := config.Format(a.Topology) + config.FormatStorage(a.Storage)
	return v, errors.Join(writeReadable(filepath.Join(out, "bank.toml"), []byte(text)), writeUnits(out))
}

func writeUnits(dir string) error {
	return fs.WalkDir(units, ".", func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		text, err := units.ReadFile(path)
		if err != nil {
			return err
		}
		return writeReadable(filepath.Join(dir, d.Name()), text)
	})
}

// writeReadable writes a file that every user may read, though this process makes others private.
func writeReadable(name string, text []byte) error {
	return errors.Join(os.WriteFile(name, text, 0o600), os.Chmod(name, 0o644))
}

// machinesText tells people what to copy where, and how to start each machine.
func (a *App) machinesText(b *strings.Builder, v *report.Init, out string) {
	fmt.Fprintf(b, "Created %s: a new bank, %s, on %s.\nKeep this directory, and keep it secret: anyone who can read bank.key has full control of this bank.\n",
		out, v.Bank, plural(len(v.Machines), "machine"))
	start := func(m machine) string {
		return fmt.Sprintf("for i in %s; do raftbank server $i --config bank.toml --data-dir $i & done", strings.Trim(fmt.Sprint(m.servers), "[]"))
	}
	machines := machinesOf(a.Topology)
	if machines[0].local() {
		b.WriteString("\nStart the servers, using one terminal for each machine:\n")
		for _, m := range machines {
			fmt.Fprintf(b, "  cd %s; %s\n", shellWord(out), start(m))
		}
		return
	}
	b.WriteString("\nInstall raftbank on each machine, and copy these files there:\n")
	for _, m := range machines {
		host := m.host
		if strings.Contains(host, ":") {
			host = "[" + host + "]"
		}
		fmt.Fprintf(b, "  scp %s/bank.* %s\n", shellWord(out), shellWord("root@"+host+":/etc/raftbank/"))
	}
	servers := a.Topology.Servers()
	fmt.Fprintf(b, "\nThen start the servers, in any order. The machines must reach each other on ports %d to %d:\n",
		9000+servers[0].ID, 9000+servers[len(servers)-1].ID)
	for _, m := range machines {
		fmt.Fprintln(b, "  "+m.start())
	}
	fmt.Fprintf(b, "Without systemd, run this on %s in the directory with these files: %s\n", machines[0].host, start(machines[0]))
}

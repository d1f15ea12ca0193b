package deploy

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

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/report"
	"raftbank/internal/server/daemon"
	"raftbank/internal/support/platform"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// units are the systemd units. They expect bank.toml and bank.key in /etc/raftbank.
//
//go:embed systemd/*.service systemd/*.timer
var units embed.FS

// Machine is a host that runs servers of a bank.
type Machine struct {
	Host    string // an IPv6 address without brackets
	Servers []int
}

// Machines returns the hosts of a bank, ordered by their first servers.
func Machines(t *shard.Topology) []Machine {
	var all []Machine
	for _, s := range t.Servers() {
		host, _, _ := net.SplitHostPort(s.Addr) // it was validated
		at := slices.IndexFunc(all, func(m Machine) bool { return m.Host == host })
		if at < 0 {
			at = len(all)
			all = append(all, Machine{Host: host})
		}
		all[at].Servers = append(all[at].Servers, int(s.ID))
	}
	return all
}

// StartCommand returns the command that starts the machine's servers with systemd.
func (m Machine) StartCommand() string { return m.systemctl("enable --now") }

func (m Machine) systemctl(verb string) string {
	units := ""
	for _, n := range m.Servers {
		units += fmt.Sprintf(" raftbank@%d", n)
	}
	return fmt.Sprintf("ssh root@%s systemctl %s%s", m.Host, verb, units)
}

// remote returns how scp names a file in the machine's configuration directory.
func (m Machine) remote(file string) string {
	host := m.Host
	if strings.Contains(host, ":") {
		host = "[" + host + "]"
	}
	return cmdline.Word("root@" + host + ":/etc/raftbank/" + file)
}

// Local reports whether the host is a loopback address.
func (m Machine) Local() bool {
	ip, _ := netip.ParseAddr(m.Host)
	return m.Host == "localhost" || ip.IsLoopback()
}

// Place returns a copy of a bank's configuration in which every host runs one server of each
// cluster. Unless clusters is 0, it also sets the number of clusters. Errors are usage errors.
func Place(bank *shard.Topology, hosts []string, clusters int) (*shard.Topology, error) {
	t := *bank
	if clusters < 0 || clusters > shard.MaxClusters {
		return nil, exit.Usagef("--clusters %d: must be between 1 and %d", clusters, shard.MaxClusters)
	}
	t.Clusters = slices.Clone(t.Clusters)
	if clusters > 0 {
		t.Clusters = shard.NewClusters(clusters)
	}
	if err := NormalizeHosts(hosts); err != nil {
		return nil, err
	}
	t.Place(hosts...)
	return &t, nil
}

// NormalizeHosts checks the value of --hosts, and gives each host the form that it has in an
// address. Errors are usage errors.
func NormalizeHosts(hosts []string) error {
	if err := checkHostCount(len(hosts)); err != nil {
		return err
	}
	loopback := 0
	for i, text := range hosts {
		host, err := parseHost(text)
		if err != nil {
			return err
		}
		if slices.Contains(hosts[:i], host) {
			return exit.Usagef("--hosts: %s is listed twice: each machine runs one server of every cluster", text)
		}
		if ip, err := netip.ParseAddr(strings.Trim(host, "[]")); host == "localhost" || err == nil && ip.IsLoopback() {
			loopback++
		}
		hosts[i] = host
	}
	if loopback > 0 && loopback < len(hosts) {
		return exit.Usagef("--hosts: loopback addresses cannot be mixed with other hosts: name every machine as the others reach it")
	}
	return nil
}

func checkHostCount(n int) error {
	if n != 1 && n != 3 && n != 5 {
		return exit.Usagef("--hosts names %s: give 3 or 5, so that a majority survives the loss of one, or 1 for a bank without redundancy", human.Plural(n, "machine"))
	}
	return nil
}

var hostName = regexp.MustCompile(`^[a-z0-9]([a-z0-9._-]*[a-z0-9])?$`)

// parseHost normalises a host for use in an address, with brackets around an IPv6 address.
func parseHost(text string) (string, error) {
	host := strings.ToLower(strings.TrimSpace(text))
	ip, err := netip.ParseAddr(strings.TrimSuffix(strings.TrimPrefix(host, "["), "]"))
	switch _, _, splitErr := net.SplitHostPort(host); {
	case err == nil && (ip.IsUnspecified() || ip.Zone() != ""):
		return "", exit.Usagef("--hosts: other machines cannot connect to %s: give a name or address that is valid on all of them", text)
	case err == nil && ip.Is6():
		return "[" + ip.String() + "]", nil
	case err == nil:
		return ip.String(), nil
	case splitErr == nil:
		return "", exit.Usagef("--hosts: %s has a port: give only the host, because server N listens on port 9000 + N", text).
			Hint("to use other ports, edit every copy of the generated bank.toml before the first start")
	case !hostName.MatchString(host):
		return "", exit.Usagef("--hosts: %q is not a valid host name", text)
	}
	return host, nil
}

// Write creates the key, the configuration and the systemd units of a new bank in out, which must
// be a new or empty directory. After an error it leaves nothing behind.
func Write(out string, t *shard.Topology, storage config.Storage) (v report.Init, err error) {
	if err := os.MkdirAll(filepath.Dir(out), 0o700); err != nil {
		return v, exit.Usagef("init: %v", err)
	}
	err = os.Mkdir(out, 0o700)
	isNew := err == nil
	if errors.Is(err, fs.ErrExist) {
		if entries, err := platform.Contents(out); err != nil || len(entries) > 0 {
			return v, exit.Usagef("%s already exists: nothing was created", out).Hint("choose a new or empty directory with --out DIR")
		}
	} else if err != nil {
		return v, exit.Usagef("init: %v", err).Hint("choose another directory with --out DIR")
	}
	defer func() {
		if err == nil || errors.Is(err, daemon.ErrHasKey) { // the files are those of another init
			return
		}
		entries, _ := platform.Contents(out) // files that cannot be listed are left in place
		for _, e := range entries {
			err = errors.Join(err, os.Remove(filepath.Join(out, e.Name())))
		}
		if isNew {
			err = errors.Join(err, os.Remove(out))
		}
	}()
	for _, m := range Machines(t) {
		v.Machines = append(v.Machines, report.InitMachine{Host: m.Host, Servers: m.Servers})
	}
	v.KeyFile = filepath.Join(out, "bank.key")
	if v.Bank, err = daemon.Init(daemon.InitOptions{KeyFile: v.KeyFile}); err != nil {
		return v, err
	}
	text := config.Format(t) + config.FormatStorage(storage)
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

// writeReadable writes a file that every user can read, regardless of the process's umask.
func writeReadable(name string, text []byte) error {
	return errors.Join(os.WriteFile(name, text, 0o600), os.Chmod(name, 0o644))
}

// Instructions explains which of the files from Write to copy where, and how to start each machine.
func Instructions(b *strings.Builder, t *shard.Topology, v *report.Init, out string) {
	fmt.Fprintf(b, "Created %s: a new bank, %s, on %s.\nKeep this directory, and keep it secret: anyone who can read bank.key has full control of this bank.\n",
		out, v.Bank, human.Plural(len(v.Machines), "machine"))
	start := func(m Machine) string {
		return fmt.Sprintf("for i in %s; do raftbank server $i --config bank.toml --data-dir $i & done", strings.Trim(fmt.Sprint(m.Servers), "[]"))
	}
	machines := Machines(t)
	if machines[0].Local() && cmdline.Local == cmdline.Windows {
		b.WriteString("\nStart the servers, using one terminal for each:\n")
		for _, s := range t.Servers() {
			fmt.Fprintln(b, "  "+serverCommand(int(s.ID), filepath.Join(out, "bank.toml"), out))
		}
		return
	}
	if machines[0].Local() {
		b.WriteString("\nStart the servers, using one terminal for each machine:\n")
		for _, m := range machines {
			fmt.Fprintf(b, "  cd %s; %s\n", cmdline.Word(out), start(m))
		}
		return
	}
	b.WriteString("\nInstall raftbank on each machine, and copy these files there:\n")
	for _, m := range machines {
		fmt.Fprintf(b, "  scp %s %s\n", bankFiles(out), m.remote(""))
	}
	servers := t.Servers()
	fmt.Fprintf(b, "\nThen start the servers, in any order. The machines must reach each other on ports %d to %d:\n",
		9000+servers[0].ID, 9000+servers[len(servers)-1].ID)
	for _, m := range machines {
		fmt.Fprintln(b, "  "+m.StartCommand())
	}
	fmt.Fprintf(b, "Without systemd, run this on %s in the directory with these files: %s\n", machines[0].Host, start(machines[0]))
}

// bankFiles returns the words that name bank.key and bank.toml in a directory. The shells of Windows
// do not expand patterns.
func bankFiles(dir string) string {
	if cmdline.Local == cmdline.Windows {
		return cmdline.Word(filepath.Join(dir, "bank.key")) + " " + cmdline.Word(filepath.Join(dir, "bank.toml"))
	}
	return cmdline.Word(dir) + "/bank.*"
}

// serverCommand returns the command that runs a server of this machine with its data below dir.
func serverCommand(server int, config, dir string) string {
	return fmt.Sprintf("raftbank server %d --config %s --data-dir %s", server, cmdline.Word(config), cmdline.Word(filepath.Join(dir, fmt.Sprint(server))))
}

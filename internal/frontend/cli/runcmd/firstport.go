package runcmd

import (
	"fmt"
	"net"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/cmdline"
)

const (
	maxPort = 65535
	// portStep is the distance between the ranges of ports that advice tries, such as 9001 and 9101.
	portStep = 100
)

// canMovePorts reports whether --first-port applies to a bank. A bank that has grown has recorded
// the addresses of its new servers.
func canMovePorts(t *shard.Topology) bool {
	return deploy.FirstPortOf(t) != 0 && len(t.Splits()) == 0 && len(t.AddedServers()) == 0
}

// movePorts applies --first-port to the loaded configuration.
func movePorts(a *app.App, first int) error {
	if highest := maxPort - int(a.Topology.LastServer()) + 1; first < 1 || first > highest {
		return exit.Usagef("--first-port must be between 1 and %d, got %d", highest, first)
	}
	if !canMovePorts(a.Topology) {
		return exit.Usagef("--first-port applies only to a bank that has consecutive ports on 127.0.0.1, and has not grown").
			Hint("change the addresses in %s instead", a.ConfigPath)
	}
	for _, cluster := range a.Topology.Clusters {
		for i, s := range cluster.Servers {
			cluster.Servers[i].Addr = deploy.LocalAddr(first + int(s.ID) - 1)
		}
	}
	return nil
}

// chooseFirstPort applies start's --first-port. It never changes a file that was given with --config.
func chooseFirstPort(a *app.App, s *startArgs) error {
	if s.FirstPort == nil || *s.FirstPort > 0 && *s.FirstPort == deploy.FirstPortOf(a.Topology) {
		return nil
	}
	if !ownsConfig(a, s.DataDir) {
		return exit.Usagef("--first-port %d contradicts the configuration %s", *s.FirstPort, a.ConfigPath).
			Hint("omit --first-port, and change the addresses in that file")
	}
	s.unsaved = true
	return movePorts(a, *s.FirstPort)
}

// ownsConfig reports whether start may write the configuration: it is the default, or the file in
// the data directory.
func ownsConfig(a *app.App, dataDir string) bool {
	return a.ConfigPath == "" || a.ConfigPath == deploy.OwnConfig(dataDir)
}

// serverPortTaken returns the error of a start that finds a server's port in use.
func serverPortTaken(a *app.App, s startArgs, server shard.Server) error {
	e := exit.Usagef("address %s of server %s is already in use", server.Addr, server.ID)
	const stop = "stop the bank or program that uses it"
	if !ownsConfig(a, s.DataDir) || !canMovePorts(a.Topology) {
		return e.Hint(stop+", or give server %s another port in %s", server.ID, a.ConfigPath)
	}
	first := freeFirstPort(a.Topology)
	if first == 0 {
		return e.Hint(stop + ", or choose other ports with --first-port N")
	}
	// A program that has taken 9001, such as MinIO or another bank, often has 9000 too.
	port := s.Port
	if !isFree(net.JoinHostPort(s.Listen, strconv.Itoa(port))) || first <= port && port < first+len(a.Topology.Servers()) {
		port = first - 1
	}
	return e.Steps(stop+", or start this bank on free ports:", "  "+s.commandWithPorts(&first, port))
}

// httpPortTaken returns the error of a start that finds its HTTP port in use.
func httpPortTaken(s startArgs) error {
	e := exit.Usagef("HTTP port %d is already in use", s.Port)
	for port := s.Port + portStep; port <= min(maxPort, s.Port+20*portStep); port += portStep {
		if isFree(net.JoinHostPort(s.Listen, strconv.Itoa(port))) {
			return e.Steps("choose another with --port N, for example:", "  "+s.commandWithPorts(s.FirstPort, port))
		}
	}
	return e.Hint("choose another with --port N")
}

// commandWithPorts returns the command line of this start with other ports. first may be nil.
func (s startArgs) commandWithPorts(first *int, port int) string {
	line := "raftbank start" + s.otherFlags
	if first != nil {
		line += fmt.Sprint(" --first-port ", *first)
	}
	return line + fmt.Sprint(" --port ", port)
}

// flagsExceptPorts returns the flags that have been set, as words of a command line, without --port
// and --first-port.
func flagsExceptPorts(flags *pflag.FlagSet) (line string) {
	flags.Visit(func(f *pflag.Flag) {
		values := []string{f.Value.String()}
		switch v := f.Value.(type) {
		case pflag.SliceValue:
			values = v.GetSlice()
		case *decimalsFlag:
			values[0] = strings.Trim(values[0], "[]")
		}
		for _, value := range values {
			switch {
			case f.Name == "port" || f.Name == "first-port":
			case f.NoOptDefVal == "":
				line += " --" + f.Name + " " + cmdline.Word(value)
			case f.NoOptDefVal == value:
				line += " --" + f.Name
			default:
				line += " --" + f.Name + "=" + value
			}
		}
	})
	return line
}

// defaultPortTaken returns the error of a server that finds its port in use, and has no configuration
// file in which to change it.
func defaultPortTaken(a *app.App, me shard.Server) error {
	e := exit.Usagef("server %s: its port is in use by another process (%s). No data was changed", me.ID, me.Addr)
	const check = "check whether this server is already running: raftbank status"
	first := freeFirstPort(a.Topology)
	if first == 0 {
		return e.Hint(check)
	}
	file := "ports.toml"
	for n := 2; deploy.Exists(file); n++ {
		file = fmt.Sprintf("ports-%d.toml", n)
	}
	return e.Steps(check, "otherwise move the bank to free ports, and give that file to every server and client:",
		fmt.Sprintf("  raftbank config --first-port %d > %s", first, file),
		fmt.Sprintf("  raftbank server %s --config %s", me.ID, file))
}

// freeFirstPort returns a value of --first-port for which the servers' ports and the one below them
// are free, or 0 if it finds none.
func freeFirstPort(t *shard.Topology) int {
	now, servers := deploy.FirstPortOf(t), len(t.Servers())
	for first := now + portStep; first <= min(maxPort-servers, now+20*portStep); first += portStep {
		free := true
		for port := first - 1; free && port < first+servers; port++ {
			free = isFree(deploy.LocalAddr(port))
		}
		if free {
			return first
		}
	}
	return 0
}

// isFree reports whether this process can listen on an address.
func isFree(addr string) bool {
	l, err := net.Listen("tcp", addr)
	return err == nil && l.Close() == nil
}

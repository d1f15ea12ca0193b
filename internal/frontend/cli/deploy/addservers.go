package deploy

import (
	"fmt"
	"slices"

	"raftbank/client"
	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/human"
)

// AddRequest asks for more servers. It names the size to reach, so repeating it adds nothing.
type AddRequest struct {
	Cluster shard.ID // 0: every founding cluster
	Size    int
	Hosts   []string // as typed; may be empty for a bank on loopback
}

// Addition is the result of an AddRequest.
type Addition struct {
	Bank *shard.Topology // with the new servers
	// Servers lists all servers that the request asks for. Missing lists the subset that was not
	// yet in the configuration.
	Servers, Missing []shard.AddedServer
}

// Plan numbers the new servers and gives them addresses. Errors are usage errors, or a refusal.
func (r AddRequest) Plan(bank *shard.Topology) (Addition, error) {
	a := Addition{Bank: bank}
	hosts, err := parseEndpoints(r.Hosts)
	switch named := bank.Cluster(r.Cluster); {
	case err != nil:
		return a, err
	case r.Size != 3 && r.Size != 5:
		return a, exit.Usagef("--size must be 3 or 5: the number of servers that a cluster has afterwards")
	case r.Cluster == 0:
	case named == nil:
		return a, exit.Usagef("cluster %s does not exist: the configuration has %s", r.Cluster, clusterList(bank))
	case named.Parent != 0:
		return a, exit.Errorf(client.CodeRefused, "cannot add servers to %s, because it was created by a split", r.Cluster).
			Hint("move the bank with: raftbank restore --hosts")
	}
	if len(hosts) == 0 && !IsLocal(bank) {
		return a, exit.Usagef("name the new machines with --hosts").Hint("for example: --hosts d.example,e.example")
	}
	for _, c := range bank.Founding().Clusters {
		switch {
		case r.Cluster != 0 && r.Cluster != c.Shard:
		case len(c.Servers) > r.Size:
			err = exit.Usagef("%s has %d servers, and servers cannot be removed", c.Shard, len(c.Servers))
		case len(c.Servers) == r.Size:
			err = a.repeat(&c, hosts)
		default:
			err = a.extend(&c, r.Size-len(c.Servers), hosts)
		}
		if err != nil {
			return a, err
		}
	}
	if len(hosts) == 0 { // a repeated request could not tell the latest ones from earlier ones
		a.Servers = a.Bank.AddedServers()
	}
	if len(a.Servers) == 0 {
		return a, exit.Usagef("there is nothing to add: the configuration has %d servers per cluster already", r.Size)
	}
	return a, nil
}

// repeat finds the servers that an earlier request has added to a cluster.
func (a *Addition) repeat(c *shard.Cluster, hosts []Endpoint) error {
	latest := c.Servers[max(0, len(c.Servers)-len(hosts)):]
	if !occupy(latest, hosts) {
		return exit.Usagef("the configuration already has %d servers for %s, on other hosts", len(c.Servers), c.Shard).
			Hint("to correct an address, edit it in the file")
	}
	for _, s := range latest {
		if c.IsAdded(s.ID) {
			a.Servers = append(a.Servers, shard.AddedServer{Shard: c.Shard, Server: s})
		}
	}
	return nil
}

// extend adds n servers to a cluster.
func (a *Addition) extend(c *shard.Cluster, n int, hosts []Endpoint) (err error) {
	local := IsLocal(a.Bank)
	if len(hosts) == 0 {
		hosts = slices.Repeat([]Endpoint{{Host: Machines(a.Bank)[0].Host}}, n)
	}
	if len(hosts) != n {
		return exit.Usagef("%s needs %d more servers, but --hosts names %s", c.Shard, n, human.Plural(len(hosts), "machine")).
			Hint("name only the new machines, for example: --hosts d.example,e.example")
	}
	servers := make([]shard.Server, n)
	for i, e := range hosts {
		if !local && occupy(c.Servers, []Endpoint{{Host: e.Host}}) {
			return exit.Usagef("--hosts: %s already runs a server of %s: the servers of a cluster need different machines", e.Host, c.Shard)
		}
		servers[i].ID = a.Bank.LastServer() + 1 + shard.ServerID(i)
	}
	if err := assignAddresses(a.Bank, servers, hosts, nil); err != nil {
		return err
	}
	var added []shard.AddedServer
	for _, s := range servers {
		added = append(added, shard.AddedServer{Shard: c.Shard, Server: s})
	}
	if a.Bank, err = a.Bank.WithAdded(added); err != nil {
		return exit.Usagef("%v", err).Hint("leave out the ports, or name one cluster")
	}
	a.Servers = append(a.Servers, added...)
	a.Missing = append(a.Missing, added...)
	return nil
}

// Save appends the missing servers to a configuration file, like AppendSplits. before is the bank
// without them. Its splits are saved too, because all servers restart at once and cannot ask for them.
func (a Addition) Save(path string, before *shard.Topology) error {
	if _, err := AppendSplits(path, before); err != nil {
		return err
	}
	return appendTables(path, config.FormatAdded(a.Missing))
}

// Commands returns the commands that start the new servers and, unless the bank is on loopback,
// restart the others with the new file. keyFile is as in NewServers.
func (a Addition) Commands(configFile, keyFile string) []string {
	n := NewServers{Bank: a.Bank, Config: configFile, KeyFile: keyFile}
	for _, s := range a.Servers {
		n.Split.Servers = append(n.Split.Servers, s.Server)
	}
	if IsLocal(a.Bank) {
		return n.Commands()
	}
	old := slices.DeleteFunc(a.Bank.Servers(), func(s shard.Server) bool { return slices.Contains(n.Split.Servers, s) })
	var copies, stops, starts, clients []string
	for _, m := range Machines(&shard.Topology{Clusters: []shard.Cluster{{Servers: old}}}) {
		copies = append(copies, "scp "+cmdline.Word(configFile)+" "+m.remote("bank.toml"))
		stops = append(stops, m.systemctl("stop"))
		starts = append(starts, m.systemctl("start"))
		clients = append(clients, fmt.Sprintf("ssh root@%s systemctl try-restart %s", m.Host, cmdline.Word("raftbank-*.service")))
	}
	// The new machines come first, so that a problem with one shows while the bank is unchanged.
	return slices.Concat(n.Commands(), copies, stops, starts, clients)
}

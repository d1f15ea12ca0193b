package deploy

import (
	"context"
	"net"
	"slices"
	"strconv"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// SplitRequest is a split as an operator asks for it.
type SplitRequest struct {
	Parent shard.ID
	Child  shard.ID   // 0: not named
	Hosts  []Endpoint // empty: not named
	// Runs reports whether a new server is running at its address already. It may be nil.
	Runs func(shard.Server) bool
}

// Endpoint is the host of a new server, and its port if one was given.
type Endpoint struct {
	Host string // an IPv6 address without brackets
	Port string
}

// ParseCluster parses "C1", "c1" or "1". Errors are usage errors.
func ParseCluster(word string) (shard.ID, error) {
	n, err := strconv.ParseUint(strings.TrimPrefix(strings.ToLower(strings.TrimSpace(word)), "c"), 10, 32)
	if err != nil || n == 0 {
		return 0, exit.Usagef("invalid cluster %q: give its name or number, such as C1", word)
	}
	return shard.ID(n), nil
}

// ParseEndpoints parses the hosts of a new cluster, each with or without a port. Errors are usage
// errors.
func ParseEndpoints(texts []string) ([]Endpoint, error) {
	if err := checkHostCount(len(texts)); err != nil {
		return nil, err
	}
	return parseEndpoints(texts)
}

func parseEndpoints(texts []string) ([]Endpoint, error) {
	var all []Endpoint
	for _, text := range texts {
		name, port, err := net.SplitHostPort(strings.TrimSpace(text))
		if err != nil {
			name = text
		} else if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
			return nil, exit.Usagef("--hosts: %s has an invalid port: must be between 1 and 65535", text)
		} else {
			port = strconv.FormatUint(n, 10)
		}
		host, err := parseHost(name)
		if err != nil {
			return nil, err
		}
		e := Endpoint{Host: strings.Trim(host, "[]"), Port: port}
		if !(Machine{Host: e.Host}).Local() && slices.ContainsFunc(all, func(o Endpoint) bool { return o.Host == e.Host }) {
			return nil, exit.Usagef("--hosts: %s is listed twice: the servers of a cluster need different machines", e.Host)
		}
		all = append(all, e)
	}
	return all, nil
}

// IsLocal reports whether all servers of a bank listen on loopback addresses.
func IsLocal(t *shard.Topology) bool {
	return !slices.ContainsFunc(Machines(t), func(m Machine) bool { return !m.Local() })
}

// Choose returns the split that the request means. That is a split which is planned or finished
// already, if the request describes one, so that repeating a command never splits twice. Otherwise
// it is a new one.
//
// bank is the topology that the servers report, file is that of the configuration file, and open is
// the split that is under way, or nil.
func (r SplitRequest) Choose(bank, file *shard.Topology, open *shard.Split) (shard.Split, error) {
	if bank.Cluster(r.Parent) == nil {
		return shard.Split{}, exit.Usagef("cluster %s does not exist: the bank has %s", r.Parent, clusterList(bank))
	}
	known, err := bank.Extend(file.Splits())
	if err == nil && open != nil && bank.Cluster(open.Child) == nil {
		known, err = known.Extend(append(bank.Splits(), *open))
	}
	if err != nil {
		return shard.Split{}, exit.Usagef("the configuration has a split that the bank does not have: %v", err).
			Hint("remove that [[cluster]] with its servers from the file")
	}
	if open != nil && bank.Cluster(open.Child) == nil && !slices.Equal(known.Cluster(open.Child).Servers, open.Servers) {
		return shard.Split{}, exit.Usagef("the configuration has other addresses for %s than the split that is under way: %s", open.Child, Describe(*open)).
			Hint("clients will use the addresses of the plan. To change them, first run: raftbank grow --cancel")
	}
	splits, finished := known.Splits(), len(bank.Splits())
	for _, s := range slices.Backward(splits[:min(len(splits), finished+1)]) {
		if r.describes(s) {
			return s, nil
		}
	}
	switch {
	case open != nil:
		return shard.Split{}, exit.Errorf(client.CodeRefused, "another split is under way: %s", Describe(*open)).
			Hint("finish it with: raftbank grow %s, or cancel it with: raftbank grow --cancel", open.Parent)
	case len(splits) > finished:
		return shard.Split{}, exit.Errorf(client.CodeRefused, "the configuration is prepared for another split: %s", Describe(splits[finished])).
			Hint("carry it out with: raftbank grow %s, or discard it with: raftbank grow --cancel", splits[finished].Parent)
	}
	return r.newSplit(bank)
}

// describes reports whether everything that the request names is true of a split.
func (r SplitRequest) describes(s shard.Split) bool {
	if s.Parent != r.Parent || r.Child != 0 && s.Child != r.Child {
		return false
	}
	return len(r.Hosts) == 0 || len(r.Hosts) == len(s.Servers) && occupy(s.Servers, r.Hosts)
}

// occupy reports whether every endpoint in hosts matches the address of a different server. An
// endpoint without a port matches any port on its host.
func occupy(servers []shard.Server, hosts []Endpoint) bool {
	left := slices.Clone(hosts)
	for _, server := range servers {
		host, port, _ := net.SplitHostPort(strings.ToLower(server.Addr)) // it was validated
		at := slices.Index(left, Endpoint{host, port})
		if at < 0 {
			at = slices.Index(left, Endpoint{Host: host})
		}
		if at >= 0 {
			left = slices.Delete(left, at, at+1)
		}
	}
	return len(left) == 0
}

// newSplit numbers the new cluster and its servers, and gives them addresses.
func (r SplitRequest) newSplit(bank *shard.Topology) (shard.Split, error) {
	hosts, local := r.Hosts, IsLocal(bank)
	if len(hosts) == 0 && !local {
		return shard.Split{}, exit.Usagef("name the machines of the new cluster with --hosts").
			Hint("for example: raftbank grow %s --hosts d.example,e.example,f.example", r.Parent)
	} else if len(hosts) == 0 {
		for _, server := range bank.Cluster(r.Parent).Servers {
			host, _, _ := net.SplitHostPort(server.Addr)
			hosts = append(hosts, Endpoint{Host: host})
		}
	}
	s := bank.NextSplit(r.Parent, make([]string, len(hosts))...)
	if r.Child != 0 && r.Child != s.Child {
		return s, exit.Usagef("--into %s: the next cluster of this bank is %s", r.Child, s.Child)
	}
	if err := assignAddresses(bank, s.Servers, hosts, r.Runs); err != nil {
		return s, err
	}
	if _, err := bank.Grow(s); err != nil {
		return s, exit.Usagef("%v", err)
	}
	return s, nil
}

// assignAddresses puts each new server on its host. runs is as in SplitRequest.
func assignAddresses(bank *shard.Topology, servers []shard.Server, hosts []Endpoint, runs func(shard.Server) bool) error {
	ports, local := portsOf(bank), IsLocal(bank)
	for i, e := range hosts {
		switch loopback := (Machine{Host: e.Host}).Local(); {
		case local && !loopback:
			return exit.Usagef("--hosts: %s could not reach this bank, whose servers listen on loopback addresses", e.Host).
				Hint("to add the servers on this machine, leave out --hosts")
		case loopback && !local:
			return exit.Usagef("--hosts: the bank's machines cannot reach %s: name every machine as the others reach it", e.Host)
		case e.Port != "":
		case local:
			e.Port = strconv.Itoa(nextPort(servers[i].ID, e.Host, slices.Max(ports), runs))
		default:
			e.Port = strconv.Itoa(9000 + int(servers[i].ID))
		}
		servers[i].Addr = net.JoinHostPort(e.Host, e.Port)
		port, _ := strconv.Atoi(e.Port)
		ports = append(ports, port)
	}
	return nil
}

// portsOf returns the ports of a bank's servers.
func portsOf(t *shard.Topology) (ports []int) {
	for _, s := range t.Servers() {
		_, text, _ := net.SplitHostPort(s.Addr) // it was validated
		port, _ := strconv.Atoi(text)
		ports = append(ports, port)
	}
	return ports
}

// nextPort returns the first port after the given one that is free on this machine, or that the
// server has already, because it was started from the files of --prepare --out. If none of the next
// hundred ports is usable, the host is the problem, and the server will report it.
func nextPort(id shard.ServerID, host string, after int, runs func(shard.Server) bool) int {
	for port := after + 1; port <= after+100; port++ {
		addr := net.JoinHostPort(host, strconv.Itoa(port))
		if l, err := net.Listen("tcp", addr); err == nil && l.Close() == nil || runs != nil && runs(shard.Server{ID: id, Addr: addr}) {
			return port
		}
	}
	return after + 1
}

// Listening reports whether something accepts connections on every address of a split.
func Listening(ctx context.Context, s shard.Split) bool {
	dialer := net.Dialer{Timeout: time.Second}
	return !slices.ContainsFunc(s.Servers, func(server shard.Server) bool {
		c, err := dialer.DialContext(ctx, "tcp", server.Addr)
		return err != nil || c.Close() != nil
	})
}

func clusterList(t *shard.Topology) string {
	var names []string
	for _, c := range t.Clusters {
		names = append(names, c.Shard.String())
	}
	return human.List(names)
}

// Describe returns, for example, "C1 into C1 and C4, on d.example:9010".
func Describe(s shard.Split) string {
	var addresses []string
	for _, server := range s.Servers {
		addresses = append(addresses, server.Addr)
	}
	return s.Parent.String() + " into " + s.Parent.String() + " and " + s.Child.String() + ", on " + human.List(addresses)
}

// ToClient returns a split in the form of the Go client.
func ToClient(s shard.Split) client.Split {
	out := client.Split{Parent: int(s.Parent), Child: int(s.Child)}
	for _, server := range s.Servers {
		out.Servers = append(out.Servers, client.SplitServer{Server: int(server.ID), Addr: server.Addr})
	}
	return out
}

// UnderWay returns the split that a bank is carrying out, or nil.
func UnderWay(status opsapi.Status) *shard.Split {
	g := status.Growth()
	if g == nil {
		return nil
	}
	s := FromClient(g.Split)
	return &s
}

// FromClient is the inverse of ToClient.
func FromClient(s client.Split) shard.Split {
	out := shard.Split{Parent: shard.ID(s.Parent), Child: shard.ID(s.Child)}
	for _, server := range s.Servers {
		out.Servers = append(out.Servers, shard.Server{ID: shard.ServerID(server.Server), Addr: server.Addr})
	}
	return out
}

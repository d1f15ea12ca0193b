package config

import (
	"fmt"
	"slices"
	"strings"

	"raftbank/internal/core/shard"
)

// restartError returns why a server that runs with one topology would refuse to start with the one
// in the named file, or nil. A file may have other addresses, other splits and newly added servers.
func restartError(server shard.ServerID, running, file *shard.Topology, name string) error {
	before, after := running.Founding(), file.Founding()
	if len(after.Servers()) > len(before.Servers()) {
		before, after = before.WithoutAdded(), after.WithoutAdded()
	}
	if what, _, _ := strings.Cut(before.Difference(server, after), ":"); what != "" {
		return fmt.Errorf("%s differs from the running configuration in what cannot change (%s)", name, what)
	}
	// A server of a split asks the bank for its cluster if the file does not list the server.
	_, own, isServer := running.Server(server)
	_, listed, isListed := file.Server(server)
	if isServer && isListed && own.Parent != 0 && !sameServers(own, listed) {
		return fmt.Errorf("%s differs from the running configuration in what cannot change (servers of %s)", name, own.Shard)
	}
	return nil
}

// sameServers reports whether two clusters have the same server numbers.
func sameServers(a, b *shard.Cluster) bool {
	return slices.EqualFunc(a.Servers, b.Servers, func(x, y shard.Server) bool { return x.ID == y.ID })
}

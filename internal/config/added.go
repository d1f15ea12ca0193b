package config

import (
	"fmt"
	"strings"

	"raftbank/internal/core/shard"
)

type fileAdded struct {
	Shard uint32 `toml:"shard"`
	ID    uint32 `toml:"id"`
	Addr  string `toml:"addr"`
}

func (f *file) addedServers() (added []shard.AddedServer) {
	for _, a := range f.Added {
		server := shard.Server{ID: shard.ServerID(a.ID), Addr: a.Addr}
		added = append(added, shard.AddedServer{Shard: shard.ID(a.Shard), Server: server})
	}
	return added
}

// FormatAdded returns the text that adds servers when it is appended to a configuration file.
func FormatAdded(added []shard.AddedServer) string {
	var b strings.Builder
	for _, a := range added {
		fmt.Fprintf(&b, "\n[[added_server]]\nshard = %d\nid = %d\naddr = %q\n", a.Shard, a.ID, a.Addr)
	}
	return b.String()
}

package checkcmd

import (
	"testing"

	"raftbank/client"
)

func TestDatastoreSaysWhetherServersAgree(t *testing.T) {
	server := func(n int, amounts ...string) client.ServerDatastore {
		s := client.ServerDatastore{Server: n, Up: amounts != nil}
		for i, amount := range amounts {
			s.Entries = append(s.Entries, client.Entry{Row: uint64(i), Index: uint64(i + 5), Amount: amount})
		}
		return s
	}
	for want, third := range map[string]client.ServerDatastore{
		"servers 1, 2 and 3 agree": server(3, "4", "9"),
		"servers 1 and 2 agree; the newest rows have not reached server 3 yet": server(3, "4"),
		"servers 1 and 2 agree; server 3 did not answer":                       server(3),
		"the servers DISAGREE at index 6. Run: raftbank check conservation":    server(3, "4", "8"),
	} {
		if got := agreement([]client.ServerDatastore{server(1, "4", "9"), server(2, "4", "9"), third}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

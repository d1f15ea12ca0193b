package api

import (
	"cmp"
	"slices"
)

// OutdatedClient is a connected program of release 0.5.0 or older. Those releases do not say what
// they are, so it may be a client server, a command or a Go program.
type OutdatedClient struct {
	Token string `json:"token,omitempty" doc:"The name of its token. An open bank has none."`
	Host  string `json:"host" doc:"The IP address from which it has connected."`
}

// String returns a text such as "token http at 10.0.0.5".
func (c OutdatedClient) String() string {
	if c.Token == "" {
		return c.Host
	}
	return "token " + c.Token + " at " + c.Host
}

// Compare orders clients by token, and then by host.
func (c OutdatedClient) Compare(other OutdatedClient) int {
	return cmp.Or(cmp.Compare(c.Token, other.Token), cmp.Compare(c.Host, other.Host))
}

// OutdatedClients returns the outdated clients of all servers, sorted and each once. They are not a
// problem of the bank, so Health leaves them out.
func (s *Status) OutdatedClients() (all []OutdatedClient) {
	for _, c := range s.Shards {
		for i := range c.Servers {
			all = append(all, c.Servers[i].OutdatedClients...)
		}
	}
	slices.SortFunc(all, OutdatedClient.Compare)
	return slices.Compact(all)
}

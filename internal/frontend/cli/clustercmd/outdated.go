package clustercmd

import (
	"fmt"
	"strings"

	"raftbank/client"
	"raftbank/internal/core/ledger"
	"raftbank/internal/text/human"
)

// outdatedNotes returns one note that lists the outdated clients, or nil if there are none.
func outdatedNotes(clients []client.OutdatedClient) []string {
	if len(clients) == 0 {
		return nil
	}
	return []string{outdatedText(clients) + ". Upgrade them, because an older client server does not enforce all of the bank's rules"}
}

func outdatedText(clients []client.OutdatedClient) string {
	var names []string
	for _, c := range clients {
		names = append(names, c.String())
	}
	return "Client servers or other clients of 0.5.0 or older are connected: " + strings.Join(names, ", ")
}

// RevokedNameWarning returns the warning that some client server may ignore the revocation of a
// name. It returns "" if every server has confirmed that it has no outdated client.
func RevokedNameWarning(v client.Status) string {
	const risk = "warning: client servers of release 0.4.0 or earlier still accept these tokens, except those revoked by id. "
	if clients := v.OutdatedClients(); len(clients) > 0 {
		return risk + outdatedText(clients)
	}
	var silent []int
	for _, c := range v.Shards {
		for i := range c.Servers {
			if s := &c.Servers[i]; !s.Up || s.MaxLevel < ledger.LevelSafeguards {
				silent = append(silent, s.Server)
			}
		}
	}
	switch {
	case len(v.Shards) == 0:
		return risk + "No server has reported whether one is connected"
	case len(silent) > 0:
		return risk + fmt.Sprintf("One may be connected to %s, whose clients are unknown", human.Servers(silent))
	}
	return ""
}

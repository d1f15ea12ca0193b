package accountcmd

import (
	"strings"

	"raftbank/internal/frontend/cli/exit"
)

// metadataFilter reads the values of a --metadata flag that selects payments or accounts. Error: usage.
func metadataFilter(pairs []string) (map[string]string, error) {
	wanted := map[string]string{}
	for _, pair := range pairs {
		key, value, ok := strings.Cut(pair, "=")
		if _, repeated := wanted[key]; !ok || repeated {
			return nil, exit.Usagef("--metadata: invalid value %q: use KEY=VALUE, and each key once", pair)
		}
		wanted[key] = value
	}
	return wanted, nil
}

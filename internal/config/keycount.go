package config

import (
	"fmt"
	"strings"

	"github.com/pelletier/go-toml/v2/unstable"
)

// Limits that keep a wrong file, such as another program's, from causing long work or long errors.
const (
	maxOtherKeys = 1024 // keys that are not in wanted: storage settings, currencies and mistakes
	maxProblems  = 20   // in one error
)

// checkKeyCount refuses a file with too many unknown keys. The decoder reads the whole file once
// more for each of them. Syntax errors are left to the decoder.
func checkKeyCount(data []byte) error {
	known := map[string]bool{}
	for key := range wanted {
		known[key[strings.LastIndexByte(key, '.')+1:]] = true
	}
	var p unstable.Parser
	p.Reset(data)
	for others := 0; p.NextExpression(); {
		for key := p.Expression().Key(); key.Next(); {
			if known[string(key.Node().Data)] {
				continue
			}
			if others++; others > maxOtherKeys {
				return fmt.Errorf("more than %d currencies and unknown keys, such as %.40q; check that this is a raftbank configuration", maxOtherKeys, key.Node().Data)
			}
		}
	}
	return nil
}

// firstProblems shortens a list of problems to maxProblems and a count of the rest.
func firstProblems(all []error) []error {
	if len(all) <= maxProblems {
		return all
	}
	return append(all[:maxProblems], fmt.Errorf("and %d more problems", len(all)-maxProblems))
}

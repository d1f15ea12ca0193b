package client

import (
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/api"
)

func TestContentsDifferInEveryPartAndTerm(t *testing.T) {
	seen := map[content]string{}
	for name, transfer := range map[string]api.ShardTransfer{
		"no parts":       {},
		"one part":       {Parts: []Part{{}}},
		"two parts":      {Parts: []Part{{}, {}}},
		"payer":          {Parts: []Part{{From: 1}}},
		"payee":          {Parts: []Part{{To: 1}}},
		"amount":         {Parts: []Part{{Amount: Amount{Lo: 1}}}},
		"large amount":   {Parts: []Part{{Amount: Amount{Hi: 1}}}},
		"euros":          {Parts: []Part{{Currency: "EUR"}}},
		"dollars":        {Parts: []Part{{Currency: "USD"}}},
		"digest":         {Digest: "ab"},
		"effective date": {EffectiveDate: "2026-12-31"},
		"overdraw":       {Overdraw: true},
		"forced":         {Forced: true},
	} {
		c, _ := contentOf(&transfer)
		require.Empty(t, seen[c], "has the same content as %q", name)
		seen[c] = name
	}
}

package wire

import (
	"bufio"
	"bytes"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
)

func TestActorsInFrames(t *testing.T) {
	by := func(names ...string) (actors ledger.Actors) {
		for i, name := range names {
			actors.Set(i, ledger.Actor{By: name})
		}
		return actors
	}
	most := slices.Repeat([]string{"ann", strings.Repeat("x", ledger.MaxCallerBytes)}, MaxActorRuns/2)
	for name, c := range map[string]struct {
		actors ledger.Actors
		valid  bool
	}{
		"none":          {nil, true},
		"some":          {by("", "ann", "", "sso:zoë"), true},
		"the most":      {by(most...), true},
		"too many":      {by(append(most, "bob")...), false},
		"a long name":   {by(most[1] + "x"), false},
		"a line break":  {by("ann\nbob"), false},
		"invalid UTF-8": {by("\xff"), false},
		"out of order":  {slices.Concat(by("ann"), by("bob")), false},
	} {
		frame := Append(nil, &CancelRequest{Actors: c.actors})
		m, err := ReadFrame(bufio.NewReader(bytes.NewReader(frame)))
		if !c.valid {
			require.Error(t, err, name)
			continue
		}
		require.NoError(t, err, name)
		require.Equal(t, c.actors, actorsOf(m), name)
	}
}

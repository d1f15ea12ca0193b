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
		actors  ledger.Actors
		version byte // 0: the frame is refused
	}{
		"none":          {nil, BaseVersion},
		"some":          {by("", "ann", "", "sso:zoë"), ActorsVersion},
		"the most":      {by(most...), ActorsVersion},
		"too many":      {by(append(most, "bob")...), 0},
		"a long name":   {by(most[1] + "x"), 0},
		"a line break":  {by("ann\nbob"), 0},
		"invalid UTF-8": {by("\xff"), 0},
		"out of order":  {slices.Concat(by("ann"), by("bob")), 0},
	} {
		frame := Append(nil, &CancelRequest{Header: Header{Actors: c.actors}})
		m, err := ReadFrame(bufio.NewReader(bytes.NewReader(frame)))
		if c.version == 0 {
			require.Error(t, err, name)
			continue
		}
		require.NoError(t, err, name)
		require.Equal(t, c.version, frame[8], name)
		require.Equal(t, c.actors, actorsOf(m), name)
	}
}

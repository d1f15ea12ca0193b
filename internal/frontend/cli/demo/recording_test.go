package demo

import (
	"encoding/json"
	"flag"
	"os"
	"regexp"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/scenes"
	"raftbank/internal/frontend/console"
)

var rewrite = flag.Bool("rewrite", false, "give docs/recording.html the console's current code, and keep its scenes")

// TestRecordingIsCurrent checks that docs/recording.html is what Save would write for its scenes today.
// lab/suites/browser replays it.
func TestRecordingIsCurrent(t *testing.T) {
	const file = "../../../../docs/recording.html"
	page, err := os.ReadFile(file)
	require.NoError(t, err)

	// The scenes have exactly the fields that the demo writes.
	data := regexp.MustCompile(`id="recording">(.*)</script>`).FindSubmatch(page)
	require.NotNil(t, data)
	var recording scenes.Recording
	require.NoError(t, json.Unmarshal(data[1], &recording))
	encoded, err := json.Marshal(recording)
	require.NoError(t, err)
	require.True(t, string(encoded) == string(data[1]), "the scenes in docs/recording.html have outdated fields; run: make recording")

	// The code and the styles are those of the console.
	current, err := console.SavedPage(recording)
	require.NoError(t, err)
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(current), 0o644))
		return
	}
	require.True(t, current == string(page), "docs/recording.html has outdated code; run: go test ./internal/frontend/cli/demo -rewrite")
}

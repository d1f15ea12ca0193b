//go:build e2e

package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/scenes"
	"raftbank/lab/fixtures/process"
)

// TestScenesTellWhatHappened reads the scenes of the demo's tour, and of some commands after it.
func TestScenesTellWhatHappened(t *testing.T) {
	output := runInDemo(t,
		"Transfer 8 9 2 --id twice", "Transfer 8 9 2 --id twice", "Transfer 4 1004 99", "Hold 9 8 3 --for 7d --id deposit", "Hold release deposit",
		"Account open ann:eur --currency EUR", "Transfer @world ann:eur 12.50 --reference secret-reference")

	// The first address is that of the page Consensus, which has no scene for the start of the bank.
	address := regexp.MustCompile(`http://\S+`).FindString(output)
	require.True(t, strings.HasSuffix(address, "/#/consensus"), address)
	all := readScenes(t, strings.TrimSuffix(address, "/#/consensus"))
	require.Equal(t, "Transfer 1 2 1", all[0].Title)
	tour, own := all[:len(all)-6], all[len(all)-6:]

	// The server that the tour restarts catches up, although it has missed only the background load.
	// The leader's sentence depends on whether all the entries that it sends are committed yet.
	require.Equal(t, "Kill and restart a leader under load", tour[4].Title)
	require.Regexp(t, `(?s)is restarted.*sends (that again|entr(y|ies) \d+).*has caught up`, sentencesOf(tour[4]))

	// A repeated id commits once.
	require.Contains(t, sentencesOf(own[0]), "the money has moved")
	require.Equal(t, "8: 8 0 0 8 moved; 9: 12 0 0 12 moved", accountsAtEnd(own[0]))
	require.Regexp(t, `(?s)has already recorded.*changes nothing.*committed before`, sentencesOf(own[1]))
	require.NotContains(t, sentencesOf(own[1]), "the transfer is committed")
	require.Equal(t, "8: 8 0 0 8; 9: 12 0 0 12", accountsAtEnd(own[1]))

	// A NO vote leaves the payer's account as it was.
	require.Contains(t, accountsAtEnd(own[2]), "4: 10 0 0 10 refused")

	// A hold lowers what is available, and its release is no repeated request.
	require.Contains(t, accountsAtEnd(own[3]), "9: 12 0 0 9")
	require.Contains(t, accountsAtEnd(own[4]), "9: 12 0 0 12")
	require.NotContains(t, sentencesOf(own[4]), "already recorded")

	// Amounts have their currency's decimal places. The company account and the reference are left out.
	require.Regexp(t, `^\d+: 12.50 0.00 0.00 12.50 moved$`, accountsAtEnd(own[5]))
	require.NotContains(t, own[5].Title+sentencesOf(own[5]), "secret")
}

// runInDemo runs the tour and some commands in a demo that stays until the test ends. It returns what
// the demo has printed.
func runInDemo(t *testing.T, lines ...string) (output string) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer func() { _ = log.Close() }()
	demo := exec.Command(binary, "demo", "--marketplace=false")
	demo.Env = append(process.CleanEnviron(), "TMPDIR="+t.TempDir())
	demo.Stdout = log
	demo.Stderr = log
	input, err := demo.StdinPipe()
	require.NoError(t, err)
	require.NoError(t, demo.Start())
	t.Cleanup(func() {
		_ = input.Close()
		_ = demo.Wait() // a refused transfer sets the exit code
	})
	_, err = fmt.Fprintf(input, "%s\nPrintBalance 2999\n", strings.Join(lines, "\n"))
	require.NoError(t, err)
	_, err = process.Await(runBound, "the demo has run every line", func() (bool, string) {
		text, _ := os.ReadFile(log.Name())
		output = string(text)
		return strings.Contains(output, "account 2999 on C3"), output
	})
	require.NoError(t, err)
	return output
}

// readScenes returns the scenes of all actions of a demo.
func readScenes(t *testing.T, url string) (all []*scenes.Scene) {
	read := func(action int) (report scenes.Report) {
		response, err := http.Get(fmt.Sprint(url, "/demo/consensus?action=", action))
		require.NoError(t, err)
		defer func() { _ = response.Body.Close() }()
		require.NoError(t, json.NewDecoder(response.Body).Decode(&report))
		return report
	}
	for _, action := range read(0).Actions {
		all = append(all, read(action.Number).Scene)
	}
	return all
}

func sentencesOf(scene *scenes.Scene) string {
	var sentences []string
	for _, step := range scene.Steps {
		sentences = append(sentences, step.Sentence)
	}
	return strings.Join(sentences, "\n")
}

// accountsAtEnd returns "NUMBER: BALANCE RESERVED PENDING-IN AVAILABLE EFFECT" for each recorded account.
func accountsAtEnd(scene *scenes.Scene) string {
	if len(scene.Steps) == 0 {
		return "no steps in " + scene.Title
	}
	var accounts []string
	for _, a := range scene.Steps[len(scene.Steps)-1].Accounts {
		if m := a.Amounts; m != nil {
			accounts = append(accounts, strings.TrimSpace(fmt.Sprintf("%d: %s %s %s %s %s", a.Number, m.Balance, m.Reserved, m.PendingIn, m.Available, a.Effect)))
		}
	}
	return strings.Join(accounts, "; ")
}

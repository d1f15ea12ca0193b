//go:build e2e

package e2e

import (
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/frontend/cli/scenes"
	"raftbank/lab/fixtures/process"
)

// TestScenesTellWhatHappened reads the scenes of the demo's tour, and of some commands after it.
func TestScenesTellWhatHappened(t *testing.T) {
	output := runInDemo(t, true,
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

	// The shell's lines have their results.
	require.Equal(t, "COMMITTED  8 -> 9: 2", own[0].Result)
	require.Equal(t, "HELD  9 -> 8: 3", own[3].Result)

	// A NO vote leaves the payer's account as it was.
	require.Contains(t, accountsAtEnd(own[2]), "4: 10 0 0 10 refused")

	// A hold lowers what is available, and its release is no repeated request.
	require.Contains(t, accountsAtEnd(own[3]), "9: 12 0 0 9")
	require.Contains(t, accountsAtEnd(own[4]), "9: 12 0 0 12")
	require.NotContains(t, sentencesOf(own[4]), "already recorded")

	// Amounts have their currency's decimal places. The company account and the reference are left out.
	require.Regexp(t, `^\d+: 12.50 0.00 0.00 12.50 moved$`, accountsAtEnd(own[5]))
	require.NotContains(t, own[5].Title+own[5].Result+sentencesOf(own[5]), "secret")
}

var splitVotes = flag.Int("split-votes", 2, "how many votes TestSplitVote splits in a row")

func TestSplitVote(t *testing.T) {
	url := startIdleDemo(t)
	for i := range *splitVotes {
		// The same cluster is split again as soon as the command has returned.
		result := runOnPage(url, "SplitVote C2")
		t.Log(result)
		require.Contains(t, result, "3 of 3 servers have entry")
		term, err := strconv.Atoi(regexp.MustCompile(`campaigned in term (\d+)`).FindStringSubmatch(result)[1])
		require.NoError(t, err)

		// Two servers were candidates in that term, which had no leader. A later term has one.
		scene := readScene(t, url, i+1).Scene
		require.Equal(t, "Split vote", scene.Topic, sentencesOf(scene))
		candidates := map[int]bool{}
		var lastLed int
		for _, step := range scene.Steps {
			for _, s := range step.Changed {
				if s.Server < 4 || s.Server > 6 { // of another cluster
					continue
				}
				if s.Role == "candidate" && int(s.Term) == term {
					candidates[s.Server] = true
				}
				if s.Role == "leader" {
					lastLed = int(s.Term)
					require.NotEqual(t, term, lastLed, sentencesOf(scene))
				}
			}
		}
		require.Len(t, candidates, 2, sentencesOf(scene))
		require.Greater(t, lastLed, term, sentencesOf(scene))
	}

	// A cluster that already has a fault is refused, and the advice helps.
	runOnPage(url, "Partition C2")
	require.Contains(t, runOnPage(url, "SplitVote C2"), "needs all servers of C2 running and connected")
	runOnPage(url, "Heal")
	require.Contains(t, runOnPage(url, "SplitVote C2"), "neither won")
}

// TestOverlappingTransfersWithoutAMajority sends two transfers that wait for one cluster. They go on
// together when it is back, unless the machine is so slow that they have given up.
func TestOverlappingTransfersWithoutAMajority(t *testing.T) {
	url := startIdleDemo(t)
	require.Contains(t, runOnPage(url, "Partition 7|8|9"), "unavailable until a majority is back")
	var transfers sync.WaitGroup
	for i, line := range []string{"Transfer 11 2011 1", "Transfer 21 2021 1"} {
		transfers.Go(func() { runOnPage(url, line) })
		_, err := process.Await(runBound, "the transfer has begun", func() (bool, string) { return len(readScene(t, url, 0).Actions) == i+2, line })
		require.NoError(t, err)
	}
	runOnPage(url, "Heal")
	transfers.Wait()

	for action, accounts := range map[int][]uint64{2: {11, 2011}, 3: {21, 2021}} {
		scene := readScene(t, url, action).Scene
		t.Log(scene.Result)
		require.False(t, scene.Unsent && strings.HasPrefix(scene.Result, "COMMITTED"), "the scene has lost its own transfer")
		ids := map[string]bool{}
		for _, step := range scene.Steps {
			for _, a := range step.Accounts {
				require.Contains(t, accounts, a.Number, sentencesOf(scene))
			}
			if len(step.Fields) > 0 && step.Fields[0].Name == "id" {
				ids[step.Fields[0].Value] = true
			}
		}
		require.LessOrEqual(t, len(ids), 1, sentencesOf(scene))
	}
}

// startIdleDemo starts a demo without its tour, and returns its address.
func startIdleDemo(t *testing.T) (url string) {
	return regexp.MustCompile(`http://[\d.:]+`).FindString(runInDemo(t, false))
}

// runOnPage runs a line as the page Consensus does, and returns the response or the error.
func runOnPage(url, line string) string {
	response, err := http.Post(url+"/demo/faults", "application/json", strings.NewReader(fmt.Sprintf(`{"line":%q}`, line)))
	if err != nil {
		return err.Error()
	}
	defer func() { _ = response.Body.Close() }()
	text, _ := io.ReadAll(response.Body) // the caller checks the text
	return string(text)
}

// runInDemo runs some commands, perhaps after the tour, in a demo that stays until the test ends. It returns what
// the demo has printed.
func runInDemo(t *testing.T, tour bool, lines ...string) (output string) {
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	require.NoError(t, err)
	defer func() { _ = log.Close() }()
	demo := exec.Command(binary, "demo", "--marketplace=false", fmt.Sprint("--acts=", tour))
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
	for _, action := range readScene(t, url, 0).Actions {
		all = append(all, readScene(t, url, action.Number).Scene)
	}
	return all
}

// readScene returns the report with an action's scene, or with the latest one for 0.
func readScene(t *testing.T, url string, action int) (report scenes.Report) {
	response, err := http.Get(fmt.Sprint(url, "/demo/consensus?action=", action))
	require.NoError(t, err)
	defer func() { _ = response.Body.Close() }()
	require.NoError(t, json.NewDecoder(response.Body).Decode(&report))
	return report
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

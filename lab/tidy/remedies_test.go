package tidy

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// recovery matches the commands with which an operator recovers from a failure or a refusal.
var recovery = regexp.MustCompile(`raftbank (abandon|add-servers|grow|key change|repair|replace|resolve|restore|token create|upgrade finish)\b`)

// remedies lists every message that names such a command, by some of its words. The tests beside it
// reach that state, do what the message says, and end with a healthy bank or the next true message.
// Where there are several, the first reaches the state and the others follow the advice from an
// equivalent state. A test is named with the last element of its package's path.
var remedies = map[string]string{
	// A server has lost its data.
	"run raftbank replace with its number":                "e2e.TestReplaceDamagedServer",
	"already has a log: restore its directory":            "e2e.TestReplaceDamagedServer",
	"Nothing is lost while a majority":                    "daemon.TestAllFoundingServersCanBeReplaced",
	"unmounted while the server was running":              "e2e.TestRemediesOfOneOfThreeServers e2e.TestRemediesOfASingleServer",
	"it lacks log entries that it acknowledged":           "e2e.TestRemediesOfOneOfThreeServers",
	"its id index is damaged":                             "e2e.TestRemediesOfOneOfThreeServers e2e.TestRemediesOfASingleServer",
	"an incarnation that is no longer a member":           "e2e.TestDamagedLastBlock",
	"differs from that of the majority":                   "raftgroup.TestDivergedStateIsDetected e2e.TestReplaceDamagedServer",
	"%s. Start server %s with an empty data directory":    "e2e.TestRestoreFromMixedBackups",
	"finish that replacement first":                       "daemon.TestReplacementsRunOneAtATime",
	"and then run again: raftbank replace":                "eventloop.TestReplacementSaysThatTheCopyDoesNotFit",
	"to resume, run: raftbank replace":                    "e2e.TestAServerMovesWithoutRestarts",
	"start the newer raftbank on the same data directory": "clustercmd.TestReplaceRefusesAnOutdatedServer",

	// A cluster has lost its data.
	"which raftbank replace cannot repair":    "e2e.TestRemediesOfOneOfThreeServers raftbank.TestLostMajorityIsAdvisedToRestoreDirectories",
	"refuses all requests to prevent further": "e2e.TestRemediesOfALostCluster",
	"so it cannot start as a new cluster":     "e2e.TestRemediesOfALostCluster",
	"may not found a new bank":                "e2e.TestRemediesOfASingleServer raftbank.TestServersThatLostTheirDataFoundNoBank",
	"check --data-dir and its volume":         "e2e.TestRemediesOfASingleServer raftbank.TestStartRefusesABankThatLostItsData",
	"To get the earlier bank back":            "e2e.TestRemediesOfASingleServer",
	"Keep the data as it is, and migrate it":  "compat.TestMigrationChecksItsInput compat.TestMigration",
	"raftbank restore %s --to %s":             "compat.TestMigrationChecksItsInput compat.TestMigration",

	// History is damaged.
	"no server has an intact copy. Keep":   "e2e.TestRepairFromABackup",
	"may not start again without the lost": "e2e.TestBackupsOfABankWithLostHistory e2e.TestRepairFromABackup",
	"from an existing location of backups": "e2e.TestBackupsOfABankWithLostHistory e2e.TestRepairFromABackup",
	"which fetches the missing rows":       "e2e.TestRestartRepairsADeletedHistoryFile e2e.TestRepairFromABackup",
	"no other directory has a usable copy": "e2e.TestRestoreTakesEachBlockFromAnIntactDirectory",
	"waits there for raftbank repair":      "stack.TestRequestsThatNeedADamagedBlock",

	// A cluster waits for absent servers.
	"If that is impossible, accept the risk":       "e2e.TestDamagedLastBlock",
	"If that is impossible, first accept the risk": "e2e.TestRemediesOfAbandonedServers",
	"name exactly the servers":                     "e2e.TestRemediesOfAbandonedServers",
	"has a leader and is not waiting":              "e2e.TestRemediesOfAbandonedServers",
	"removed from its cluster. Move":               "e2e.TestRemediesOfAbandonedServers e2e.TestDamagedLastBlock",
	"if it was abandoned or has lost its data":     "e2e.TestRemediesOfAbandonedServers",

	// Servers are being added.
	"is waiting to join":                       "e2e.TestRemediesOfAddedServers",
	"has brought a second new server":          "e2e.TestRemediesOfAddedServers",
	"directory, and run: raftbank add-servers": "e2e.TestRemediesOfAddedServers",
	"has not finished adding":                  "e2e.TestAddServers e2e.TestRemediesOfAbandonedServers",
	"If raftbank add-servers prepare has":      "e2e.TestAddServers",
	"raftbank add-servers finish --config":     "e2e.TestAddServers",
	"use the file that raftbank add-servers":   "e2e.TestRemediesOfASplit",
	"move the bank with":                       "e2e.TestRemediesOfASplit",

	// A split is under way, or cannot begin.
	"some of its added servers do not vote":      "e2e.TestRemediesOfASplit",
	"while one of its servers is being replaced": "e2e.TestRemediesOfASplit",
	"finish it, or run: raftbank grow --cancel":  "e2e.TestRemediesOfASplit",
	"to be planned: run":                         "e2e.TestRemediesOfASplit",
	"is waiting for the split to start":          "e2e.TestGrow",
	"restore its directory, or start the other":  "e2e.TestRemediesOfASplit",
	"so it cannot start again":                   "e2e.TestRemediesOfASplit",
	"has no contact with a leader of":            "eventloop.TestLearnerThatMissedItsSplitIsReplaced",
	"or plan the split again":                    "eventloop.TestCancelAndPlanAgain",
	"a planned split continues without":          "e2e.TestGrow",
	"To follow it, run":                          "e2e.TestGrow",
	"To carry it out, run":                       "e2e.TestGrow",
	"finish it with: raftbank grow":              "e2e.TestGrow",
	"carry it out with: raftbank grow":           "deploy.TestChoose e2e.TestGrow",
	"To change them, first run":                  "deploy.TestChoose e2e.TestGrowWaitsForThePlannedAddresses",
	"Before the split, run":                      "e2e.TestGrowUnderStart",
	"cancel it with: raftbank grow --cancel":     "e2e.TestRemediesOfASplit",
	"discard that with":                          "e2e.TestRemediesOfASplit",

	// These commands do the same wherever they are named.
	"raftbank upgrade finish": "upgrade.TestUpgrade upgrade.TestControlsWaitForTheUpgrade",
	"raftbank resolve":        "e2e.TestClusterWithoutMajority",
	"raftbank token create":   "raftbank.TestProtectedBankEnforcesTokensAcrossKeyRotation raftbank.TestOwnTokenOfAClientServer",
	"raftbank key change":     "raftbank.TestProtectedBankEnforcesTokensAcrossKeyRotation",
}

// notRemedies are the words of texts that name such a command, although nothing has failed.
var notRemedies = []string{
	"for example: raftbank", "To add a cluster, use", "to see the load of each", "To see its split",
}

// helpTexts matches the functions and fields whose strings are the help of a command.
var helpTexts = regexp.MustCompile(`\b(NewCommand|Example|Long)$`)

// literals returns the strings that an expression concatenates, joined.
func literals(e ast.Expr) string {
	switch x := e.(type) {
	case *ast.BasicLit:
		text, _ := strconv.Unquote(x.Value) // a number gives ""
		return text
	case *ast.BinaryExpr:
		return literals(x.X) + literals(x.Y)
	}
	return ""
}

// adviceIn returns the texts of a file that name a command to recover with, except for help.
func adviceIn(f *ast.File) map[token.Pos]string {
	found, help := map[token.Pos]string{}, map[ast.Expr]bool{}
	ast.Inspect(f, func(n ast.Node) bool {
		switch x := n.(type) {
		case *ast.CallExpr:
			for _, argument := range x.Args {
				help[argument] = helpTexts.MatchString(types.ExprString(x.Fun))
			}
		case *ast.AssignStmt:
			help[x.Rhs[0]] = helpTexts.MatchString(types.ExprString(x.Lhs[0]))
		case *ast.KeyValueExpr:
			help[x.Value] = helpTexts.MatchString(types.ExprString(x.Key))
		case ast.Expr:
			if text := literals(x); recovery.MatchString(text) {
				if !help[x] {
					found[x.Pos()] = text
				}
				return false
			}
		}
		return true
	})
	return found
}

// TestListOfRemediesMatchesTheSource checks that every message with a recovery command is listed,
// and that every listed message and test exists. Whether a test reaches its message is left to review.
func TestListOfRemediesMatchesTheSource(t *testing.T) {
	all := load(t, "../..", func(string, string) {})
	used := map[string]bool{}
	for _, f := range all.files {
		if f.test || isLab(f.dir) {
			continue
		}
		for pos, text := range adviceIn(f.File) {
			listed := slices.ContainsFunc(notRemedies, func(words string) bool { return strings.Contains(text, words) })
			for words := range remedies {
				if strings.Contains(text, words) {
					listed, used[words] = true, true
				}
			}
			if !listed {
				t.Errorf("%s:%d advises a command: add it to lab/tidy/remedies_test.go, with a test that follows it: %q", f.path, all.line(pos), text)
			}
		}
	}
	for words, tests := range remedies {
		if !used[words] {
			t.Errorf("no message with a command says %q", words)
		}
		for test := range strings.FieldsSeq(tests) {
			pkg, name, _ := strings.Cut(test, ".")
			if !slices.ContainsFunc(all.files, func(f *file) bool { return path.Base(f.dir) == pkg && f.declares(name) }) {
				t.Errorf("%q: there is no test %s", words, test)
			}
		}
	}
}

func TestAdviceIsFound(t *testing.T) {
	for code, want := range map[string]int{
		`fail("lost: run raftbank " + "replace " + n)`:                      1,
		`NewCommand("see raftbank restore", func() { a("raftbank grow") })`: 1,
		`cmd.Example = "raftbank replace 3"`:                                0,
		`fail("see raftbank status")`:                                       0,
	} {
		f, err := parser.ParseFile(token.NewFileSet(), "", "package p; func f() { "+code+" }", 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := len(adviceIn(f)); got != want {
			t.Errorf("%s: %d found, want %d", code, got, want)
		}
	}
}

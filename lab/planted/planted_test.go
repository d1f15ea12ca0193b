package planted

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestNamed(t *testing.T) {
	for _, b := range All() {
		if got, ok := Named(b.Name); !ok || got != b {
			t.Errorf("Named(%q) = %+v, %v; want %+v", b.Name, got, ok, b)
		}
	}
	if _, ok := Named("no-such-bug"); ok {
		t.Error("a bug that does not exist has a description")
	}
}

// coveredByTests lists the faulty model variants that simulations reach too rarely, because they
// need several rare faults at once. It maps each to the test that guards the corresponding code.
var coveredByTests = map[string]string{
	"all.pml BUG_BYCLIENT":         "TestTransferAllAcrossClusters",
	"all.pml BUG_EARLY":            "TestTransferAllAcrossClusters",
	"refund.pml BUG_COUNTER":       "TestRefundKeysAheadOfTheCheckpoint",
	"refund.pml BUG_ONCE":          "TestRefundIsDeferredAgain",
	"refund.pml BUG_PARALLEL":      "TestKeepersArePayerShards",
	"refund.pml BUG_NOFINAL":       "TestFinalRefundIsAlwaysAllowed",
	"cancel.pml BUG_ONECONTENT":    "TestCancelledIDIsRefusedOnEveryCluster",
	"reason.pml BUG_OWNREASON":     "TestRefuseKeepsFirstAnswer",
	"decimals.pml BUG_HOMEONLY":    "TestDecimalsPrecedeAccounts",
	"decimals.pml BUG_OPENFIRST":   "TestDecimalsPrecedeAccounts",
	"decimals.pml BUG_STALE":       "TestMissingDecimalsNeedTheFirstLeader",
	"time.pml BUG_RESUME":          "TestRestoreKeepsCommitTimes",
	"restorepoint.pml BUG_SILENT":  "TestMixedRestoresUnderFaults",
	"text.pml BUG_SILENT":          "TestAllReadersSeeTheSameText",
	"torn.pml BUG_LEARNER":         "TestReplacementDoesNotCountAsLackingAnEntry",
	"torn.pml BUG_CUT":             "TestMissingEntriesAreDetectedAfterCompaction",
	"greet.pml BUG_COMMITS":        "TestWitness",
	"greet.pml BUG_NEWEST":         "TestNewCertificatesHideNoLoss",
	"greet.pml BUG_CONFLICT":       "TestNewCertificatesHideNoLoss",
	"greet.pml BUG_STALE":          "TestDeposedLeaderAnswersNoGreeting",
	"greet.pml BUG_FOUND":          "TestEmptyClusterAsksTheOthers",
	"hold.pml BUG_ENDPART":         "TestRandomOperationsMatchTheReference",
	"parts.pml BUG_STEPS":          "TestRandomOperationsMatchTheReference",
	"parts.pml BUG_READ":           "TestStrongReadSettlesAllParts",
	"payers.pml BUG_MARKALL":       "TestOnlyTheSettledPayerIsRefusedForFunds",
	"payers.pml BUG_SUM":           "TestOnlyTheSettledPayerIsRefusedForFunds",
	"order.pml BUG_DESCEND":        "TestCoordinator",
	"handover.pml BUG_FORGET":      "TestFenceSurvivesARestart",
	"handover.pml BUG_REPLAY":      "TestReplayTakesNothingFromTheParent",
	"handover.pml BUG_EARLY":       "TestUncommittedSplitIsOverwritten",
	"handover.pml BUG_DEAF":        "TestLaggingLearnerVotes",
	"handover.pml BUG_CHECKPOINT":  "TestParentFeedsUntilTheChildHasALeader",
	"handover.pml BUG_ELECTED":     "TestElectionAloneDoesNotEndTheHandover",
	"handover.pml BUG_RESUME":      "TestNewLeaderFinishesRemovingLearners",
	"conditions.pml BUG_UNDECIDED": "TestConditionWaitsForAnUndecidedPayment",
	"conditions.pml BUG_REFUSE":    "TestConditionWaitsForAnUndecidedPayment",
	"conditions.pml BUG_BOTHYIELD": "TestOnlyAVoteWithAHigherIDGivesWay",
	"conditions.pml BUG_OLDLAST":   "TestChildIsAskedLastAfterASplit",
	"names.pml BUG_OVERWRITE":      "TestBankNamesNeverChange",
	"names.pml BUG_PARALLEL":       "TestUpgradeBeginsWithTheFirstCluster",
	"offsets.pml BUG_REPLACE":      "TestOffsetsAreKeptOutsideTheReleasedEntries",
	"offsets.pml BUG_OWNEND":       "TestClosedDaysFollowTheRecordedOffsets",
	"open.pml BUG_NOINDEX":         "TestChartEntriesKeepTheirIndex",
	"open.pml BUG_NOVERSION":       "TestChartOfAnOlderTableIsRefused",
	"repair.pml BUG_SKIP":          "TestErasureMeetsDamageOnAllServers",
	"repair.pml BUG_SILENT":        "TestDamagedServersStartTogether",
	"repair.pml BUG_REFUSE":        "TestCopyOfALaggingPeerBringsNoTextBack",
	"order.pml BUG_CREDITS":        "TestUndecidedTransfersAreNotAwaited",
}

// TestEveryFaultyModelIsPlanted checks that each faulty variant of the models has a planted bug, or
// an existing test in coveredByTests.
func TestEveryFaultyModelIsPlanted(t *testing.T) {
	tests := map[string]bool{}
	for _, dir := range []string{"../../internal/server/replica", "../../internal/server/raftgroup", "../../internal/server/eventloop",
		"../../internal/core/ledger", "../../internal/core/txn", "../../internal/storage/store", "../../client"} {
		names, _ := filepath.Glob(dir + "/*_test.go")
		for _, name := range names {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			for _, m := range regexp.MustCompile(`(?m)^func (Test\w+)`).FindAllStringSubmatch(string(text), -1) {
				tests[m[1]] = true
			}
		}
	}
	variant := regexp.MustCompile(`\bBUG_[A-Z]+\b`)
	var planted []string
	for _, b := range All() {
		planted = append(planted, strings.Split(b.Model, ", ")...)
	}
	names, err := filepath.Glob("../../models/*.pml")
	if err != nil || len(names) == 0 {
		t.Fatalf("no models: %v", err)
	}
	for _, name := range names {
		model := filepath.Base(name)
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range variant.FindAllString(string(text), -1) {
			if !slices.Contains(planted, model+" "+v) && !tests[coveredByTests[model+" "+v]] {
				t.Errorf("%s %s is not planted", model, v)
			}
		}
	}
	// A variant that is model-checked both with and without RESOLVE needs a planted bug for each
	// case.
	cases, err := os.ReadFile("../../models/run.sh")
	if err != nil {
		t.Fatal(err)
	}
	resolving := regexp.MustCompile(`(?m)^\w+ fail (\w+\.pml) .*-DRESOLVE.*-D(BUG_[A-Z]+)`).FindAllStringSubmatch(string(cases), -1)
	if len(resolving) == 0 {
		t.Error("models/run.sh has no faulty variant with RESOLVE")
	}
	for _, m := range resolving {
		if want := m[1] + " RESOLVE " + m[2]; !slices.Contains(planted, want) {
			t.Errorf("%s is not planted", want)
		}
	}
	if !slices.Contains(planted, "refuse_debit.pml") {
		t.Error("refuse_debit.pml without -DFIXED is not planted")
	}
}

//go:build browser

package browser

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// shortSteps are the steps that -short keeps: the forms that move money, and one page of each kind.
var shortSteps = []string{"empty", "pay", "refund", "holds", "search", "books", "two users", "repeated press", "release", "sessions"}

// TestConsole uses a protected bank as its operator and as a shop, and then the demo. Apart from the
// first, each step opens accounts of its own, so it can be run alone with -run.
func TestConsole(t *testing.T) {
	pressed := map[string]bool{}
	inspected := map[string]bool{}
	t.Run("bank", func(t *testing.T) {
		b := &proxiedBank{bank: startProtected(t)}
		p := browse(t, b.startProxy(t))
		p.pressed = pressed
		p.inspected = inspected
		p.signIn(b.token)
		for _, step := range []struct {
			name string
			test func(*page, *proxiedBank)
		}{
			{"empty", testEmptyBank}, {"pay", testPay}, {"refund", testRefund}, {"refund shares", testRefundShares},
			{"holds", testHolds}, {"search", testSearch}, {"account", testAccount}, {"maximum balance", testMaxBalance}, {"support", testSupport},
			{"past", testPast}, {"adjusted holds", testAdjustedHolds}, {"force", testForce}, {"conditions", testConditions},
			{"company parts", testCompanyParts}, {"opened capture", testOpenedCapture}, {"company costs", testCompanyCosts}, {"shortfall", testShortfall},
			{"other accounts", testOtherAccounts}, {"holds first on a phone", testHoldsFirstOnAPhone},
			{"payment list", testPaymentList}, {"mistyped name", testMistypedName},
			{"keyboard", testKeyboard}, {"phone", testPhone}, {"report links", testReportLinks}, {"books", testBooks}, {"groups", testGroups},
			{"label", testLabel}, {"nine places", testNinePlaces}, {"inspection", testInspection}, {"consensus", testConsensusWithoutDemo},
			{"true words", testTrueWords}, {"typed amounts", testTypedAmounts}, {"finding", testFinding},
			{"downloads", testDownloads}, {"going back", testGoingBack},
			{"once", testOnce}, {"two users", testTwoUsers}, {"repeated press", testRepeatedPress}, {"forced capture", testForcedCapture},
			{"release", testRelease}, {"unfinished payments", testUnfinishedPayments}, {"refund right", testUnfinishedWithoutTheRightToCancel},
			{"sessions", testSessions}, {"shop figures", testShopFigures}, {"roles", testRoles}, {"shop", testShop},
		} {
			if !testing.Short() || slices.Contains(shortSteps, step.name) {
				p.run(step.name, func(p *page) { step.test(p, b) })
			}
		}
	})
	if testing.Short() {
		return
	}
	t.Run("demo", func(t *testing.T) {
		b := startDemo(t)
		p := browseAt(t, b.url, "#/consensus")
		p.pressed = pressed
		p.inspected = inspected
		testConsensus(p, b)
		p.use(screens[0])
		p.follow("Overview")
		testMarket(p, b)
		testFaults(p, b)
		testGrow(p, b)
		testTimelineAcrossSplit(p)
		testInDoubt(p, b)
		testRecordingOfTheDocs(p)
	})
	t.Run("every button", func(t *testing.T) {
		actions := actionsInSource(t)
		for _, action := range slices.Sorted(maps.Keys(actions)) {
			if !pressed[action] {
				t.Errorf("no test has pressed the button %q of %s", action, actions[action])
			}
		}
		for action := range pressed {
			if actions[action] == "" {
				t.Errorf("the button %q was not found in the source, so others may have been missed too", action)
			}
		}
	})
}

// actionsInSource returns the file of each button that the console can show, by its action. The
// function button of dom.js is the only way to make one, which the type check and probe.js enforce.
func actionsInSource(t *testing.T) map[string]string {
	files, err := filepath.Glob("../../../internal/frontend/console/files/*.js")
	must(t, err)
	actions := map[string]string{}
	for _, file := range files {
		source, err := os.ReadFile(file)
		must(t, err)
		for _, m := range regexp.MustCompile(`(function )?\bbutton\((?:"([a-z-]+)",)?`).FindAllStringSubmatch(string(source), -1) {
			switch action := m[2]; {
			case m[1] != "":
			case action == "":
				t.Errorf("%s has a button whose action is not a literal", file)
			case actions[action] != "":
				t.Errorf("%s and %s both have a button %q", actions[action], file, action)
			default:
				actions[action] = filepath.Base(file)
			}
		}
	}
	return actions
}

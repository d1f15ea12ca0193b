//go:build compat

package compat

import (
	"regexp"
	"strings"
	"sync"
	"testing"

	"raftbank/client"
)

// beforeSplits is the last release whose clients cannot follow a split.
const beforeSplits release = "8c4924e"

// upgradeAdvice is the end of the error that they get after one.
const upgradeAdvice = "cannot follow: upgrade this client"

// TestOldClientDuringSplit splits C1 while a program of that release pays and reads. It may get
// errors and unknown outcomes, but no wrong answer, and in the end every call names the cause.
func TestOldClientDuringSplit(t *testing.T) {
	program, old := buildProgram(t, "testdata/duringsplit", beforeSplits.source(t)), beforeSplits.build(t)
	b := newBank(t, current)
	b.do("start")
	b.run("config", ">", "founding.toml") // the old program cannot read split_from
	shop := b.background(program, b.addr(1)+","+b.addr(4))
	b.await("the program pays", func() (bool, string) {
		if !shop.Running() {
			t.Fatalf("the program has ended:\n%s", shop.Log())
		}
		return strings.Contains(shop.Log(), "ready\n") && strings.Contains(shop.Log(), " committed\n"), shop.Log()
	})

	grow := []string{"grow", "C1", "--hosts", b.addr(childServer), "--data-dir", b.data, "--yes"}
	if o := b.run(append(grow, "--prepare")...); o.Code != 0 || !regexp.MustCompile(`Warning: .* connected now: upgrade`).MatchString(o.Err) {
		t.Fatalf("grow does not warn of the connected client: %s", o)
	}
	b.launch(childServer)
	if o := b.run(grow...); o.Code != 0 {
		t.Fatal(o)
	}
	shop.EndInput()
	b.await("the program ends", func() (bool, string) { return !shop.Running(), "" })
	checkReport(t, b, shop.Log())

	var commands sync.WaitGroup
	defer commands.Wait()
	for _, line := range []string{"balance 9", "history 9", "transfer 6 7 1", "audit", "check conservation", "status", "account list", "backup old"} {
		commands.Go(func() {
			cmd := b.command(t.Context(), old.client, append(words(line), "--config", "founding.toml")...)
			if out, err := cmd.CombinedOutput(); err == nil || !strings.Contains(strings.Join(strings.Fields(string(out)), " "), upgradeAdvice) {
				t.Errorf("the old raftbank %s: %v\n%s", line, err, out)
			}
		})
	}
}

// checkReport compares what testdata/duringsplit has printed with what the bank has done.
func checkReport(t *testing.T, b *bank, report string) {
	bank, err := client.OpenWith(t.Context(), b.addr(1), client.Options{Deadline: bound})
	must(t, err)
	defer bank.Close()
	outcomes, last := map[client.Outcome]int{}, 0
	for line := range strings.Lines(report) {
		switch f := strings.Fields(line); f[0] {
		case "wrong":
			t.Error(line)
		case "last":
			last++
			if !strings.Contains(line, upgradeAdvice) {
				t.Error(line)
			}
		case "paid":
			id, err := client.ParseID(f[1])
			must(t, err)
			told := client.Outcome(f[2])
			outcomes[told]++
			if told == client.Unknown {
				continue
			}
			// Cancel settles the id permanently, so a copy cannot commit after this look.
			r, err := bank.Cancel(t.Context(), id)
			if r.Outcome != client.Committed && r.Outcome != client.Aborted || (r.Outcome == client.Committed) != (told == client.Committed) {
				t.Errorf("the program was told that %s is %s, but it is %s (%v)", id, told, r.Outcome, err)
			}
		}
	}
	t.Logf("outcomes: %v", outcomes)
	if last != 11 {
		t.Errorf("the program has reported the end of %d calls, want 11:\n%.2000s", last, report[max(0, len(report)-2000):])
	}
}

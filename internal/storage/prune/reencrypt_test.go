package prune

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"raftbank/internal/storage/backup"
)

// labeled imitates a store that encrypts with the key "new". It records which files have been
// rewritten with that key.
type labeled struct {
	*memory
	rewritten map[string]bool
}

func (l labeled) Unencrypted() backup.Store { return l.memory }
func (labeled) Recipients() []string        { return []string{"new"} }

// encryptedForOld returns a bank's backups, and calls changed after each change to them.
func encryptedForOld(b *bank, changed func(labeled) error) labeled {
	l := labeled{load(b.store), map[string]bool{}}
	check(backup.WriteHead(b.t.Context(), l, backup.Head{Bank: b.last().Bank, Recipients: backup.Recipients{{"old"}}}))
	l.after = func(operation, name string) error {
		if operation != "commit" && operation != "remove" {
			return nil
		}
		l.rewritten[name] = true
		return changed(l)
	}
	return l
}

// recorded checks that the head lists the key of every file, and returns its list.
func (l labeled) recorded(t *testing.T) string {
	t.Helper()
	sets := fmt.Sprint([][]string(must(backup.ReadHead(t.Context(), l)).Recipients))
	for name := range l.files {
		if key := map[bool]string{false: "old", true: "new"}[l.rewritten[name]]; backup.IsData(name) && !strings.Contains(sets, key) {
			t.Fatalf("%s has the %s key, but the head lists %s", name, key, sets)
		}
	}
	return sets
}

func TestHeadListsEveryKeyWhereverAPruneIsInterrupted(t *testing.T) {
	b := newBank(t)
	b.backUp()
	b.pay(1, 1, 1, "")
	b.backUp()
	for steps, killed := 1, true; killed; steps++ {
		left := steps
		s := encryptedForOld(b, func(labeled) error {
			left--
			return map[bool]error{true: errors.New("killed")}[left == 0]
		})
		_, err := run(s, Options{})
		killed = err != nil
		left, s.dead = 0, nil
		s.recorded(t)
		again := must(run(s, Options{}))
		if got := s.recorded(t); got != "[[new]]" || !killed && again.Reencrypted > 0 {
			t.Fatalf("killed after %d changes and repeated: %s, %+v", steps, got, again)
		}
	}
}

func TestHeadKeepsTheKeyOfAServiceThatWritesDuringAPrune(t *testing.T) {
	b := newBank(t)
	p := *b.backUp()
	s := encryptedForOld(b, func(l labeled) error {
		p.Time = p.Time.Add(time.Second)
		l.files[p.FileName()] = []byte("a later backup")
		return nil
	})
	must(run(s, Options{}))
	if got := s.recorded(t); got != "[[new] [old]]" {
		t.Errorf("the head lists %s", got)
	}
}

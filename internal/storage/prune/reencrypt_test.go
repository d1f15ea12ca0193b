package prune

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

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

func (labeled) CountRecipients(context.Context, string) (int, error) { return 1, nil }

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
		key := map[bool]string{false: "old", true: "new"}[l.rewritten[name]]
		if backup.IsData(name) {
			require.Contains(t, sets, key, name)
		}
	}
	return sets
}

func TestHeadListsEveryKeyWhereverAPruneIsInterrupted(t *testing.T) {
	b := newBank(t)
	b.backUp()
	b.pay(testPayment{id: 1, from: 1, amount: 1})
	b.backUp()
	for steps, killed := 1, true; killed; steps++ {
		left := steps
		s := encryptedForOld(b, func(labeled) error {
			left--
			return map[bool]error{true: errors.New("killed")}[left == 0]
		})
		_, err := run(s, Options{Drop: []string{"old"}})
		killed = err != nil

		// Wherever it was killed, the head lists every key, and a repeat completes the change.
		left, s.dead = 0, nil
		s.recorded(t)
		again := must(run(s, Options{Drop: []string{"old"}}))
		require.Equal(t, "[[new]]", s.recorded(t), "killed after %d changes and repeated", steps)
		if !killed {
			require.Zero(t, again.Reencrypted, "killed after %d changes and repeated", steps)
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
	must(run(s, Options{Drop: []string{"old"}}))
	require.Equal(t, "[[new] [old]]", s.recorded(t))
}

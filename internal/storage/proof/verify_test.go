package proof

import (
	"bytes"
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"golang.org/x/mod/sumdb/note"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/restore"
)

// story is the history of a bank with four backups and a split. Its zero value is what really
// happened, and each field is a forgery.
type story struct {
	amount, childAmount uint64
	name                string
	drop, swap          bool
	restoreAt           int // claims a restore from this backup, counted from 1
	configure           func(*bank)
}

func (s story) run(t *testing.T) *bank {
	b := newBank(t, s.configure)
	backUp := func() {
		b.backUp()
		if s.restoreAt == len(b.points) {
			b.claimRestore(b.last())
		}
	}
	b.pay(testPayment{id: 1, from: 1, amount: 1, text: "Ann's rent"}) // rows 1 and 2 of C1
	backUp()
	b.pay(testPayment{id: 2, from: 3, amount: cmp.Or(s.amount, 2)}) // row 3
	ids := []byte{3, 4}
	if s.swap {
		slices.Reverse(ids)
	} else if s.drop {
		ids = ids[1:]
	}
	for _, id := range ids {
		b.pay(testPayment{id: id, from: 10 * shard.Account(id), amount: 1}) // rows 4 and 5
	}
	backUp()
	b.pay(testPayment{id: 5, from: 1, amount: 1}) // row 6
	b.split()                                     // rows 7 and 8; C3 inherits 8 rows
	b.pay(testPayment{id: 6, from: 600, amount: cmp.Or(s.childAmount, 2)})
	backUp()
	b.open(cmp.Or(s.name, "bob:savings"), "USD", `{"city":"Oslo"}`)
	b.pay(testPayment{id: 7, from: 1001, amount: 1})
	backUp()
	return b
}

func summary(r *Report) (lines []string) {
	for _, p := range r.Problems {
		line := string(p.Kind)
		if p.Rows != nil {
			line += fmt.Sprintf(" C%d %s", p.Shard, p.Rows)
		}
		lines = append(lines, strings.TrimSpace(line+" "+p.Setting))
	}
	return lines
}

func wantProblems(t *testing.T, r *Report, want ...string) {
	t.Helper()
	require.Equal(t, want, summary(r))
	require.Equal(t, len(want) == 0, r.Proven)
}

func TestForgeriesAreLocated(t *testing.T) {
	honest := story{}.run(t)
	wantProblems(t, honest.audit(honest))
	owner, _ := honest.topology.ShardOf(shard.InSeries(shard.SeriesOf("bob"), 1))
	renamed := Span{First: honest.points[2].Shard(int(owner)).Rows, Last: honest.points[3].Shard(int(owner)).Rows - 1}
	inherited := []string{"changed C1 rows 3 to 5", "changed C3 rows 3 to 5"}
	for name, c := range map[string]struct {
		story
		want []string
	}{
		"an amount":               {story{amount: 3}, inherited},
		"two rows swapped":        {story{swap: true}, inherited},
		"a payment dropped":       {story{drop: true}, inherited},
		"an amount after a split": {story{childAmount: 3}, []string{"changed C3 row 8"}},
		"an account renamed":      {story{name: "bob:secrets"}, []string{fmt.Sprintf("changed %s %s", owner, renamed)}},
		"decimal places":          {story{configure: func(b *bank) { b.decimals["USD"] = 3 }}, []string{"setting decimals USD 2"}},
		"decimal places removed":  {story{configure: func(b *bank) { b.decimals = nil }}, []string{"setting decimals PTS 0"}},
		"configured decimal places": {
			story{configure: func(b *bank) { b.topology.Decimals = must(shard.ParseDigits(map[string]int{"USD": 0})) }}, []string{"setting decimals USD 2"},
		},
		"configured names swapped": {
			story{configure: func(b *bank) { slices.Reverse(b.topology.BankAccounts) }}, []string{"setting bank-accounts @world @fees @fx @tax @tips"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			forged := c.run(t)
			err := restore.Verify(t.Context(), forged.store, forged.last(), nil)
			require.NoError(t, err, "the forgery is not consistent in itself")
			wantProblems(t, honest.audit(forged), c.want...)
		})
	}
}

func TestChangedActorIsFound(t *testing.T) {
	paidBy := func(names ...string) *bank {
		b := newBank(t, nil)
		b.backUp()
		for i, name := range names {
			b.actors = ledger.Actors{{Via: "web", By: name}}
			b.pay(testPayment{id: byte(i + 1), from: 1, amount: 1})
		}
		b.backUp()
		return b
	}
	honest := paidBy("ann", "bob", "ann")
	wantProblems(t, honest.audit(paidBy("ann", "bob", "ann")))
	wantProblems(t, honest.audit(paidBy("eve", "bob", "eve")), "changed C1 rows 1 to 5") // only a name differs
	wantProblems(t, honest.audit(paidBy("ann", "bob", "bob")), "changed C1 rows 1 to 5") // only a link differs
}

func TestTheConfigurationCannotChange(t *testing.T) {
	b := story{}.run(t)
	was := b.last().Configuration
	for _, c := range []struct {
		edit *strings.Replacer
		want []string
	}{
		{strings.NewReplacer("opening_balance = 100", "opening_balance = 101"), []string{"setting opening-balance 100"}},
		{strings.NewReplacer(`currency = "USD"`, `currency = "EUR"`), []string{"setting currency USD"}},
		{strings.NewReplacer("1-1000", "1-999", "1001-", "1000-"), []string{"setting clusters C1=1-1000 C2=1001-2000"}},
		{strings.NewReplacer("split_from = 1", "split_from = 2"), []string{"setting split 1 C1 C3"}},
		{strings.NewReplacer("127.0.0.1", "192.0.2.1"), nil}, // servers may move
	} {
		b.last().Configuration = c.edit.Replace(was)
		require.NotEqual(t, was, b.last().Configuration, "the edit for %q does not apply", c.want)
		wantProblems(t, b.audit(b), c.want...)
	}
}

func TestCheckpointsOfAnotherKeyProveNothing(t *testing.T) {
	honest, forged := story{}.run(t), story{amount: 3}.run(t)
	honest.signed = forged.signed
	r := honest.audit(forged)
	wantProblems(t, r, "invalid_checkpoint")
	require.Len(t, r.Problems[0].Files, 10)
	require.Zero(t, r.Clusters[0].ProvenRows)
	require.Contains(t, r.Problems[0].Message, "unknown key")
}

func TestErasedTextIsNotReported(t *testing.T) {
	b := story{}.run(t)
	b.change(1, ledger.EraseText(ledger.TransferID{15: 1}))
	b.store, b.saved = backup.Dir(t.TempDir()), map[int][]byte{} // so that the erased rows are copied and hashed again
	b.backUp()
	require.False(t, bytes.Contains(b.states[1].RawRows(0, 100), []byte("rent")), "the text was not erased")
	wantProblems(t, b.audit(b))
}

func TestAChildCannotDisownItsInheritedRows(t *testing.T) {
	b := newBank(t, nil)
	b.pay(testPayment{id: 1, from: 600, amount: 1})
	b.backUp()
	b.split()
	b.signer.to = backup.Dir(t.TempDir()) // the auditor has only checkpoints from before the split
	b.backUp()
	r := b.audit(b)
	want := []Cluster{{1, 4, 2}, {2, 2, 1}, {3, 3, 2}}
	require.False(t, r.Proven)
	require.Nil(t, r.Problems)
	require.Equal(t, want, r.Clusters)
	b.rewrite(func(s *backup.Shard, raw []byte) []byte {
		if s.Shard == 3 {
			s.Inherited, raw[ledger.RowSize+32] = 0, 9
		}
		return raw
	})
	wantProblems(t, b.audit(b), "changed C3 rows 0 to 1")
}

func TestRestores(t *testing.T) {
	old := story{}.run(t)
	t.Run("a restore that loses no signed row", func(t *testing.T) {
		restored := story{restoreAt: 4}.run(t)
		restored.signer = old.signer
		restored.backUp()
		r := old.audit(restored)
		wantProblems(t, r)
		require.Len(t, r.Restores, 1)
		require.Equal(t, old.last().Bank, r.Restores[0].Bank)
		require.Equal(t, old.last().Shards[2].Rows, r.Restores[0].Rows[2])
	})
	old = story{}.run(t)
	t.Run("a forgery behind a restore", func(t *testing.T) {
		r := old.audit(story{restoreAt: 1, amount: 3}.run(t))
		wantProblems(t, r, "forked C1 rows 3 to 5", "forked C2 row 1", "forked C3 rows 3 to 5")
		require.Contains(t, r.Problems[0].Message, "kept the first 3 of these 6 rows")
	})
	t.Run("a forgery before a restore", func(t *testing.T) {
		forged := story{restoreAt: 4, amount: 3}.run(t)
		forged.backUp()
		wantProblems(t, old.audit(forged), "changed C1 rows 3 to 5", "changed C3 rows 3 to 5")
	})
	t.Run("a restore from before a split", func(t *testing.T) {
		restored := newBank(t, nil)
		restored.pay(testPayment{id: 1, from: 1, amount: 1})
		restored.claimRestore(restored.backUp())
		restored.backUp()
		r := old.audit(restored)
		require.False(t, r.Proven)
		require.Contains(t, summary(r), "forked C3 row 0")
	})
	t.Run("another id without a restore", func(t *testing.T) {
		r := old.audit(story{configure: func(b *bank) { b.id[0] = 9 }}.run(t))
		wantProblems(t, r, "unknown_bank")
		require.Zero(t, r.Clusters[0].ProvenRows)
	})
}

func TestCurrenciesMayBeAddedButNotChanged(t *testing.T) {
	b := newBank(t, func(b *bank) { b.decimals = nil })
	b.open("ann:yen", "JPY", "")
	b.backUp()

	// A later backup may add decimal places.
	b.decimals = map[string]int{"USD": 2, "JPY": 0, "PTS": 3}
	b.open("ann:points", "PTS", "")
	p := b.backUp()
	wantProblems(t, b.audit(b))

	// It may not change those that were signed.
	p.Decimals["JPY"] = 2
	r := b.audit(b)
	require.Zero(t, r.Clusters[0].ProvenRows)
	require.Equal(t, []string{"setting decimals JPY 0"}, summary(r))
	require.Len(t, r.Problems[0].Files, 4)

	// A currency whose decimal places were never signed is no problem, but prevents the proof.
	p.Decimals["JPY"] = 0
	b.open("ann:miles", "MLS", "") // without known decimal places
	b.backUp()
	r = b.audit(b)
	require.False(t, r.Proven)
	require.Nil(t, r.Problems)
	require.Equal(t, []string{"MLS"}, r.Unsigned)
}

func TestMissingEvidenceIsNoProof(t *testing.T) {
	b, ctx := story{}.run(t), t.Context()
	_, err := ReadCheckpoints(ctx, b.store, b.keys)
	require.ErrorIs(t, err, ErrNoCheckpoints, "a directory without checkpoints")

	// A backup that is older than a checkpoint is not proven.
	older := must(must(ReadCheckpoints(ctx, b.signed, b.keys)).Verify(ctx, b.store, b.points[2], nil))
	require.False(t, older.Proven)
	require.NotEmpty(t, older.Problems)
	require.Equal(t, KindShorter, older.Problems[0].Kind)

	// A checkpoint is invalid if it is empty or altered, lacks a setting, or has an unknown one.
	files := must(filepath.Glob(filepath.Join(string(b.signed), "*.C2"+Suffix)))
	signed := string(must(os.ReadFile(files[0])))
	text, _, _ := strings.Cut(signed, "\n—")
	for _, bad := range []string{
		"", strings.Replace(signed, "\n1\n", "\n2\n", 1),
		string(must(note.Sign(&note.Note{Text: strings.Replace(text, "opening-balance 100\n", "", 1)}, b.signer.key))),
		string(must(note.Sign(&note.Note{Text: text + "interest 5\n"}, b.signer.key))),
	} {
		check(os.WriteFile(files[0], []byte(bad), 0o600))
		wantProblems(t, b.audit(b), "invalid_checkpoint")
	}

	// Every cluster needs a checkpoint.
	for _, file := range files {
		check(os.Remove(file))
	}
	_, err = must(ReadCheckpoints(ctx, b.signed, b.keys)).Verify(ctx, b.store, b.last(), nil)
	require.ErrorIs(t, err, ErrNoCheckpoints, "no checkpoint of C2")
}

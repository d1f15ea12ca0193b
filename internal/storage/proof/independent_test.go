package proof

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/klauspost/compress/zstd"
	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
)

// pageVerifier checks signatures and roots as docs/internals/formats/signed-checkpoints.md describes
// them. It uses no code of raftbank, and reads the kinds of rows from the page itself.
type pageVerifier struct {
	names     map[byte]string
	keepsText map[byte]bool
}

func readFormatsPage() pageVerifier {
	page := must(os.ReadFile("../../../docs/internals/formats/signed-checkpoints.md"))
	_, section, _ := strings.Cut(string(page), "\n## Rows and leaves")
	section, _, _ = strings.Cut(section, "\n#")
	v := pageVerifier{map[byte]string{}, map[byte]bool{}}
	for _, m := range regexp.MustCompile("(?m)^\\| ([0-9]+) \\| `(.+?)` \\|.*\\| (Kept|Zeroed) \\|").FindAllStringSubmatch(section, -1) {
		kind := byte(must(strconv.Atoi(m[1])))
		v.names[kind] = m[2]
		v.keepsText[kind] = m[3] == "Kept"
	}
	return v
}

// root follows section 2.1 of RFC 6962.
func (v pageVerifier) root(rows []byte) [32]byte {
	n := len(rows) / 128
	switch n {
	case 0:
		return sha256.Sum256(nil)
	case 1:
		leaf := slices.Clone(rows)
		if leaf[63] == 1 && !v.keepsText[leaf[96]] {
			clear(leaf[:62])
		}
		return sha256.Sum256(append([]byte{0}, leaf...))
	}
	k := 1
	for 2*k < n {
		k *= 2
	}
	left, right := v.root(rows[:k*128]), v.root(rows[k*128:])
	return sha256.Sum256(slices.Concat([]byte{1}, left[:], right[:]))
}

// histories returns the rows of a backup by cluster, such as "C1".
func (pageVerifier) histories(jsonFile string) map[string][]byte {
	var point struct {
		Shards []struct {
			Shard, Rows int
			Parent      int `json:"split_from"`
			Inherited   int `json:"inherited_rows"`
		}
	}
	check(json.Unmarshal(must(os.ReadFile(jsonFile)), &point))
	z := must(zstd.NewReader(nil))
	defer z.Close()
	all := map[string][]byte{}
	for _, s := range point.Shards {
		cluster, rows := fmt.Sprint("C", s.Shard), make([]byte, s.Rows*128)
		copy(rows[:s.Inherited*128], all[fmt.Sprint("C", s.Parent)])
		for _, file := range must(filepath.Glob(filepath.Join(filepath.Dir(jsonFile), cluster+"-*.rows"))) {
			first := must(strconv.Atoi(strings.Split(filepath.Base(file), "-")[1]))
			copy(rows[min(first, s.Rows)*128:], must(z.DecodeAll(must(os.ReadFile(file)), nil))[40:])
		}
		all[cluster] = rows
	}
	return all
}

// matches reports whether a checkpoint is signed by a key, and has the root of its cluster's rows.
func (v pageVerifier) matches(checkpoint, publicKey string, histories map[string][]byte) bool {
	decode := func(text string) []byte { return must(base64.StdEncoding.DecodeString(strings.TrimSpace(text))) }
	text, signature, _ := strings.Cut(checkpoint, "\n— raftbank ")
	lines := strings.Split(text, "\n")
	rows := histories[strings.Split(lines[0], "/")[2]][:must(strconv.Atoi(lines[1]))*128]
	signed := ed25519.Verify(decode(strings.SplitN(publicKey, "+", 3)[2])[1:], []byte(text), decode(signature)[4:])
	return signed && v.root(rows) == [32]byte(decode(lines[2]))
}

// everyKindOfRow makes a bank write rows of all kinds, and takes signed backups in between.
func everyKindOfRow(b *bank) {
	operation := func(id byte, kind ledger.Kind, from, to shard.Account) ledger.Transfer {
		return ledger.Transfer{ID: ledger.TransferID{15: id}, Kind: kind, Debit: from, Credit: to, Amount: ledger.Units(1), Currency: b.topology.Currency}
	}
	b.actors = ledger.Actors{{Via: "web", By: "ann"}}
	b.pay(testPayment{id: 1, from: 1, amount: 5, text: "rent"})
	b.apply(1, ledger.Command{Kind: ledger.CmdChange, Changes: []ledger.Change{ledger.RevokeName("bob", 1)}, Actors: b.actors})
	b.open("ann:eur", "EUR", `{"a":"b"}`)
	b.change(1, ledger.NameBankAccounts(b.topology.BankAccounts)...)
	b.change(1, ledger.ChartEntry{Kind: ledger.ChartOpen, Account: b.states[1].Chart().NextNumber(), Type: 1, Text: "@cash"}.Change(0))
	b.claimRestore(b.backUp())

	hold := operation(2, ledger.KindHold, 3, 4)
	hold.UserData = uint64(epoch.Unix() + 100)
	extend := ledger.Transfer{ID: hold.ID, Kind: ledger.KindExtend, Debit: 3, UserData: hold.UserData + 100}
	forced := operation(30, ledger.KindTransfer, 3, 4)
	forced.Terms.Force = true
	capture := ledger.Operation{forced.Record()}.WithHoldLink(ledger.HoldLink{Hold: hold.ID})
	release := ledger.Transfer{ID: hold.ID, Kind: ledger.KindRelease, Debit: 3}
	for _, op := range []ledger.Operation{ledger.Operation{hold.Record()}.WithText("hotel"), {extend.Record()}, capture, {release.Record()}} {
		b.apply(1, ledger.Command{Kind: ledger.CmdTransfer, Records: op})
	}
	hold.ID, hold.UpTo = ledger.TransferID{15: 40}, true
	increase := operation(41, ledger.KindIncrease, 3, 4)
	increase.UserData = b.states[1].RowCount() + 1
	for _, t := range []ledger.Transfer{hold, increase} {
		b.apply(1, ledger.Command{Kind: ledger.CmdTransfer, Records: ledger.Operation{t.Record()}.WithText("fuel")})
	}
	for id, fact := range []ledger.Fact{ledger.FactYes, ledger.FactAborted, 0} { // the last stays prepared, and moves
		payment := operation(byte(3+id), ledger.KindTransfer, 600, 1001)
		fee := operation(byte(3+id), ledger.KindTransfer, 600, shard.Fees)
		op := ledger.Link(payment.Record(), fee.Record()).WithText("invoice")
		b.apply(1, ledger.Command{Kind: ledger.CmdPrepare, Records: op, Digests: []ledger.Digest{op.Digest()}})
		if fact != 0 {
			finish := ledger.Finish{ID: op.ID(), Digest: op.Digest(), Commit: fact == ledger.FactYes, Facts: []ledger.ShardFact{{Shard: 2, Fact: fact}}}
			b.apply(1, ledger.Command{Kind: ledger.CmdFinish, Finishes: []ledger.Finish{finish}})
		}
	}
	b.change(1, ledger.EraseText(ledger.TransferID{15: 1}))
	b.backUp()
	b.split()
	b.backUp()
}

func TestAVerifierThatFollowsThePageAcceptsEveryKindOfRow(t *testing.T) {
	b, key := newBank(t, nil), filepath.Join(t.TempDir(), "key")
	public := must(CreateKey(key))
	b.signer = must(NewSigner(key, b.signed))
	everyKindOfRow(b)
	page := readFormatsPage()
	histories := page.histories(filepath.Join(string(b.store), b.last().FileName()))
	rejected := func() []string {
		return slices.DeleteFunc(must(filepath.Glob(filepath.Join(string(b.signed), "*.checkpoint"))), func(file string) bool {
			return page.matches(string(must(os.ReadFile(file))), public, histories)
		})
	}
	require.Empty(t, rejected())

	// The page describes every kind of row correctly, and the test has written each.
	written := map[byte]bool{}
	for _, rows := range histories {
		for row := range slices.Chunk(rows, 128) {
			written[row[96]] = true
		}
	}
	for kind := byte(1); kind != 0; kind++ {
		row, name := make([]byte, ledger.RowSize), ledger.RowKind(kind).String()
		row[63], row[96] = 1, kind
		unknown := errors.Is(new(ledger.Row).Decode(row), ledger.ErrFormat)
		if unknown && page.names[kind] == "" {
			continue
		}
		const where = `row kind %d (%s) under "Rows and leaves" in signed-checkpoints.md`
		require.Equal(t, name, page.names[kind], where, kind, name)
		require.Equal(t, !ledger.Erasable(row), page.keepsText[kind], where, kind, name)
		require.True(t, written[kind], "everyKindOfRow writes no row of kind %d (%s)", kind, name)
	}

	// The verifier notices a changed row.
	histories["C1"][strings.Index(string(histories["C1"]), "@cash")+1] = 'd'
	require.NotEmpty(t, rejected(), "the verifier accepts a renamed company account")
}

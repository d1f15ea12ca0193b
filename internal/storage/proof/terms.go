package proof

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/storage/backup"
	"raftbank/internal/text/iso4217"
)

// terms are the settings of a backup that give its rows their meaning. A checkpoint has them as
// lines, each of which must still be true of every later backup.
type terms struct {
	point    *backup.Point
	topology *shard.Topology
}

// The first words of the lines. The first four lines are in every checkpoint, in this order.
const (
	termOpening  = "opening-balance"
	termCurrency = "currency"
	termAccounts = "bank-accounts"
	termClusters = "clusters"
	termSplit    = "split"
	termDecimals = "decimals"
)

// unnamed stands for the currency without a code.
const unnamed = "-"

func termsOf(p *backup.Point) (terms, error) {
	t, _, err := config.Parse([]byte(p.Configuration), "configuration of backup "+p.Name())
	return terms{p, t}, err
}

// placement returns all lines but those for decimal places.
func (t terms) placement() []string {
	clusters := termClusters
	for _, c := range t.topology.Founding().Clusters {
		clusters += fmt.Sprintf(" %s=%d-%d", c.Shard, c.Range.First, c.Range.Last)
	}
	lines := []string{
		fmt.Sprint(termOpening, " ", t.topology.OpeningBalance),
		termCurrency + " " + cmp.Or(t.topology.Currency.String(), unnamed),
		termAccounts + " " + strings.Join(t.topology.BankNames(), " "),
		clusters,
	}
	for i, s := range t.topology.Splits() {
		lines = append(lines, fmt.Sprintf("%s %d %s %s", termSplit, i+1, s.Parent, s.Child))
	}
	return lines
}

// lines returns the lines for a checkpoint. A currency that has accounts gets a line even if it
// only has default decimal places. Otherwise the operator could later record different decimal
// places, and they would look like those of a new currency.
func (t terms) lines() []string {
	codes := append(slices.Collect(maps.Keys(t.point.Decimals)), t.topology.Currency.String())
	for _, s := range t.point.Shards {
		for _, total := range s.Totals {
			codes = append(codes, total.Currency)
		}
	}
	slices.Sort(codes)
	lines := t.placement()
	for _, code := range slices.Compact(codes) {
		if known := t.decimals(code); len(known) > 0 {
			lines = append(lines, known[0])
		}
	}
	return lines
}

// decimals returns the lines that state a currency's decimal places: one from the bank's recorded
// table and one from the configuration, if they list it. If neither does, it returns a line with
// the currency's default, if there is one.
func (t terms) decimals(code string) (lines []string) {
	add := func(digits int) {
		lines = append(lines, fmt.Sprintf("%s %s %d", termDecimals, cmp.Or(code, unnamed), digits))
	}
	for _, table := range []map[string]int{t.point.Decimals, shard.DigitsByCode(t.topology.AllDecimals())} {
		if digits, ok := table[code]; ok {
			add(digits)
		}
	}
	if digits, standard := iso4217.Digits(code); lines == nil && (standard || code == t.topology.Currency.String()) {
		add(digits)
	}
	return lines
}

// subject returns the words of a line that say what it is about.
func subject(line string) string {
	word, rest, _ := strings.Cut(line, " ")
	if word == termSplit || word == termDecimals {
		which, _, _ := strings.Cut(rest, " ")
		return word + " " + which
	}
	return word
}

// contradiction returns what the backup has in place of a signed line, or "" if the line still holds.
func (t terms) contradiction(signed string) string {
	now := slices.DeleteFunc(t.placement(), func(line string) bool { return subject(line) != subject(signed) })
	if code, ok := strings.CutPrefix(subject(signed), termDecimals+" "); ok {
		now = t.decimals(strings.TrimPrefix(code, unnamed))
	}
	if len(now) == 0 {
		return "no such setting"
	}
	if i := slices.IndexFunc(now, func(line string) bool { return line != signed }); i >= 0 {
		return fmt.Sprintf("%q", now[i])
	}
	return ""
}

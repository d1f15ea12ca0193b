package payfile

// This file has the layout of a table, and applies --columns to it.

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// role is what a column is used for.
type role uint8

const (
	roleNone role = iota
	roleFrom
	roleTo
	roleAmount
	roleName
	roleCurrency
	roleBalance
	roleCreditLine
	roleState
	roleReference
	roleDate
	roleID
	roleEffectiveDate
	roleOverdraw
	roleType
	roleMaxBalance
	rolePayout
	roleRefundable
	roleRetryID
	roleCount
)

// roleKeys are the names of the roles in --columns.
var roleKeys = [roleCount]string{"ignore", "from", "to", "amount", "name", "currency", "balance", "credit_line", "state", "reference", "date", "id",
	"effective_date", "overdraw", "type", "max_balance", "payout", "refundable", RetryHeader}

func (r role) String() string {
	return cmp.Or(map[role]string{roleFrom: "payer", roleTo: "payee", roleCreditLine: "credit line", roleEffectiveDate: "effective date",
		roleMaxBalance: "maximum balance"}[r], roleKeys[r])
}

func (r role) isAccount() bool { return r == roleFrom || r == roleTo || r == roleName }
func (r role) isMoney() bool {
	return r == roleAmount || r == roleBalance || r == roleCreditLine || r == roleMaxBalance
}

// keys returns the keys of --columns, other than "ignore".
func (k *kind) keys() (keys []string) {
	for _, r := range k.roles {
		keys = append(keys, roleKeys[r])
	}
	return keys
}

// column is one column of a table.
type column struct {
	heading
	content
	survey
	role     role
	chosen   bool // the user has named it in --columns, or it needs no check
	stated   bool // the user has given its unit
	harmless bool // its header lets it be ignored
	exported bool // it is harmless because exports add it
}

// layout says what the columns of a table are.
type layout struct {
	columns   []column
	index     [roleCount]int  // the column with each role; -1: none
	settled   [roleCount]bool // --columns gives the role a column, or says that it has none
	separator byte
	header    []cell // nil: the table has none
	line      int    // the line of the header, or else of the first entry
	subheader int    // the line of the header's second row; 0: none
	sampled   int    // the number of rows in the sample

	doubt      error // why columns were taken on trust; see checkDoubt
	incomplete bool  // a required role has no column, so the rows are only surveyed
	summing    bool  // a refusal may have to offer the columns of numbers
	unitColumn int   // the column of currencies, or else the first that gave a unit; -1: none
}

func columnLetter(i int) string {
	name, _ := excelize.ColumnNumberToName(i + 1)
	return cmp.Or(name, strconv.Itoa(i+1))
}

// label names a column in a message.
func (l *layout) label(i int) string {
	if i >= 0 && i < len(l.columns) && l.columns[i].text != "" {
		return fmt.Sprintf("column %s (%s)", columnLetter(i), quote(l.columns[i].text))
	}
	return "column " + columnLetter(i)
}

// column returns the column with a role, or an empty one.
func (l *layout) column(r role) *column {
	if l.index[r] < 0 {
		return &column{}
	}
	return &l.columns[l.index[r]]
}

func (l *layout) assign(i int, r role) { l.columns[i].role, l.index[r] = r, i }

func (l *layout) unassign(r role) {
	if i := l.index[r]; i >= 0 {
		l.columns[i].role, l.index[r] = roleNone, -1
	}
}

// positional reports whether the first three columns are those of a file without a header.
func (l *layout) positional(k *kind) bool {
	return l.index[k.roles[0]] == 0 && l.index[k.roles[1]] == 1 && l.index[k.roles[2]] == 2
}

// newLayout works out the columns from the user's choices, the header and a sample of the entries.
// header is nil if there is none.
func (t *table) newLayout(header []cell, width int, sample [][]cell) (*layout, error) {
	l := &layout{header: header, columns: make([]column, width), sampled: len(sample)}
	for i := range l.columns {
		c := &l.columns[i]
		c.heading, c.content = t.options.readHeading(at(header, i).text), contentOf(sample, i)
	}
	for r := range l.index {
		l.index[r] = -1
	}
	if err := t.applyChoices(l); err != nil {
		return nil, err
	}
	l.skipActors()
	t.assignRetryIDs(l, sample)
	t.assignRoles(l)
	l.unitColumn = l.index[roleCurrency]
	l.summing = l.incomplete || t.options.Strict || l.where(column.mayHoldMoney) != nil
	return l, l.checkHeaderUnits()
}

// applyChoices applies --columns. A column may be named again to state its unit, as advice does.
func (t *table) applyChoices(l *layout) error {
	for _, choice := range t.choices {
		given := l.settled[choice.role] && choice.role != roleNone
		l.settled[choice.role] = true
		i := -1
		if choice.column != "" {
			var err error
			if i, err = l.find(choice.column); err != nil {
				return fmt.Errorf("--columns %s=%s: %w", roleKeys[choice.role], choice.column, err)
			}
		}
		switch {
		case given && l.index[choice.role] != i:
			return fmt.Errorf("--columns gives %s more than once", roleKeys[choice.role])
		case i < 0:
			continue
		case l.columns[i].chosen && l.columns[i].role != choice.role:
			return fmt.Errorf("--columns names %s twice", l.label(i))
		}
		l.assign(i, choice.role)
		l.columns[i].chosen = true
		if scale, stated := statedUnits[choice.unit]; stated {
			if err := l.state(i, scale); err != nil {
				return err
			}
		}
	}
	return nil
}

// skipActors exempts the last columns of raftbank's exports from every check.
func (l *layout) skipActors() {
	afterActors := false
	for i := range l.columns {
		c := &l.columns[i]
		afterActors = afterActors || actorHeaders[c.name]
		if c.isFree() && (actorHeaders[c.name] || afterActors && lastExportHeaders[c.name]) {
			c.chosen = true
			c.exported = true
		}
	}
}

// find returns the column with a header, a letter or a number.
func (l *layout) find(name string) (int, error) {
	var named []int
	for i, c := range l.columns {
		if fold(c.text) == fold(name) {
			named = append(named, i)
		}
	}
	n, err := strconv.Atoi(name)
	if err != nil {
		n, _ = excelize.ColumnNameToNumber(name)
	}
	exists := n >= 1 && n <= len(l.columns)
	switch {
	case len(named) > 1, len(named) == 1 && exists && n-1 != named[0] && l.columns[named[0]].text != name:
		return 0, fmt.Errorf("this can mean several columns; give its number, from 1 to %d", len(l.columns))
	case len(named) == 1:
		return named[0], nil
	case exists:
		return n - 1, nil
	}
	return 0, fmt.Errorf("there is no such column; give a header, or a letter from A to %s", columnLetter(len(l.columns)-1))
}

// namesColumns reports whether cells are a header that names the required columns by itself.
func (t *table) namesColumns(cells []cell) bool {
	if filled(cells) < 2 || len(cells) > maxColumns || slices.ContainsFunc(cells, isValue) {
		return false
	}
	var found [roleCount]bool
	for _, c := range cells {
		found[t.roleOf(c)] = true
	}
	return (found[roleFrom] || t.options.From != "") && found[roleTo] && found[roleAmount] || found[roleName] && found[roleBalance]
}

// roleOf returns the role that a cell would give its column as a header.
func (t *table) roleOf(c cell) role { return t.kind.roleOf(t.options.readHeading(c.text)) }

// isValue reports whether a cell is clearly data: a number, or an account name such as anna:eur.
func isValue(c cell) bool {
	return isNumber(c.text) || strings.ContainsAny(c.text, ":@") && isAccount(strings.ToLower(c.text)) || knownError.MatchString(c.text)
}

// choice is one entry of --columns.
type choice struct {
	role   role
	column string // "": the table has no such column
	unit   string // a key of statedUnits, or ""
}

func parseChoices(k *kind, entries []string) (choices []choice, err error) {
	for _, entry := range entries {
		key, name, ok := strings.Cut(entry, "=")
		key = strings.ReplaceAll(strings.ToLower(strings.TrimSpace(key)), "-", "_")
		unit := key[max(0, strings.LastIndex(key, "_")):]
		if _, stated := statedUnits[unit]; !stated {
			unit = ""
		}
		key = strings.TrimSuffix(key, unit)
		r := role(slices.Index(roleKeys[:], cmp.Or(map[string]string{"payer": "from", "payee": "to"}[key], key)))
		switch name = strings.TrimSpace(name); {
		case !ok || r != roleNone && !slices.Contains(k.roles, r) || unit != "" && !r.isMoney():
			return nil, fmt.Errorf("invalid --columns entry %s: must be KEY=COLUMN, where KEY is %s or ignore", quote(entry), strings.Join(k.keys(), ", "))
		case name == "" && (r.isAccount() || r == roleAmount || unit != ""):
			return nil, fmt.Errorf("--columns %s= needs a column", key)
		}
		choices = append(choices, choice{r, name, unit})
	}
	return choices, nil
}

// describe fills in what the summary says about the columns.
func (l *layout) describe(k *kind, s *Summary) {
	for _, r := range slices.Concat(k.roles, settingRoles, []role{roleRetryID}) {
		i := l.index[r]
		if i < 0 || l.header == nil && !l.columns[i].chosen && !l.columns[i].used {
			continue
		}
		c := Column{Role: r.String(), Letter: columnLetter(i), Header: l.columns[i].text}
		if r.isMoney() {
			c.Unit = l.columns[i].unit.String()
		}
		s.Columns = append(s.Columns, c)
	}
	for i, c := range l.columns {
		if c.role == roleNone && (c.used || c.text != "") {
			s.Ignored = append(s.Ignored, Column{Letter: columnLetter(i), Header: c.text})
		}
	}
}

package payfile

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

// kind describes a kind of table.
type kind struct {
	roles    []role // the first three are the columns of a file without a header
	money    role
	classify func(h heading, sample string) (role, int)
	example  string // an example of --columns, for messages
	signFix  string // advice for a column of debit and credit marks
}

var (
	paymentKind = &kind{[]role{roleFrom, roleTo, roleAmount, roleCurrency, roleReference, roleDate, roleID, roleEffectiveDate, roleOverdraw},
		roleAmount, paymentRole, "from=A,to=B,amount=C", "make sure that in every line the payer is the one who pays"}
	accountKind = &kind{[]role{roleName, roleCurrency, roleBalance, roleCreditLine, roleState, roleEffectiveDate, roleType, roleMaxBalance},
		roleBalance, accountRole, "name=A,currency=B,balance=C", "write debts with a minus"}
)

// column is one column of a table.
type column struct {
	heading
	content
	role      role
	chosen    bool // the user has named it in --columns
	stated    bool // the user has given its unit
	unclear   bool // its header is only partly known, and does not suffice for its role
	used      bool // it has a value in some row
	blamed    bool // a problem has been reported for the whole column
	explained bool // the amount is calculated from it, or it is the currency of such a column
	meaning   meaning
	marks     marks

	directions directions
	cellUnit   unit // the unit that its cells gave to an amount, including any scale
	addsUnit   bool // some line has a unit only from this column, and not from layout.unitColumn
	detail     bool // it says "payout" or "salary", but holds something other than the amount

	maybeSetting bool // it has the header of a setting, and only 0 and 1, but the sample has only customers
}

// layout says what the columns of a table are.
type layout struct {
	columns    []column
	index      [roleCount]int // the column with each role; -1: none
	separator  byte
	header     []cell // nil: the table has none
	subheader  int    // the line of the header's second row; 0: none
	sampled    int    // the number of rows in the sample
	doubt      error  // why the header is unclear; see checkDoubt
	unitColumn int    // the column of currencies, or else the first that gave a unit; -1: none

	otherLimit bool // the column of credit lines may limit something else, so it must hold only zeros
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
		l.columns[i].role, l.columns[i].unclear, l.index[r] = roleNone, false, -1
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
		c.marks = t.marksOf(c.heading)
		c.detail = c.describesPayout()
		c.signs = c.signs && c.first != "" || c.namesSigns()
	}
	for r := range l.index {
		l.index[r] = -1
	}
	settled, err := t.applyChoices(l)
	if err != nil {
		return nil, err
	}
	t.assignRetryIDs(l, sample)
	t.assignSettings(l, sample)
	if t.kind == accountKind {
		err = l.checkDebts()
	} else if !settled[roleAmount] {
		err = cmp.Or(l.checkPostings(), l.checkVAT())
	}
	if err != nil {
		return nil, err
	}
	if err := t.assignRoles(l, settled); err != nil {
		return nil, err
	}
	t.assignLikelyIDs(l, sample)
	l.otherLimit = !l.column(roleCreditLine).grantsCredit()
	l.unitColumn = l.index[roleCurrency]
	if c := l.column(roleBalance); !c.chosen && c.mayBeOwed() {
		return nil, l.owed(l.index[roleBalance])
	}
	for i, c := range l.columns {
		if c.role.isMoney() && c.has(multiplierWord) {
			return nil, fmt.Errorf("%s holds scaled amounts, such as thousands: write the full amounts, and rename the column", l.label(i))
		}
	}
	return l, t.checkSubunits(l)
}

// applyChoices applies --columns, and returns the roles that it settles.
func (t *table) applyChoices(l *layout) (settled [roleCount]bool, err error) {
	for _, choice := range t.choices {
		settled[choice.role] = true
		if choice.column == "" {
			continue
		}
		i, err := l.find(choice.column)
		if err != nil {
			return settled, fmt.Errorf("--columns %s=%s: %w", roleKeys[choice.role], choice.column, err)
		}
		if l.columns[i].chosen {
			return settled, fmt.Errorf("--columns names %s twice", l.label(i))
		}
		l.assign(i, choice.role)
		l.columns[i].chosen = true
		if scale, stated := statedUnits[choice.unit]; stated {
			if err := l.state(i, scale); err != nil {
				return settled, err
			}
		}
	}
	afterActors := false
	for i, c := range l.columns {
		afterActors = afterActors || actorHeaders[c.key()]
		l.columns[i].chosen = c.chosen || actorHeaders[c.key()] || afterActors && lastExportHeaders[c.key()]
	}
	return settled, nil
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

// isCounter reports whether a header is that of row numbers or similar, which are never accounts.
func (h heading) isCounter() bool {
	return h.text == "#" || h.has(numberWord|idWord) && !h.has(accountWord) && (!h.has(unknownWord) || h.has(payeeParty))
}

// namesColumns reports whether cells are a header that names the required columns by itself.
func (t *table) namesColumns(cells []cell) bool {
	if filled(cells) < 2 || len(cells) > maxColumns || slices.ContainsFunc(cells, isValue) {
		return false
	}
	var found [roleCount]bool
	for _, c := range cells {
		if r, rank := t.kind.classify(t.options.readHeading(c.text), ""); rank > 0 {
			found[r] = true
		}
	}
	return (found[roleFrom] || t.options.From != "") && found[roleTo] && found[roleAmount] || found[roleName] && found[roleBalance]
}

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
			var keys []string
			for _, r := range k.roles {
				keys = append(keys, roleKeys[r])
			}
			return nil, fmt.Errorf("invalid --columns entry %s: must be KEY=COLUMN, where KEY is %s or ignore", quote(entry), strings.Join(keys, ", "))
		case r != roleNone && slices.ContainsFunc(choices, func(c choice) bool { return c.role == r }):
			return nil, fmt.Errorf("--columns gives %s more than once", key)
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
		if r == roleCreditLine && l.otherLimit {
			s.Ignored = append(s.Ignored, Column{Letter: columnLetter(i), Header: l.columns[i].text})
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

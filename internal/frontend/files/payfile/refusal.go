package payfile

// This file refuses the columns that are neither understood nor harmless, and works out the entries
// of --columns that settle them. It offers every reading and chooses none.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

const (
	maxOffers = 24
	// maxOfferedChoices keeps a message readable. Above it, the offers settle only the roles, and
	// the next run lists the remaining columns.
	maxOfferedChoices = 100
)

// Refusal says why the columns of a file are not settled.
type Refusal struct {
	Missing []string  // the required roles that no column clearly has, such as "amount"
	Columns []Problem // one for each column that the user has to name, in the line of the header
	// Offers are the ways to read the file. There are none if no column fits a missing role, or if
	// HasUnit is set.
	Offers []Offer
	// HasUnit is set if a column gives a currency or a scale that no other column gives. Ignoring it
	// would skip a check or change the amounts.
	HasUnit bool
	Keys    []string // the keys of Options.Columns
}

// Offer is one way to read a file.
type Offer struct {
	Meaning string   // how it differs from the other offers; "" if there is no choice to make
	Choices []string // the entries to add to Options.Columns
}

// option gives a role to a column. Column -1 leaves the role without one.
type option struct {
	role   role
	column int
	unit   string // a key of statedUnits, or ""
}

// refusal returns nil if every column is settled. Call it after the last row.
func (t *table) refusal() *Refusal {
	l := t.layout
	if i := l.unitColumn; i >= 0 && l.columns[i].isFree() && !t.holdsOnlyUnits(&l.columns[i]) {
		l.unitColumn = -1
	}
	var unnamed []int
	r := &Refusal{Keys: t.kind.keys()}
	for i := range l.columns {
		if c := &l.columns[i]; !t.isSettled(c) {
			unnamed = append(unnamed, i)
			r.Columns = append(r.Columns, Problem{l.line, t.describeUnnamed(i)})
			r.HasUnit = r.HasUnit || c.isFree() && c.addsUnit && i != l.unitColumn
		}
	}
	if unnamed == nil && !l.incomplete {
		return nil
	}
	for _, role := range t.kind.roles {
		if t.lacks(l, role) {
			r.Missing = append(r.Missing, role.String())
		}
	}
	if !r.HasUnit {
		r.Offers = t.offers(unnamed)
	}
	return r
}

// isSettled reports whether a column may be used or ignored. Options.Strict accepts only what the
// user has named, and raftbank's own headers.
func (t *table) isSettled(c *column) bool {
	switch {
	case c.chosen:
		return true
	case !t.options.Strict:
		return c.role != roleNone || !c.used || c.harmless && c.objection == ""
	case c.text == "":
		return !c.used && !slices.Contains(t.kind.roles[:3], c.role)
	case c.role != roleNone:
		return c.key() == roleKeys[c.role] || c.role.isMoney() && c.key() == roleKeys[c.role]+"_minor"
	}
	own := slices.Index(roleKeys[:], c.key())
	return own > 0 && t.layout.settled[own] || c.exported && t.kind == accountKind
}

func (t *table) describeUnnamed(i int) string {
	l := t.layout
	c := &l.columns[i]
	switch {
	case c.role != roleNone:
		return fmt.Sprintf("%s seems to be the %s", l.label(i), c.role)
	case !c.used:
		return l.label(i) + " is empty"
	case c.addsUnit && i != l.unitColumn:
		return fmt.Sprintf("%s gives a currency or a unit: it has %s", l.label(i), c.contents())
	case c.objection != "":
		return fmt.Sprintf("%s has %s; %s", l.label(i), c.contents(), c.objection)
	}
	return fmt.Sprintf("%s has %s", l.label(i), c.contents())
}

// offers returns the combinations of the options for each role.
func (t *table) offers(unnamed []int) []Offer {
	readings := [][]option{nil}
	for _, r := range t.kind.roles {
		options := t.optionsFor(r, unnamed)
		if options == nil && !t.lacks(t.layout, r) {
			continue
		}
		var longer [][]option
		for _, reading := range readings {
			for _, p := range options {
				taken := p.column >= 0 && slices.ContainsFunc(reading, func(q option) bool { return q.column == p.column })
				if !taken && len(longer) < maxOffers {
					longer = append(longer, append(slices.Clone(reading), p))
				}
			}
		}
		readings = longer
	}
	if len(readings) > 1 && len(readings)*len(unnamed) > maxOfferedChoices {
		unnamed = nil
	}
	var all []Offer
	for _, reading := range readings {
		all = append(all, t.offer(reading, unnamed))
	}
	return all
}

// optionsFor returns the columns between which the user has to choose for a role, if any. The column
// that has the role now comes first.
func (t *table) optionsFor(r role, unnamed []int) (options []option) {
	l := t.layout
	if l.settled[r] {
		return nil
	}
	rivals := t.rivals(r, unnamed)
	switch {
	case len(rivals) == 0:
		return nil
	case l.index[r] >= 0 && !t.lacks(l, r):
		rivals = slices.Insert(rivals, 0, l.index[r])
	case r == roleBalance:
		rivals = append(rivals, -1)
	case !t.lacks(l, r) && t.kind.roleOf(l.columns[rivals[0]].heading) != r: // the file may have none
		rivals = slices.Insert(rivals, 0, -1)
	}
	for _, i := range rivals {
		if r.isMoney() && i >= 0 && (l.columns[i].mayCountSubunits() || t.remarks.scale != nil && !l.columns[i].unit.isScaled()) {
			options = append(options, option{r, i, "_whole"}, option{r, i, "_minor"})
		} else {
			options = append(options, option{r, i, ""})
		}
	}
	return options
}

// rivals returns the columns without a role that could have the role r.
func (t *table) rivals(r role, unnamed []int) []int {
	l := t.layout
	among := func(test func(column) bool) []int {
		return slices.DeleteFunc(l.where(test), func(i int) bool { return l.header != nil && !slices.Contains(unnamed, i) })
	}
	claims := func(c column) bool { return t.kind.roleOf(c.heading) == r }
	holdsNames := func(c column) bool { return claims(c) || c.form == formName && !t.isPayer(c) }
	lacking := t.lacks(l, r)
	mayBeMoney := func(c column) bool { return claims(c) || c.mayHoldMoney() && !c.isMultiplied() }
	current := l.column(r)
	switch {
	case r.isAccount() && lacking:
		names := among(holdsNames)
		if len(names) > 1 || len(names) == 1 && !(t.lacks(l, roleFrom) && t.lacks(l, roleTo)) {
			return names
		}
		return among(column.mayHoldAccounts)
	case r == t.kind.party && l.header != nil:
		return among(func(c column) bool { return holdsNames(c) && !c.blanks })
	case lacking:
		return among(mayBeMoney)
	case r == roleAmount: // beside 12.50, a column of whole numbers is a count or a code
		return among(func(c column) bool { return mayBeMoney(c) && !c.blanks && (c.decimals || !current.decimals) })
	case r == roleEffectiveDate:
		return among(func(c column) bool { return claims(c) || !c.harmless && c.isDate })
	case l.index[r] >= 0, r == roleCurrency: // see guess
		return nil
	case r.isMoney() && !t.lacks(l, roleBalance):
		return among(mayBeMoney)
	case r == roleID:
		return among(func(c column) bool { return claims(c) || !c.harmless && c.mayIdentify() })
	}
	return among(claims)
}

// mayIdentify reports whether a column has a header like that of an id, and no repeated value.
func (c column) mayIdentify() bool {
	return c.is(idWord) && !c.gaps && !slices.ContainsFunc(c.values, func(v value) bool { return v.lines > 1 })
}

// offer returns the entries of --columns for one reading.
func (t *table) offer(reading []option, unnamed []int) (o Offer) {
	l := t.layout
	var meanings, lacking []string
	for _, p := range reading {
		if p.column < 0 {
			lacking = append(lacking, p.role.String())
		} else {
			meanings = append(meanings, l.meaning(p))
			o.Choices = append(o.Choices, roleKeys[p.role]+p.unit+"="+l.choiceName(p.column))
		}
	}
	if lacking != nil {
		meanings = append(meanings, "the file has no "+strings.Join(lacking, " or "))
	}
	o.Meaning = strings.Join(meanings, ", and ")
	for i, c := range l.columns {
		picked := slices.ContainsFunc(reading, func(p option) bool { return p.column == i })
		replaced := slices.ContainsFunc(reading, func(p option) bool { return p.role == c.role })
		switch {
		case picked:
		case replaced:
			o.Choices = append(o.Choices, "ignore="+l.choiceName(i))
		case slices.Contains(unnamed, i):
			o.Choices = append(o.Choices, roleKeys[t.guess(i)]+"="+l.choiceName(i))
		}
	}
	return o
}

// guess returns the role to advise for a column that is no matter of choice. It is roleNone unless
// ignoring the column would change the reading or remove a check.
func (t *table) guess(i int) role {
	l := t.layout
	c := l.columns[i]
	isFirst := func(r role, test func(column) bool) bool {
		found := l.where(test)
		return l.index[r] < 0 && !l.settled[r] && len(found) > 0 && found[0] == i
	}
	holdsStates := func(c column) bool {
		isOther := func(v value) bool { return stateOf(v.text) == "" }
		return c.objection != "" && !slices.ContainsFunc(c.values, isOther)
	}
	switch {
	case c.role != roleNone:
		return c.role
	case i == l.unitColumn:
		return roleCurrency
	case t.kind == paymentKind && isFirst(roleFrom, t.isPayer):
		return roleFrom
	case t.kind == accountKind && isFirst(roleState, holdsStates):
		return roleState
	}
	return roleNone
}

// meaning describes an option so that the user can check it.
func (l *layout) meaning(p option) string {
	c := &l.columns[p.column]
	example := "such as " + quote(c.first)
	if p.role.isMoney() {
		example = "sum " + sumText(&c.sum, c.unit.and(unit{scale: statedUnits[p.unit]}))
	}
	if c.text == "" {
		return fmt.Sprintf("the %s is column %s (%s)", p.role, columnLetter(p.column), example)
	}
	return fmt.Sprintf("the %s is %s (%s)", p.role, quote(c.text), example)
}

// choiceName returns a name under which --columns finds column i. It prefers the header, so that a
// script notices when a later file has another column in that place.
func (l *layout) choiceName(i int) string {
	for _, name := range []string{l.columns[i].text, columnLetter(i)} {
		found, err := l.find(name)
		plain := name != "" && quote(name) == `"`+name+`"` && !strings.Contains(name, ",")
		if err == nil && found == i && plain {
			return name
		}
	}
	return strconv.Itoa(i + 1)
}

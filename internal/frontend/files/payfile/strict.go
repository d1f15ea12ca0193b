package payfile

// This file has the rule of Options.Strict, which needs no vocabulary.

import (
	"slices"
	"strconv"
	"strings"
)

var (
	// actorHeaders are the columns of raftbank's exports that say who made an entry. They can hold any word.
	actorHeaders = setOf("actor_by actor_via")
	// lastExportHeaders follow actorHeaders in an export. Anywhere else, uuid is the id of a line,
	// and summary_amount can be its amount.
	lastExportHeaders = setOf("available uuid summary_from summary_to summary_amount summary_currency")
	// accountListHeaders are the columns of "account list" that an import does not need.
	accountListHeaders = setOf("account available held metadata")
)

// Unnamed is a column that has none of raftbank's own headers, and is not in Options.Columns.
type Unnamed struct {
	Column
	// Choice is the entry of Options.Columns that confirms how the column is read, or that uses it if
	// it seems to hold the payments' ids. It is "" for a column that gives a currency or a scale
	// that no other column gives, since ignoring it would skip a check or change the amounts.
	Choice string
}

// key returns a header in the spelling of raftbank's own: "Credit line" is credit_line.
func (h heading) key() string { return underscores.Replace(strings.ToLower(h.text)) }

// isExported reports whether a column is one that raftbank's exports add to the columns that are read.
func (t *table) isExported(h heading) bool {
	return actorHeaders[h.key()] || t.kind == accountKind && accountListHeaders[h.key()]
}

// isNamed reports whether the user or one of raftbank's own headers says what a column is.
func (t *table) isNamed(c *column) bool {
	switch {
	case c.chosen, c.text == "" && !c.used && !slices.Contains(t.kind.roles[:3], c.role):
		return true
	case c.role != roleNone:
		return c.key() == roleKeys[c.role] || c.role.isMoney() && c.key() == roleKeys[c.role]+"_minor"
	}
	return t.isExported(c.heading) || slices.ContainsFunc(t.choices, func(x choice) bool { // as after --columns date=
		return x.role != roleNone && roleKeys[x.role] == c.key()
	})
}

// unnamedColumns returns the columns that Options.Strict refuses. Call it after the last row.
func (t *table) unnamedColumns() (all []Unnamed) {
	l := t.layout
	for i := range l.columns {
		c := &l.columns[i]
		if t.isNamed(c) {
			continue
		}
		r := c.role
		switch givesUnit := c.cellUnit != (unit{}); {
		case r == roleCurrency && c.used && !givesUnit, r == roleCreditLine && l.otherLimit: // "Business unit", "Daily limit"
			r = roleNone
		case i == l.unitColumn:
			r = roleCurrency
		case c.used && i == t.likelyIDColumn(l):
			r = roleID
		}
		u := Unnamed{Column: Column{Letter: columnLetter(i), Header: c.text}}
		if r != roleNone {
			u.Role = r.String()
		}
		if r != roleNone || !c.addsUnit {
			u.Choice = roleKeys[r] + "=" + l.choiceName(i)
		}
		all = append(all, u)
	}
	return all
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

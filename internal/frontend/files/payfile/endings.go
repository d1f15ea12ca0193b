package payfile

// This file finds the ignored columns in which a value says that an account was closed or a payment rejected.

import (
	"regexp"

	"raftbank/client"
)

var (
	closingHeader = regexp.MustCompile(`\b(clos(ed?|ing|ure)|(de|in)a[ck]tiv\w+|disabled|terminat\w+|cancel\w*|deleted|archived|geschlossen|` +
		`aufgelost|gekundigt|cloture|fermeture|cierre|baja|chiusura|encerramento|opgeheven)\b|schlie(ss|ß)ung|auflosung|kundigung`)
	periodHeader    = regexp.MustCompile(`\b(statement|balance|period|cycle|books|last|next|card)\b`)
	rejectionHeader = regexp.MustCompile(`^(reason (for|of) )?(reject(ed|ion)?|declined?|denied|denial|refus(ed|al))( (reason|code|date|at|on|by))?$|^ablehnungs(grund|datum)$`)
	// neverDate matches the years with which databases say "no date".
	neverDate = regexp.MustCompile(`9999|2999|\b(000[01]|1899|1900)\b|^1970-01-01`)
)

// namesClosing reports whether a header is about the end of an account. A payment file has to mention
// the account: an employee is still paid after a termination.
func (t *table) namesClosing(h heading) bool {
	return h.is(closingHeader) && !h.is(periodHeader) && (t.kind == accountKind || h.has(accountWord))
}

// saysEnded reports whether the ignored column i has a day of closing or the details of a rejection.
func (t *table) saysEnded(i int, cells []cell) bool {
	m, c := &t.layout.columns[i].marks, at(cells, i)
	switch {
	case !m.rejection && !m.closing, c.value() == "", neverDate.MatchString(c.text):
		return false
	case m.rejection:
		return !noValue.MatchString(c.word()) && c.word() != "none"
	case stateOf(at(cells, t.layout.index[roleState]).text) != client.AccountOpen:
		return false // the state already says so
	}
	isTimestamp := allDigits(c.text) && len(c.text) >= 4 // or a year, or a spreadsheet's serial number
	return yesValues[c.word()] || isTimestamp || dateLike.MatchString(c.text) || t.dates.readings(c) != ""
}

package payfile

// This file finds headers that may give amounts in a subunit which is not in scaleWords. Such a
// subunit is applied only if the user confirms it, because releases up to 0.6.0 paid such amounts
// as whole units, and their batches must still be found by the same reading.

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

var (
	subunitWords = setOf("kobo pesewa pesewas satang agora agorot kurus paisa poisha ngwee tambala thebe piastre piastres piaster piasters qirsh " +
		"halala halalas halalah halalahs baisa baiza millime millimes centavo centimo centime centesimo centesimos sentimo penny kopeck kopek kopeks " +
		"kopiyka kopiyky копеек копейки копейках tiyin tiyn tyiyn tetri qepik luma stotinki lipa aurar eyrir senti lisente santim chetrum laari " +
		"butut bututs toea seniti jiao mills gwei lamport lamports satoshis msat msats millisats stroops lovelace subunit")
	// shortSubunits are also ordinary words, so they count only at the end of a header.
	shortSubunits = setOf("sen fen wei xu para sat drops filler 分")
	// nameWords are the subunits that are more common in names, such as Penny Market and Li Wei.
	nameWords = setOf("penny agora luma lipa lovelace lamport jiao wei xu para drops filler")
	// baseUnits matches the words of a header that describes a subunit without naming it.
	baseUnits = regexp.MustCompile(`\b(base|atomic|lowest) (currency )?(units?|denomination)\b`)
	// bracketed matches a header that ends in what could be a unit: "Amount (xyz)" or "Amount in xyz".
	bracketed = regexp.MustCompile(`(?i)(?:[(\[]|\bin )(\pL+)[)\]]?$`)
)

// statedUnits are the endings of a key in --columns that state the unit of a column of money.
var statedUnits = map[string]Scale{"_minor": Minor, "_whole": Major}

// state applies the unit that the user has given for column i.
func (l *layout) state(i int, scale Scale) error {
	c := &l.columns[i]
	if scale == Major && c.unit.isScaled() {
		return fmt.Errorf("--columns gives whole units for %s, but its header says %s: correct one of them", l.label(i), c.unit)
	}
	c.unit = c.unit.and(unit{scale: scale})
	c.stated = true
	return nil
}

// namesSubunit reports whether a word of a header is the name of a subunit.
func (h heading) namesSubunit() bool {
	words := strings.Fields(h.words)
	return slices.ContainsFunc(words, func(w string) bool { return subunitWords[w] }) || len(words) > 1 && shortSubunits[words[len(words)-1]]
}

// checkSubunits refuses a column of money whose header may name a subunit that is not applied.
// Decimal places do not lift that, because a spreadsheet also saves 250 kobo as 250.00.
func (t *table) checkSubunits(l *layout) error {
	for i := range l.columns {
		c := &l.columns[i]
		m := bracketed.FindStringSubmatch(c.text)
		endsInUnit := m != nil && t.options.readHeading(m[1]).has(unknownWord) && c.form == formInteger
		isOpen := c.role.isMoney() && !c.stated && !c.unit.isScaled()
		if isOpen && (c.mentionsSubunit() || endsInUnit) {
			return fmt.Errorf("%s seems to be in a subunit of its currency. State its unit: --columns %s_minor=%s if 250 means 2.50, "+
				"or --columns %[2]s_whole=%[3]s if it means 250.00", l.label(i), roleKeys[c.role], columnLetter(i))
		}
	}
	return nil
}

// mentionsSubunit reports whether a header names a subunit, or describes one above whole numbers.
func (c *column) mentionsSubunit() bool {
	return c.namesSubunit() || c.is(baseUnits) && !c.fraction
}

// mayCountSubunits reports whether the unit is in doubt if the column is read as money. No message
// may offer a plain amount=COLUMN for such a column, because that would read it as whole units.
func (c *column) mayCountSubunits() bool {
	if c.stated || c.unit.isScaled() {
		return false
	}
	return c.mentionsSubunit() || c.has(unknownWord) && c.form.isNumber() && !c.decimals
}

// flagFor returns the flag that gives column i the role r, or one for each unit if that is in doubt.
func (l *layout) flagFor(r role, i int) string {
	if r.isMoney() && l.columns[i].mayCountSubunits() {
		return fmt.Sprintf("--columns %s_whole=%s (or %[1]s_minor=%[2]s if 250 means 2.50)", roleKeys[r], columnLetter(i))
	}
	return fmt.Sprintf("--columns %s=%s", roleKeys[r], columnLetter(i))
}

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

// unitIsOpen reports whether a column has money whose unit neither its header nor the user settles.
func (c *column) unitIsOpen() bool { return c.role.isMoney() && !c.stated && !c.unit.isScaled() }

// checkSubunits refuses a column of money whose header names a subunit that is not applied.
func (l *layout) checkSubunits() error {
	for i := range l.columns {
		words := strings.Fields(l.columns[i].words)
		named := slices.ContainsFunc(words, func(w string) bool { return subunitWords[w] })
		if l.columns[i].unitIsOpen() && (named || len(words) > 1 && shortSubunits[words[len(words)-1]]) {
			return fmt.Errorf("%s seems to be in a subunit of its currency. %s", l.label(i), l.offerUnits(i))
		}
	}
	return nil
}

// unitWarning returns a warning if a column of whole numbers has an unknown word that could be a
// subunit, or else "".
func (t *table) unitWarning() string {
	l := t.layout
	for i := range l.columns {
		c := &l.columns[i]
		if !c.unitIsOpen() || !c.has(unknownWord) || c.form != formInteger {
			continue
		}
		m := bracketed.FindStringSubmatch(c.text)
		endsInUnit := m != nil && t.options.readHeading(m[1]).has(unknownWord)
		if c.guess || endsInUnit || t.options.Strict && !c.chosen {
			return fmt.Sprintf("%s has an unknown word and only whole numbers, which are read as whole units. %s", l.label(i), l.offerUnits(i))
		}
	}
	return ""
}

func (l *layout) offerUnits(i int) string {
	return fmt.Sprintf("State its unit: --columns %s_minor=%s if 250 means 2.50, or --columns %[1]s_whole=%[2]s if it means 250.00",
		roleKeys[l.columns[i].role], columnLetter(i))
}

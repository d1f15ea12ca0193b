package payfile

// This file finds what the headers and the other cells of a line say about the unit of its amount.
// A unit is either applied or refused. Only --columns can overrule it.

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/text/width"

	"raftbank/client"
)

var (
	// subunitWords are applied only if the user confirms them, unlike scaleWords. Releases up to 0.6.0
	// paid such amounts as whole units, and their batches must still be found by the same reading.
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
	noUnits   = setOf("net netto gross brutto total")

	multipliers = setOf(`thousand thousands tsd tausend teur keur tusd kusd tchf kchf t€ k€ milliers miles migliaia
		million millions mio millionen micros millis mills millicents`)
	// multiplied matches headers such as "Amount ('000)", "Amount x100", "Amount (k)" and "T€".
	multiplied = regexp.MustCompile(`(?i)(^|\D)1?[ ,.']?000(\D|$)|[x×*/] ?100\b|\b[tkm][€$£]|[€$£][km]\b|%|(\b|_)k\b`)

	// scaledAsset matches a currency with its decimal places, such as EUR/2.
	scaledAsset    = regexp.MustCompile(`^([A-Z]\w{1,9}) ?/ ?(\d\d?)$`)
	assetHeader    = regexp.MustCompile(`\b(asset|commodity|currency|ccy|denomination)\b|^(units?|einheit)$`)
	exponentHeader = regexp.MustCompile(`^((asset|currency|amount|balance) )?(scale|exponent|decimals|decimal places|precision)$`)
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

// checkHeaderUnits refuses a column of money whose header may give a scale that is not applied.
func (l *layout) checkHeaderUnits() error {
	for i := range l.columns {
		switch c := &l.columns[i]; {
		case !c.role.isMoney():
		case c.isMultiplied():
			return fmt.Errorf("%s holds scaled amounts, such as thousands: write the full amounts, and rename the column", l.label(i))
		case c.mayCountSubunits():
			return fmt.Errorf("%s seems to be in a subunit of its currency. %s", l.label(i), askForUnit(c.role, i))
		}
	}
	return nil
}

// askForUnit returns the advice to state the unit of column i.
func askForUnit(r role, i int) string {
	return fmt.Sprintf("State the unit: --columns %s_minor=%s if 250 means 2.50, or --columns %[1]s_whole=%[2]s if it means 250.00", roleKeys[r], columnLetter(i))
}

func (h heading) isMultiplied() bool {
	return multiplied.MatchString(h.text) || slices.ContainsFunc(strings.Fields(h.words), func(w string) bool { return multipliers[w] })
}

// mayCountSubunits reports whether the header leaves the unit in doubt. Decimal places do not settle
// a named subunit, because a spreadsheet also saves 250 kobo as 250.00.
func (c *column) mayCountSubunits() bool {
	if c.stated || c.unit.isScaled() {
		return false
	}
	words := strings.Fields(c.words)
	named := slices.ContainsFunc(words, func(w string) bool { return subunitWords[w] }) || len(words) > 1 && shortSubunits[words[len(words)-1]]
	m := bracketed.FindStringSubmatch(c.text)
	unknown := m != nil && !noUnits[fold(m[1])] && c.unit == unit{} && c.form == formInteger
	return named || unknown || c.is(baseUnits) && !c.fraction
}

// withCellUnits adds the units that the other cells of a line give to its amount. It refuses a scale
// that it cannot apply.
func (t *table) withCellUnits(cells []cell, own Amount) (Amount, error) {
	l, a := t.layout, own
	for i, c := range cells {
		col := &column{}
		if i < len(l.columns) {
			col = &l.columns[i]
		}
		if c.text == "" || !col.isFree() && col.role != roleCurrency {
			continue
		}
		u, ok := t.unitIn(col, c)
		if !ok && col.role == roleCurrency {
			return a, l.blame(i, fmt.Errorf("unknown currency %s: must be an ISO 4217 code or be defined under [decimals] in the configuration", quote(c.text)))
		}
		a = a.with(u)
		if u != (unit{}) && col.isFree() && i < len(l.columns) {
			t.noteUnit(cells, i, u, own)
		}
	}
	return a, t.checkScales(cells, a)
}

// unitIn returns the unit that a cell consists of, if any.
func (t *table) unitIn(col *column, c cell) (unit, bool) {
	code, _ := col.assetOf(c)
	switch {
	case code != "": // checkScales compares its decimal places
		return unit{currencies: code}, true
	case col.role == roleCurrency, !col.harmless && col.is(assetHeader), t.kind.headers[col.name] == roleCurrency:
		return t.options.unitsOf(strings.TrimSuffix(width.Fold.String(c.text), "."))
	case strings.HasSuffix(col.name, "name"): // Sterling is also a person
		return unit{}, false
	}
	u := t.options.unitInNote(c.text, col.text == "" || !col.harmless && !wordCodes[c.word()])
	return u, u != unit{}
}

// unitInNote returns the unit that a cell of free text consists of, if any. anyCode also admits rare
// currency codes, if they are in capitals.
func (o *Options) unitInNote(text string, anyCode bool) unit {
	u, _ := o.unitOf(text, anyCode && len(text) <= 4 && text == strings.ToUpper(text) && o.isCurrency(text))
	return u
}

// noteUnit records that the cell of the free column i gave a unit to an amount. own is that amount
// with only the units of its cell and its header.
func (t *table) noteUnit(cells []cell, i int, u unit, own Amount) {
	l := t.layout
	fits := own.Currencies == "" || own.with(u).Currencies == own.Currencies
	if l.unitColumn < 0 && !l.settled[roleCurrency] && fits {
		l.unitColumn = i
	}
	if l.unitColumn >= 0 && l.unitColumn != i {
		named, _ := t.unitIn(&l.columns[l.unitColumn], at(cells, l.unitColumn))
		own = own.with(named)
	}
	l.columns[i].addsUnit = l.columns[i].addsUnit || own.with(u) != own
}

// holdsOnlyUnits reports whether a column could be named as the currency.
func (t *table) holdsOnlyUnits(col *column) bool {
	return !slices.ContainsFunc(col.values, func(v value) bool {
		_, ok := t.unitIn(col, cell{text: v.text})
		return v.text != "" && !ok
	})
}

// noteUnits finds the columns with units in a row whose amount is not known.
func (t *table) noteUnits(cells []cell) {
	l := t.layout
	a := Amount{Number: "1"}.with(l.column(t.kind.money).unit)
	_, _ = t.withCellUnits(cells, a) // the errors are reported once the columns are named
	for i := range l.columns {
		c := &l.columns[i]
		c.addsUnit = c.addsUnit || c.isFree() && t.contradictsScale(c, at(cells, i), a)
	}
}

// checkScales refuses an amount if a cell beside it gives another scale.
func (t *table) checkScales(cells []cell, a Amount) error {
	if strings.Trim(a.Number, "0.") == "" {
		return nil
	}
	l := t.layout
	for i := range l.columns {
		col, c := &l.columns[i], at(cells, i)
		if c.text == "" || !col.isFree() && col.role != roleCurrency {
			continue
		}
		code, places := col.assetOf(c)
		if code != "" && !a.hasPlaces(places, client.Currency(code)) || t.contradictsScale(col, c, a) {
			money := t.kind.money
			advice := "Write full amounts, and put the plain code in a column named currency"
			if code == "" && !multipliers[c.word()] && !strings.Contains(c.text, " ") && l.index[money] >= 0 {
				advice = askForUnit(money, l.index[money])
			} else if a.Scale == Major {
				advice += fmt.Sprintf(". For minor units, use the header %s_minor", roleKeys[money])
			}
			return l.blame(i, fmt.Errorf("%s gives a scale that is not applied, so %s may be the wrong amount. %s", quote(c.text), a, advice))
		}
	}
	return nil
}

// assetOf returns the two halves of a cell such as EUR/2, or empty strings.
func (h heading) assetOf(c cell) (code, places string) {
	if !strings.Contains(c.text, "/") {
		return "", ""
	}
	m := scaledAsset.FindStringSubmatch(strings.ToUpper(c.text))
	if m == nil || !commonCodes[m[1]] && !h.is(assetHeader) {
		return "", ""
	}
	return m[1], m[2]
}

func (t *table) contradictsScale(col *column, c cell, a Amount) bool {
	if a.Scale != Major || commonCodes[c.text] {
		return false
	}
	open := !t.layout.column(t.kind.money).stated
	if digits := strings.TrimPrefix(c.text, "-"); allDigits(digits) {
		// Beside 12.50, a precision only describes the currency.
		return open && len(digits) <= 2 && digits != "0" && !strings.Contains(a.Number, ".") && col.is(exponentHeader)
	}
	first, rest, _ := strings.Cut(strings.TrimPrefix(c.word(), "in "), " ")
	isMultiplier := multipliers[first] && !scaleNames[first]
	if len(rest) <= len("eur") && (isMultiplier || open && subunitWords[first] && col.is(assetHeader)) {
		return true
	}
	if !strings.ContainsAny(c.text, " _") { // a single word for cents is applied
		return false
	}
	u, isUnit := t.options.unitsOf(c.text)
	return isUnit && u.isScaled()
}

// hasPlaces reports whether the amount is already read with this number of implied decimal places.
func (a Amount) hasPlaces(places string, code client.Currency) bool {
	switch a.Scale {
	case Major:
		return places == "0"
	case Cents:
		return places == "2"
	}
	digits, standard := code.Digits()
	return !standard || places == strconv.Itoa(digits)
}

package payfile

// This file finds cells beside an amount that say that it does not count whole units.

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"

	"raftbank/client"
)

var (
	// scaledAsset matches a currency with its decimal places, such as EUR/2.
	scaledAsset    = regexp.MustCompile(`^([A-Z]\w{1,9}) ?/ ?(\d\d?)$`)
	assetHeader    = regexp.MustCompile(`\b(asset|commodity|currency|ccy|denomination)\b|^(units?|einheit)$`)
	exponentHeader = regexp.MustCompile(`^((asset|currency|amount|balance) )?(scale|exponent|decimals|decimal places|precision)$`)
	multipliers    = setOf("thousands millions micros millicents tausend tsd teur keur tusd kusd tchf kchf t€ k€")
)

// checkScales refuses an amount if a column that is not applied to it gives another scale. It
// returns the amount with the currency of a cell such as EUR/2 that agrees with its scale.
func (t *table) checkScales(cells []cell, a Amount) (Amount, error) {
	if strings.Trim(a.Number, "0.") == "" {
		return a, nil
	}
	l := t.layout
	for i := range l.columns {
		col, c := &l.columns[i], at(cells, i)
		unread := col.isFree() && !col.explained || col.role == roleCurrency
		if !unread || c.text == "" {
			continue
		}
		if code, places := col.assetOf(c); code != "" && a.hasPlaces(places, client.Currency(code)) {
			col.addsUnit = col.addsUnit || a.with(unit{currencies: code}) != a
			a = a.with(unit{currencies: code})
		} else if code != "" || t.contradictsScale(col, c, a) {
			err := fmt.Errorf("%s gives a scale that is not applied, so %s may be the wrong amount: write full amounts, or give minor units "+
				"the header %s_minor, and put the plain code in a column named currency", quote(c.text), a, roleKeys[t.kind.money])
			if code == "" && !strings.ContainsAny(c.text, " _") && col.role != roleCurrency { // the cell has no currency to check
				err = fmt.Errorf("%w. To take the numbers as they are, pass --columns ignore=%s", err, columnLetter(i))
			}
			return a, l.blame(i, err)
		}
	}
	return a, nil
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
	if digits := strings.TrimPrefix(c.text, "-"); allDigits(digits) {
		// Beside 12.50, a precision only describes the currency. Beside a salary, a scale is a pay grade.
		return len(digits) <= 2 && digits != "0" && !strings.Contains(a.Number, ".") && col.is(exponentHeader) &&
			!t.layout.column(t.kind.money).has(wageWord)
	}
	first, rest, _ := strings.Cut(strings.TrimPrefix(c.word(), "in "), " ")
	inUnitColumn := col.is(assetHeader) && !t.layout.column(t.kind.money).stated
	if (multipliers[first] || subunitWords[first] && inUnitColumn) && len(rest) <= len("eur") {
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

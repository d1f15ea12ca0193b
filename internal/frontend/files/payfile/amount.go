package payfile

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"golang.org/x/text/width"

	"raftbank/client"
)

// Scale says what an amount counts.
type Scale uint8

// The scales of amounts.
const (
	Major Scale = iota // euros, dollars
	Cents              // hundredths
	Minor              // the smallest unit of the currency, whatever its size
)

// Amount is a sum of money as a file states it.
type Amount struct {
	// Number has an optional minus, digits, and an optional point followed by digits.
	Number string
	Scale  Scale
	// Currencies are the codes and symbols that the file gives for it, separated by spaces.
	Currencies string
	// Unsure is set for numbers such as 1.234, whose point may separate thousands.
	Unsure bool
}

// String returns the amount, without its currency, in a form that this package reads back.
func (a Amount) String() string {
	return a.Number + [...]string{Major: "", Cents: " cents", Minor: " minor"}[a.Scale]
}

// Canonical returns the same text for every spelling of a value, such as 12.50, 12.5 and 1250
// cents. places is the currency's number of decimal places, and matters only for the scale Minor.
// Ids are derived from the result, so it must never change.
func (a Amount) Canonical(places int) string {
	whole, fraction, _ := strings.Cut(a.Number, ".")
	digits := strings.TrimLeft(whole+fraction, "0")
	significant := strings.TrimRight(digits, "0")
	if significant == "" {
		return "0"
	}
	shift := [...]int{Major: 0, Cents: 2, Minor: places}[a.Scale]
	exponent := len(digits) - len(significant) - len(fraction) - shift
	return significant + "e" + strconv.Itoa(exponent)
}

// IsZero reports whether the amount is zero.
func (a Amount) IsZero() bool { return !strings.ContainsAny(a.Number, "123456789") }

// Negative reports whether the amount has a minus sign.
func (a Amount) Negative() bool { return strings.HasPrefix(a.Number, "-") }

// CheckCurrency returns an error if the file gives a currency for the amount that is not code.
func (a Amount) CheckCurrency(code client.Currency) error {
	for mark := range strings.FieldsSeq(a.Currencies) {
		if mark != string(code) && !slices.Contains(strings.Fields(symbols[mark]), string(code)) {
			return fmt.Errorf("%s %s: these accounts use %s", a, mark, currencyName(code))
		}
	}
	return nil
}

// Currency returns the one currency that the file gives for the amount, or "" if it gives none. It
// fails if the file gives several currencies, or only a symbol that several currencies share.
func (a Amount) Currency() (client.Currency, error) {
	code := ""
	for mark := range strings.FieldsSeq(a.Currencies) {
		if meaning := cmp.Or(symbols[mark], mark); code == "" && !strings.Contains(meaning, " ") {
			code = meaning
		}
	}
	if code == "" && a.Currencies != "" {
		return "", fmt.Errorf("%s can mean several currencies: give the ISO 4217 code in a column named currency", a.Currencies)
	}
	if a.CheckCurrency(client.Currency(code)) != nil {
		return "", fmt.Errorf("the line and its header name different currencies: %s", a.Currencies)
	}
	return client.Currency(code), nil
}

// MinorUnits returns the absolute value in the smallest unit of a currency with the given number of
// decimal places. It never rounds. It fails if the amount does not fit the currency, or is
// ambiguous, as 1.234 can be.
func (a Amount) MinorUnits(code client.Currency, decimals int) (client.Amount, error) {
	whole, fraction, _ := strings.Cut(strings.TrimPrefix(a.Number, "-"), ".")
	fraction = strings.TrimRight(fraction, "0")
	switch {
	case a.Unsure && (decimals < 3 || a.Scale != Major):
		return client.Amount{}, fmt.Errorf("invalid amount %q: %s, and the point may separate thousands; write %s, or pass --decimal-mark",
			a.Number, placesOf(code, decimals), strings.Replace(a.Number, ".", "", 1)+" if it does")
	case a.Scale == Cents && decimals != 2:
		return client.Amount{}, fmt.Errorf("the amount %s is in cents, but %s", a.Number, placesOf(code, decimals))
	case a.Scale != Major && fraction != "":
		return client.Amount{}, fmt.Errorf("invalid amount %q: an amount in cents or minor units must be a whole number", a.Number)
	case a.Scale != Major:
		decimals = 0
	case len(fraction) > decimals:
		return client.Amount{}, fmt.Errorf("invalid amount %q: %s; round it in the file", a.Number, placesOf(code, decimals))
	}
	amount, err := client.ParseAmount(whole + fraction + strings.Repeat("0", decimals-len(fraction)))
	if err != nil {
		return amount, fmt.Errorf("invalid amount %s: it exceeds the maximum of 2^96-1 minor units", quote(a.Number))
	}
	return amount, nil
}

func currencyName(code client.Currency) string {
	return cmp.Or(string(code), "the bank's unnamed currency")
}

func placesOf(code client.Currency, decimals int) string {
	if decimals == 0 {
		return currencyName(code) + " has no decimal places"
	}
	return fmt.Sprintf("%s has %d decimal places", code, decimals)
}

// unit is what a header or a cell says about an amount apart from its number.
type unit struct {
	scale      Scale
	currencies string
}

func (u unit) and(other unit) unit {
	u.scale = cmp.Or(u.scale, other.scale)
	for mark := range strings.FieldsSeq(other.currencies) {
		if !slices.Contains(strings.Fields(u.currencies), mark) {
			u.currencies = strings.TrimSpace(u.currencies + " " + mark)
		}
	}
	return u
}

func (u unit) String() string {
	return strings.TrimSpace(u.currencies + [...]string{Major: "", Cents: " cents", Minor: " minor units"}[u.scale])
}

func (a Amount) with(u unit) Amount {
	u = unit{a.Scale, a.Currencies}.and(u)
	a.Scale, a.Currencies = u.scale, u.currencies
	return a
}

// symbols maps the signs and names of currencies to the codes that they can stand for.
var symbols = byWord(map[string]string{
	"EUR": "€ euro euros", "GBP EGP GIP FKP SHP": "£", "GBP": "pound pounds sterling", "JPY CNY": "¥", "JPY": "yen 円", "CNY": "元 yuan rmb",
	"USD CAD AUD NZD SGD HKD TWD MXN ARS CLP COP": "$ dollar dollars", "USD": "us$ $us", "CAD": "c$ ca$ can$", "AUD": "a$ au$", "NZD": "nz$",
	"HKD": "hk$", "SGD": "s$", "BRL": "r$", "MXN": "mx$", "CHF": "fr sfr franken francs", "SEK NOK DKK ISK": "kr", "PLN": "zł zl", "CZK": "kč kc",
	"HUF": "ft", "RON": "lei", "BGN": "лв", "RUB": "₽ руб", "UAH": "₴ грн", "TRY": "₺ tl", "INR": "₹", "KRW": "₩", "ILS": "₪", "BTC": "₿",
	"INR PKR LKR NPR MUR SCR": "rupee rupees",
})

// commonCodes are recognised in any letter case and in free text. Other codes, such as ALL and TOP,
// are also ordinary words.
var commonCodes = setOf("EUR USD GBP CHF JPY CNY CAD AUD NZD SEK NOK DKK ISK PLN CZK HUF BGN UAH INR BRL MXN ZAR SGD HKD KRW AED KWD BTC")

var scaleWords = map[string]unit{
	"minor": {Minor, ""}, "subunits": {Minor, ""}, "smallest": {Minor, ""}, "fils": {Minor, ""}, "satoshi": {Minor, "BTC"}, "sats": {Minor, "BTC"},
	"cent": {Cents, ""}, "cents": {Cents, ""}, "ct": {Cents, ""}, "cts": {Cents, ""}, "¢": {Cents, ""}, "centimes": {Cents, ""}, "centen": {Cents, ""},
	"centesimi": {Cents, ""}, "centimos": {Cents, ""}, "centavos": {Cents, ""}, "hundredths": {Cents, ""}, "pennies": {Cents, ""},
	"eurocent": {Cents, "EUR"}, "eurocents": {Cents, "EUR"}, "pence": {Cents, "GBP"}, "gbx": {Cents, "GBP"}, "rappen": {Cents, "CHF"}, "rp": {Cents, "CHF"},
	"ore": {Cents, "kr"}, "gr": {Cents, "PLN"}, "grosz": {Cents, "PLN"}, "halere": {Cents, "CZK"}, "haleru": {Cents, "CZK"},
	"kopecks": {Cents, ""}, "коп": {Cents, ""}, "bani": {Cents, "RON"}, "paise": {Cents, "INR"}, "grosze": {Cents, "PLN"}, "groszy": {Cents, "PLN"}, "groszach": {Cents, "PLN"},
}

// unitOf reads one word as a unit. sure says that the word is known to be a unit, so that any
// currency code counts, in any letter case.
func (o *Options) unitOf(word string, sure bool) (unit, bool) {
	if word == "" || len(word) > 12 {
		return unit{}, false
	}
	lower, upper := strings.TrimSuffix(strings.ToLower(word), "."), strings.ToUpper(word)
	if word == "GBp" { // the stock market's code for pence
		lower = "pence"
	}
	if u, ok := scaleWords[fold(lower)]; ok && (sure || len(lower) > 3 || lower == "¢") {
		return u, true
	}
	if commonCodes[upper] || sure && o.isCurrency(upper) {
		return unit{currencies: upper}, true
	}
	if symbols[lower] != "" && (sure || len(lower) > 3 || strings.ContainsFunc(lower, isCurrencySign)) {
		return unit{currencies: lower}, true
	}
	return unit{}, false
}

func isCurrencySign(r rune) bool { return unicode.Is(unicode.Sc, r) }

// unitsOf reads a text that consists of units alone, such as "EUR" or "in US cents".
func (o *Options) unitsOf(text string) (all unit, ok bool) {
	for _, word := range strings.FieldsFunc(text, func(r rune) bool { return unicode.IsSpace(r) || strings.ContainsRune("()[]_", r) }) {
		u, known := o.unitOf(word, true)
		switch lower := strings.ToLower(word); {
		case lower == "us":
			u = unit{currencies: "USD"}
		case lower == "in" || lower == "en" || lower == "units" || lower == "unit":
			continue
		case !known:
			return all, false
		}
		all, ok = all.and(u), true
	}
	return all, ok
}

var (
	errEmpty = errors.New("the amount is empty")
	// amountForm is a prefix, a number and a suffix.
	amountForm = regexp.MustCompile(`^([^\d]*?)([.,]?\d(?:[\d.,' ]*\d)?(?:[eE][-+]?\d{1,2})?)([.,]-{1,2})?([^\d]*)$`)
	// grouped matches thousands, also in the Indian way, once the separators are underscores.
	grouped    = regexp.MustCompile(`^[1-9]\d{0,2}(_\d{3})+$|^[1-9]\d?(_\d\d)+_\d{3}$`)
	typography = strings.NewReplacer("\u00a0", " ", "\u202f", " ", "\u2009", " ", "\u2007", " ", "’", "'", "ʼ", "'", "−", "-", "–", "-", "—", "-")
)

// parseAmount reads a number with its sign, separators and unit.
func (o *Options) parseAmount(text string) (a Amount, err error) {
	if whole, fraction, point := strings.Cut(text, "."); allDigits(whole) && (!point || len(fraction) == 2 && allDigits(fraction) && o.DecimalMark != ',') {
		return Amount{Number: trimZeros(text)}, nil
	}
	if text == "" {
		return a, errEmpty
	}
	if err := spreadsheetError(text); err != nil {
		return a, err
	}
	invalid := func(why string) error { return fmt.Errorf("invalid amount %s: %s", quote(text), why) }
	m := amountForm.FindStringSubmatch(typography.Replace(width.Fold.String(text)))
	if m == nil {
		return a, invalid("must be a number, such as 12.50")
	}
	if strings.HasPrefix(m[2], ".") && strings.ContainsFunc(m[1], unicode.IsLetter) && !strings.HasSuffix(m[1], " ") {
		m[2] = m[2][1:] // Fr.12 is twelve francs
		if lower := strings.ToLower(m[1]); !strings.HasSuffix(lower, "fr") && !strings.HasSuffix(lower, "kr") {
			return a, invalid("put a space after the currency")
		}
	}
	var signs string
	around := strings.Map(func(r rune) rune {
		if strings.ContainsRune("+-()", r) {
			signs += string(r)
			return ' '
		}
		return r
	}, m[1]+" "+m[4])
	if signs == "()" && !strings.Contains(m[1], "(") { // 12.50 (EUR)
		signs = ""
	}
	u, ok := o.unitsOf(around)
	if !ok && strings.TrimSpace(around) != "" || !slices.Contains([]string{"", "+", "-", "()"}, signs) {
		return a, invalid("must be a number with an optional currency, such as 12.50 or 12.50 EUR")
	}
	mark := o.DecimalMark
	if m[3] != "" { // 1.234,- has no cents
		m[2] += m[3][:1] + "00"
	}
	if a.Number, a.Unsure, err = parseNumber(m[2], mark); err != nil {
		return a, invalid(err.Error())
	}
	if (signs == "-" || signs == "()") && strings.Trim(a.Number, "0.") != "" {
		a.Number = "-" + a.Number
	}
	return a.with(u), nil
}

// parseNumber reads digits with separators and an exponent. mark is the decimal mark, or 0 if the
// number itself has to show it.
func parseNumber(s string, mark byte) (number string, unsure bool, err error) {
	s, exponent, scientific := strings.Cut(strings.ToLower(s), "e")
	if last := strings.LastIndexAny(s, ".,"); mark == 0 && last >= 0 {
		switch mark = s[last]; {
		case strings.Count(s, s[last:last+1]) > 1:
			mark = 0
		case !scientific && grouped.MatchString(s[:last]+"_"+s[last+1:]):
			unsure = true
			if mark == ',' {
				return "", false, fmt.Errorf("it can mean %s or %s; write it without a thousands separator, or pass --decimal-mark",
					s[:last]+s[last+1:], s[:last]+"."+s[last+1:])
			}
		}
	}
	whole, fraction, _ := strings.Cut(s, string(mark))
	if i := strings.IndexAny(whole, ".,' "); i >= 0 {
		if !grouped.MatchString(strings.ReplaceAll(whole, whole[i:i+1], "_")) {
			return "", false, errors.New("a thousands separator must be followed by three digits")
		}
		whole = strings.ReplaceAll(whole, whole[i:i+1], "")
	}
	if !allDigits(whole + fraction) {
		return "", false, errors.New("only digits may follow the decimal mark")
	}
	if scientific {
		shift, _ := strconv.Atoi(exponent)
		if shift > len(fraction) && fraction != "" { // a spreadsheet shows 1234567 as 1.23E+06
			return "", false, errors.New("scientific notation may have lost digits; format the column as a number and save it again")
		}
		digits := strings.Repeat("0", max(-shift, 0)) + whole + fraction + strings.Repeat("0", max(shift, 0))
		point := len(whole) + max(shift, 0)
		whole, fraction = digits[:point], strings.TrimRight(digits[point:], "0")
	}
	return strings.TrimSuffix(trimZeros("0"+whole+"."+fraction), "."), unsure, nil
}

// trimZeros removes the leading zeros of a number that begins with a digit.
func trimZeros(s string) string {
	for len(s) > 1 && s[0] == '0' && s[1] != '.' {
		s = s[1:]
	}
	return s
}

// amountOf reads a cell. In a sheet, the number format may add a currency, or show that the number is
// a date or a percentage.
func (o *Options) amountOf(c cell) (Amount, error) {
	stored, notStored := strconv.ParseFloat(c.text, 64)
	if c.shown == "" || notStored != nil {
		return o.parseAmount(c.text)
	}
	point := Options{DecimalMark: '.', IsCurrency: o.IsCurrency}
	if !c.number && o.DecimalMark != '.' { // text such as 1.500 may mean 1.5 or 1500
		point.DecimalMark = 0
	}
	a, err := point.parseAmount(c.text)
	if err != nil || c.shown == c.text || stored == 0 {
		return a, err
	}
	shown, err := point.parseAmount(c.shownNumber())
	value, _ := strconv.ParseFloat(shown.Number, 64)
	if err != nil || math.Abs(math.Abs(value)-math.Abs(stored)) >= 1 {
		return a, fmt.Errorf("the cell holds %s but shows %s: format it as a number, and check its value", a.Number, quote(c.shown))
	}
	// Subtraction leaves noise within the 15 digits of a spreadsheet: 1004.46-1000 is 4.46000000000004.
	if c.number && len(c.text) >= 14 && value != 0 && math.Abs(math.Abs(value)-math.Abs(stored)) < 1e-9 {
		a.Number = strconv.FormatFloat(math.Copysign(value, stored), 'f', -1, 64)
	}
	return a.with(unit{shown.Scale, shown.Currencies}), nil
}

// shownNumber returns what a cell shows, without the separators of a format such as #\ ##0.00, which
// need not stand between thousands.
func (c cell) shownNumber() string {
	if !c.number || isNumber(c.shown) {
		return c.shown
	}
	return strings.ReplaceAll(strings.ReplaceAll(typography.Replace(c.shown), " ", ""), "'", "")
}

// isNumber reports whether a text could be an amount, in any reading.
func isNumber(text string) bool {
	if !hasDigit(text) {
		return false
	}
	_, point := (&Options{DecimalMark: '.'}).parseAmount(text)
	if point == nil {
		return true
	}
	_, comma := (&Options{DecimalMark: ','}).parseAmount(text)
	return comma == nil
}

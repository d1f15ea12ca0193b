package payfile

// This file reads the settings of company accounts, in the columns that "raftbank books" writes.
// They are outside the vocabulary, in which "payout" is an amount.

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// settingRoles are the roles that only an exact header in a file of accounts assigns.
var settingRoles = []role{rolePayout, roleRefundable}

// falseValues are the opposites of yesValues. Unlike noValue, they lack the words for "not given".
var falseValues = setOf("no n false 0 nein falsch non faux nao falso nee onwaar nie falsz ne nej")

func isBoolean(c cell) bool { return yesValues[c.word()] || falseValues[c.word()] }

// assignSettings gives the columns of settings their roles, before the vocabulary can.
func (t *table) assignSettings(l *layout, sample [][]cell) {
	if t.kind != accountKind {
		return
	}
	for _, r := range settingRoles {
		found := l.where(func(c column) bool { return c.key() == roleKeys[r] })
		if len(found) != 1 {
			continue
		}
		i := found[0]
		words, digits, amounts := countValues(sample, i)
		switch {
		case amounts > 0:
		case words == 0 && digits > 0 && !slices.ContainsFunc(sample, namesCompany):
			l.columns[i].maybeSetting = true // customers have no settings, so this is money
		case words > 0 || digits > 0 || l.columns[i].first == "":
			l.assign(i, r)
			l.columns[i].chosen = true
		}
	}
}

// countValues counts the cells of column i that are words such as "true", the digits 0 and 1, and
// other numbers.
func countValues(sample [][]cell, i int) (words, digits, amounts int) {
	for _, cells := range sample {
		switch c := at(cells, i); {
		case isBoolean(c) && !isNumber(c.text):
			words++
		case isBoolean(c) && !showsMoney(c):
			digits++
		case isNumber(c.text):
			amounts++
		}
	}
	return words, digits, amounts
}

func namesCompany(cells []cell) bool {
	return slices.ContainsFunc(cells, func(c cell) bool { return strings.HasPrefix(c.text, "@") })
}

// readSettings fills in the settings of a company account. Those of a customer are ignored, as its
// type is. A number that can be a setting or money is an error.
func (t *table) readSettings(cells []cell, a *Account) (err error) {
	l := t.layout
	company := strings.HasPrefix(a.Name, "@")
	if i := l.index[roleBalance]; company && l.column(roleBalance).maybeSetting && at(cells, i).text == "1" {
		return l.blame(i, fmt.Errorf("1 can be a setting or money: write true and false for settings, or pass --columns balance=%s", columnLetter(i)))
	}
	if a.Payout, err = l.readSetting(cells, rolePayout, company); err != nil {
		return err
	}
	a.Refundable, err = l.readSetting(cells, roleRefundable, company)
	return err
}

// readSetting returns the value of one setting, or nil if the line has none.
func (l *layout) readSetting(cells []cell, r role, company bool) (*bool, error) {
	i := l.index[r]
	switch c := at(cells, i); {
	case c.value() == "":
	case company && isBoolean(c):
		return new(yesValues[c.word()]), nil
	case company:
		return nil, l.blame(i, fmt.Errorf("invalid setting %s: must be true or false", quote(c.text)))
	case isNumber(c.text) && c.text != "0":
		return nil, l.blame(i, fmt.Errorf("%s could be money, and only company accounts have this setting: empty the cell, or pass --columns balance=%s",
			quote(c.text), columnLetter(i)))
	}
	return nil, nil
}

// settingText is the form of a setting in the spool; parseSetting is its inverse.
func settingText(setting *bool) string {
	if setting == nil {
		return ""
	}
	return strconv.FormatBool(*setting)
}

func parseSetting(text string) *bool {
	if text == "" {
		return nil
	}
	return new(text == "true")
}

package payfile

// This file reads the settings of company accounts, in the columns that "raftbank books" writes.

import (
	"fmt"
	"strconv"
	"strings"
)

// settingRoles are the roles of a file of accounts that --columns cannot give.
var settingRoles = []role{rolePayout, roleRefundable}

// falseValues are the opposites of yesValues. Unlike noValue, they lack the words for "not given".
var falseValues = setOf("no n false 0 nein falsch non faux nao falso nee onwaar nie falsz ne nej")

func isBoolean(c cell) bool { return yesValues[c.word()] || falseValues[c.word()] }

// readSettings fills in the settings of a company account. Those of a customer are ignored, as its
// type is, unless they could be money.
func (t *table) readSettings(cells []cell, a *Account) (err error) {
	l := t.layout
	company := strings.HasPrefix(a.Name, "@")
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

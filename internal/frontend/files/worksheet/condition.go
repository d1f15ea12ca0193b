package worksheet

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/xuri/excelize/v2"
)

// maxConditions limits the ranges that are checked for every row.
const maxConditions = 10_000

// conditionalFormat is a set of rules for some ranges. Rules in a sheet's extension list have
// elements where the others have attributes, and carry their own font.
type conditionalFormat struct {
	Ranges         string `xml:"sqref,attr"`
	ExtendedRanges string `xml:"sqref"`
	Rules          []struct {
		Type            string    `xml:"type,attr"`
		Operator        string    `xml:"operator,attr"`
		Style           *int      `xml:"dxfId,attr"`
		Formula         string    `xml:"formula"`
		ExtendedFormula string    `xml:"f"`
		Strike          *property `xml:"dxf>font>strike"`
	} `xml:"cfRule"`
}

// condition is a rule that strikes cells through, for one range. Workbooks do not store whether a
// rule applies, so the usual ones, which compare a cell of the same row with a constant, are
// evaluated here.
type condition struct {
	formula                  string
	left, top, right, bottom int    // from 1
	column                   int    // that is compared: from 1, or an offset if relative
	relative                 bool   // to the cell that is formatted
	operator, constant       string // operator is "" if the formula cannot be evaluated
}

var (
	comparison = regexp.MustCompile(`^(\$?)([A-Z]+)(\d+) *(?:(=|<>|[<>]=?) *("[^"]*"|-?[\d.]+|TRUE|FALSE)(?:\(\))?)?$`)
	search     = regexp.MustCompile(`^(?:NOT\(ISERROR|\(?ISNUMBER)\(SEARCH\(("[^"*?~]*"), *(\$?)([A-Z]+)(\d+)\)\)\)?$`)
	cellTest   = regexp.MustCompile(`^((?:[A-Z]+\()+)(\$?)([A-Z]+)(\d+)(\)+(?:[>=]0)?)$`)
	operators  = map[string]string{"equal": "=", "notEqual": "<>", "lessThan": "<", "lessThanOrEqual": "<=", "greaterThan": ">", "greaterThanOrEqual": ">="}
)

// cellTests are the usual ways to ask whether a cell is filled in, with the reference left out.
var cellTests = map[string]func(Cell) bool{
	"ISBLANK()":      func(c Cell) bool { return c.Stored == "" && !c.emptyText },
	"NOT(ISBLANK())": func(c Cell) bool { return c.Stored != "" || c.emptyText },
	"ISNUMBER()":     func(c Cell) bool { return c.Number && c.Stored != "" },
	"LEN()=0":        func(c Cell) bool { return c.Stored == "" },
	"LEN()>0":        func(c Cell) bool { return c.Stored != "" },
	"LEN(TRIM())=0":  func(c Cell) bool { return strings.Trim(c.Stored, " ") == "" },
	"LEN(TRIM())>0":  func(c Cell) bool { return strings.Trim(c.Stored, " ") != "" },
}

func (b *Book) strikingConditions(format conditionalFormat) (all []condition) {
	var ranges []condition
	for text := range strings.FieldsSeq(format.Ranges + " " + format.ExtendedRanges) {
		var c condition
		first, last, _ := strings.Cut(text, ":")
		c.left, c.top = corner(first, 1, 1)
		c.right, c.bottom = corner(cmp.Or(last, first), excelize.MaxColumns, excelize.TotalRows)
		ranges = append(ranges, c)
	}
	for _, rule := range format.Rules {
		strikes := rule.Strike.on()
		if rule.Style != nil {
			style, err := b.file.GetConditionalStyle(*rule.Style)
			strikes = err == nil && style.Font != nil && style.Font.Strike
		}
		for i := 0; strikes && i < len(ranges) && len(all) <= maxConditions; i++ {
			c, origin := ranges[i], ranges[0] // a formula is written for the first cell of the first range
			c.formula = strings.TrimPrefix(cmp.Or(rule.Formula, rule.ExtendedFormula, rule.Type), "=")
			if rule.Type == "cellIs" {
				name, _ := excelize.CoordinatesToCellName(origin.left, origin.top)
				c.formula = name + cmp.Or(operators[rule.Operator], " "+rule.Operator+" ") + c.formula
			}
			c.parse(origin.left, origin.top)
			all = append(all, c)
		}
	}
	return all
}

// corner reads B7, or B or 7 with a default for the missing half.
func corner(name string, column, line int) (int, int) {
	name = strings.ReplaceAll(name, "$", "")
	letters := strings.TrimRight(name, "0123456789")
	if n, err := excelize.ColumnNameToNumber(letters); err == nil {
		column = n
	}
	if n, err := strconv.Atoi(name[len(letters):]); err == nil {
		line = n
	}
	return column, line
}

// parse reads the formula, which is written for the cell in a column and line.
func (c *condition) parse(column, line int) {
	m := comparison.FindStringSubmatch(c.formula)
	if s := search.FindStringSubmatch(c.formula); s != nil {
		m = []string{"", s[2], s[3], s[4], "contains", s[1]}
	}
	if s := cellTest.FindStringSubmatch(c.formula); s != nil && cellTests[s[1]+s[5]] != nil {
		m = []string{"", s[2], s[3], s[4], s[1] + s[5], ""}
	}
	if m == nil || m[3] != strconv.Itoa(line) {
		return
	}
	c.column, _ = corner(m[2], 0, 0)
	if c.relative = m[1] == ""; c.relative {
		c.column -= column
	}
	c.operator, c.constant = cmp.Or(m[4], "is true"), m[5]
}

// apply records in a row whether the condition strikes one of its values through.
func (c *condition) apply(row *Row) {
	if row.Line < c.top || row.Line > c.bottom {
		return
	}
	for column := max(c.left, 1); column <= min(c.right, len(row.Cells)); column++ {
		var tested Cell
		i := c.column
		if c.relative {
			i += column
		}
		if i >= 1 && i <= len(row.Cells) {
			tested = row.Cells[i-1]
		}
		switch {
		case row.Cells[column-1].Stored == "":
		case c.operator == "" || tested.Uncalculated:
			row.Condition = c.formula
		case c.holds(tested):
			row.Struck = true
		}
	}
}

// holds compares as spreadsheets do: case is ignored, an empty cell equals "", 0 and FALSE, and
// numbers sort before texts, and those before truth values.
func (c *condition) holds(cell Cell) bool {
	if test := cellTests[c.operator]; test != nil {
		return test(cell)
	}
	text, constant := strings.ToLower(cell.Stored), strings.ToLower(strings.Trim(c.constant, `"`))
	value, _ := strconv.ParseFloat(cell.Stored, 64)
	isText, isBoolean := strings.HasPrefix(c.constant, `"`), c.constant == "TRUE" || c.constant == "FALSE"
	limit, _ := strconv.ParseFloat(strings.Replace(c.constant, "TRUE", "1", 1), 64)
	order := cmp.Compare(value, limit)
	if isText {
		order = strings.Compare(text, constant)
	}
	if text != "" {
		order = cmp.Or(typeRank(!cell.Number, cell.Boolean)-typeRank(isText, isBoolean), order)
	}
	switch c.operator {
	case "contains":
		return strings.Contains(text, constant)
	case "is true":
		return value != 0 || text == "true"
	}
	return order < 0 && c.operator[0] == '<' || order > 0 && strings.Contains(c.operator, ">") || order == 0 && strings.Contains(c.operator, "=")
}

func typeRank(isText, isBoolean bool) int {
	switch {
	case isBoolean:
		return 2
	case isText:
		return 1
	}
	return 0
}

package fields

import (
	"bytes"
	"encoding/csv"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/xuri/excelize/v2"

	"raftbank/client"
)

type object = map[string]any

// record is what an output says about one operation, whatever its format.
type record []fact

// fact is a value with its name, which is in lower case and has no underscores.
type fact struct{ name, value string }

// synonyms are the other names that outputs have for a field.
var synonyms = map[string][]string{
	"id":      {"key", "sentid", "refund"},
	"from":    {"account", "counterparty"},
	"to":      {"account", "counterparty"},
	"amount":  {"amounts", "pending"},
	"amounts": {"amount"},
	"total":   {"amount", "amounts", "pending"},
	"date":    {"valuedate"},
	"end":     {"expiresat"},
	"force":   {"forced"},
	"payment": {"refundof"},
}

// contains reports whether r has all facts of want. numbers has the accounts' numbers by name.
func (r record) contains(want record, numbers map[string]string) bool {
	for _, w := range want {
		if !slices.ContainsFunc(r, func(f fact) bool {
			named := f.name == w.name || slices.Contains(synonyms[w.name], f.name)
			return named && (f.value == w.value || numbers[f.value] == w.value)
		}) {
			return false
		}
	}
	return true
}

// recordsOf returns a record for each object within v that has an operation's key.
func recordsOf(key client.ID, v any) (records []record) {
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			records = append(records, recordsOf(key, item)...)
		}
	case object:
		if slices.Contains([]any{v["key"], v["Key"], v["id"], v["ID"]}, any(key.String())) {
			return []record{flatten("", v)}
		}
		for name, child := range v {
			if !slices.Contains([]string{"steps", "shards", "servers"}, name) { // rows of the logs
				records = append(records, recordsOf(key, child)...)
			}
		}
	}
	return records
}

// flatten returns the facts in a value. It leaves out other operations and the rows of the logs,
// which would hide that the record itself lacks a field.
func flatten(name string, v any) (r record) {
	name = strings.ToLower(strings.ReplaceAll(name, "_", ""))
	if slices.Contains([]string{"refunds", "captures", "refundlimit", "steps", "servers", "events"}, name) {
		return nil
	}
	switch v := v.(type) {
	case []any:
		for _, item := range v {
			r = append(r, flatten(name, item)...)
		}
	case object:
		for key, child := range v {
			if name != "total" && (name != "shards" || key == "user_data" || key == "code") {
				r = append(r, flatten(key, child)...)
			}
		}
	default:
		text := fmt.Sprint(v)
		if strings.HasPrefix(text, "{") { // a stored note, or a cell with metadata
			return flatten(name, parse([]byte(text), "json"))
		}
		if name == "parts" { // a cell with all parts
			return flatten("", submatches(`(?P<from>\S+) -> (?P<to>\S+) (?P<amount>\d+) (?P<currency>\w+)`, text))
		}
		for _, layout := range []string{time.RFC3339, time.DateTime} {
			if t, err := time.Parse(layout, text); err == nil {
				text = fmt.Sprint(t.Unix())
			}
		}
		return record{{name, strings.TrimPrefix(text, "-")}}
	}
	return r
}

// generic converts a Go value to objects, lists and scalars.
func generic(v any) any { return parse(must(json.Marshal(v)), "json") }

func parse(data []byte, format string) (v any) {
	switch format {
	case "csv":
		return parseTable(must(csv.NewReader(bytes.NewReader(bytes.TrimPrefix(data, []byte("\ufeff")))).ReadAll()))
	case "xlsx":
		book := must(excelize.OpenReader(bytes.NewReader(data)))
		defer book.Close()
		return parseTable(must(book.GetRows(book.GetSheetName(0))))
	case "hledger":
		return parseHledger(string(data))
	}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.UseNumber()
	check(decoder.Decode(&v))
	return v
}

// parseTable returns an object for each row. The rows of a payment's further parts or postings go
// into its first one, but each line of a statement stands alone.
func parseTable(rows [][]string) (objects []any) {
	var first object
	for i, cells := range rows[1:] {
		row := object{}
		for column, cell := range cells {
			row[rows[0][column]] = cell
		}
		if first != nil && row["key"] == first["key"] && row["result"] == first["result"] {
			first[fmt.Sprint(i)] = row
			continue
		}
		first = row
		objects = append(objects, row)
	}
	return objects
}

func parseHledger(journal string) (objects []any) {
	for text := range strings.SplitSeq(journal, "\n\n") {
		payment := object{
			"head":     submatches(`^(?P<effective_date>\S+) \* \(\w+\) (?P<reference>.*)`, text),
			"postings": submatches(`(?m)^ +\w+:(?:customers:)?(?P<account>\S+) +(?P<amount>\S+) (?P<currency>\w+)$`, text),
		}
		for _, tag := range regexp.MustCompile(`; (?:metadata: )?(\w+)(?:: |=)(.*)`).FindAllStringSubmatch(text, -1) {
			payment[tag[1]] = tag[2]
		}
		objects = append(objects, payment)
	}
	return objects
}

// submatches returns an object with the named groups of each match.
func submatches(pattern, text string) (objects []any) {
	re := regexp.MustCompile(pattern)
	for _, match := range re.FindAllStringSubmatch(text, -1) {
		groups := object{}
		for i := 1; i < len(match); i++ {
			groups[re.SubexpNames()[i]] = match[i]
		}
		objects = append(objects, groups)
	}
	return objects
}

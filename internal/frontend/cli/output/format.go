package output

import (
	"encoding/json"
	"io"
	"reflect"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/safetext"
)

// Format is a value of the flag -o.
type Format string

// The output formats.
const (
	Table Format = "table" // for people; the default on a terminal
	Plain Format = "plain" // for awk: a header line, then fields separated by tabs
	JSON  Format = "json"  // one value
	JSONL Format = "jsonl" // one value per line
	CSV   Format = "csv"   // for scripts, and safe to open in a spreadsheet
	XLSX  Format = "xlsx"  // a workbook for people
	// Hledger is a journal for the accounting program of that name. Only books journal writes it.
	Hledger Format = "hledger"
)

// ParseFormat parses the value of -o. Its error is a usage error.
func ParseFormat(s string) (Format, error) {
	switch f := Format(s); f {
	case Table, Plain, JSON, JSONL, CSV, XLSX, Hledger:
		return f, nil
	}
	return "", exit.Usagef("invalid output format %q: must be table, plain, csv, xlsx, json or jsonl", s)
}

// IsJSON reports whether the format is JSON or JSONL.
func (f Format) IsJSON() bool { return f == JSON || f == JSONL }

// IsExport reports whether the format is a table for a file or a program. Such a table has no place
// for the cursor of a next page.
func (f Format) IsExport() bool { return f == Plain || f == CSV || f == XLSX || f == Hledger }

// IsSpreadsheet reports whether the format is CSV or XLSX.
func (f Format) IsSpreadsheet() bool { return f == CSV || f == XLSX }

// WriteJSON writes v and a newline. Lists are never null, and control characters are escaped.
func WriteJSON(w io.Writer, v any) error {
	fillLists(reflect.ValueOf(v))
	enc := json.NewEncoder(safetext.JSONWriter{To: w})
	enc.SetEscapeHTML(false) // people read it too
	return enc.Encode(v)
}

// fillLists replaces nil slices and maps with empty ones. It can set only those that are reached
// through a pointer.
func fillLists(v reflect.Value) {
	switch v.Kind() {
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			fillLists(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			fillLists(v.Field(i))
		}
	case reflect.Slice:
		if v.IsNil() && v.CanSet() {
			v.Set(reflect.MakeSlice(v.Type(), 0, 0))
		}
		for i := range v.Len() {
			fillLists(v.Index(i))
		}
	case reflect.Map:
		if v.IsNil() && v.CanSet() {
			v.Set(reflect.MakeMap(v.Type()))
		}
	}
}

package workbook

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"testing"

	"github.com/xuri/excelize/v2"
)

func reopen(t *testing.T, w *Writer, out *bytes.Buffer) *excelize.File {
	t.Helper()
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	f, err := excelize.OpenReader(out)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = f.Close() })
	return f
}

func TestCells(t *testing.T) {
	for _, c := range []struct {
		kind        Kind
		text, shown string
		isText      bool
	}{
		{Text, "=1+1", "=1+1", true},
		{Text, "0042", "0042", true},
		{Text, "1991000000000001", "1991000000000001", true},
		{Text, " Café <&> 👩\u200d💻 _x0041_", " Café <&> 👩\u200d💻 _x0041_", true},
		{Number, "-1234.50", "-1,234.50", false},
		{Number, "9999999999999.99", "9,999,999,999,999.99", false},
		{Number, "99999999999999.99", "99999999999999.99", true},
		{Number, "0.00000001", "0.00000001", false},
		{Number, "1e5", "1e5", true},
		{Time, "2026-12-31T23:59:58.100000+01:00", "2026-12-31 23:59:58", false},
		{Time, "2026-02-28", "2026-02-28", false},
		{Time, "0001-01-01", "0001-01-01", true},
	} {
		var out bytes.Buffer
		w := NewWriter(&out, "s")
		w.Table([]Column{{"c", c.kind}})
		_ = w.Row([]string{c.text})
		f := reopen(t, w, &out)
		shown, _ := f.GetCellValue("s", "A2")
		kind, _ := f.GetCellType("s", "A2")
		if shown != c.shown || (kind == excelize.CellTypeInlineString) != c.isText {
			t.Errorf("%q is shown as %q, with type %d", c.text, shown, kind)
		}
	}
}

func TestLongTableContinuesOnNextSheet(t *testing.T) {
	var out bytes.Buffer
	w := NewWriter(&out, "rows")
	w.sheetRows = sampleRows + 11
	w.Table([]Column{{"n", Text}})
	var want, got []string
	for i := range 2*(w.sheetRows-1) + 1 {
		want = append(want, fmt.Sprint(i))
		_ = w.Row(want[i:])
	}
	f := reopen(t, w, &out)
	for _, sheet := range f.GetSheetList() {
		columns, err := f.GetCols(sheet)
		if err != nil || columns[0][0] != "n" || len(columns[0]) > w.sheetRows {
			t.Fatalf("%s: %v, %v", sheet, columns, err)
		}
		got = append(got, columns[0][1:]...)
	}
	if !slices.Equal(f.GetSheetList(), []string{"rows", "rows 2", "rows 3"}) || !slices.Equal(got, want) {
		t.Errorf("sheets %q have %d rows, want %d", f.GetSheetList(), len(got), len(want))
	}
}

func TestWriteErrorIsReturned(t *testing.T) {
	r, out := io.Pipe()
	_ = r.Close()
	if err := NewWriter(out, "s").Close(); !errors.Is(err, io.ErrClosedPipe) {
		t.Errorf("got %v, want ErrClosedPipe", err)
	}
}

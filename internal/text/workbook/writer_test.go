package workbook

import (
	"bytes"
	"fmt"
	"io"
	"testing"

	"github.com/stretchr/testify/require"
	"github.com/xuri/excelize/v2"
)

func reopen(t *testing.T, w *Writer, out *bytes.Buffer) *excelize.File {
	t.Helper()
	require.NoError(t, w.Close())
	f, err := excelize.OpenReader(out)
	require.NoError(t, err)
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
		require.Equal(t, c.shown, shown, "%q", c.text)
		require.Equal(t, c.isText, kind == excelize.CellTypeInlineString, "%q", c.text)
	}
}

func TestLongTableContinuesOnNextSheet(t *testing.T) {
	var out bytes.Buffer
	w := NewWriter(&out, "rows")
	w.sheetRows = sampleRows + 11
	w.Table([]Column{{"n", Text}})

	// Write one row more than two sheets can take.
	var want, got []string
	for i := range 2*(w.sheetRows-1) + 1 {
		want = append(want, fmt.Sprint(i))
		_ = w.Row(want[i:])
	}

	// Each sheet repeats the header, and together they have all rows.
	f := reopen(t, w, &out)
	for _, sheet := range f.GetSheetList() {
		columns, err := f.GetCols(sheet)
		require.NoError(t, err, sheet)
		require.Equal(t, "n", columns[0][0], sheet)
		require.LessOrEqual(t, len(columns[0]), w.sheetRows, sheet)
		got = append(got, columns[0][1:]...)
	}
	require.Equal(t, []string{"rows", "rows 2", "rows 3"}, f.GetSheetList())
	require.Equal(t, want, got)
}

func TestWriteErrorIsReturned(t *testing.T) {
	r, out := io.Pipe()
	_ = r.Close()
	require.ErrorIs(t, NewWriter(out, "s").Close(), io.ErrClosedPipe)
}

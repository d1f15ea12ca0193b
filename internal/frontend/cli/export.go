package cli

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"io"
	"math"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
)

// exportKnownAccounts bounds the account names that the client of an export remembers.
const exportKnownAccounts = 1 << 16

// export prints a result page by page, in memory that does not grow with the result. In JSON it
// prints the same value that answer would, with its lists written item by item.
type export struct {
	app     *App
	out     *bufio.Writer
	waited  func()       // ends the notes about what the command waits for
	begun   bool         // the first page has arrived
	rows    *output.Rows // the open table, in formats other than JSON
	lists   []string     // keys of the open JSON lists, the outermost first
	follows bool         // the innermost list has an item
	err     error        // the first failure to write
	// alignWith gives several tables one layout; see output.Style.AlignWith.
	alignWith [][]string
}

// export runs a command that prints through an export, and returns how the command ends. v points
// to the result without its list, and field to its error. After a failure past the first page, JSON
// is still a complete value, and other formats are marked as incomplete.
func (a *App) export(ctx context.Context, v any, field **client.Error, run func(backend, *export) error) error {
	c, done, err := a.open(clienthook.Hook{KnownAccounts: exportKnownAccounts})
	if err != nil {
		return a.answer(v, field, err, nil)
	}
	defer done()
	e := &export{app: a, out: bufio.NewWriterSize(a.Out, 64<<10), waited: a.tellWaiting(ctx, c)}
	err = run(c, e)
	e.waited()
	if !e.begun {
		return a.answer(v, field, err, nil)
	}
	end := a.ending(field, err)
	if len(e.lists) > 0 {
		e.endResult(v)
	}
	e.endTable()
	if end != nil || e.err != nil {
		a.markIncomplete()
	}
	switch {
	case e.err != nil:
		return errOutput(e.err)
	case end != nil:
		end.Printed = a.Format.IsJSON()
		return end
	}
	return nil
}

// incompleteLine ends CSV or plain output that lacks rows. It is not a comment, which a reader would skip.
const incompleteLine = "INCOMPLETE: the export failed and rows are missing\n"

// markIncomplete keeps the list of a command that fails from looking whole: text gets a last line
// that says so, and a workbook is not written.
func (a *App) markIncomplete() {
	if out, ok := a.Out.(*workbookOutput); ok {
		out.incomplete = true
	} else if a.Format.IsExport() {
		_, _ = io.WriteString(a.Out, incompleteLine) // the command fails anyway
	}
}

// answerList is answer for a list, which lacks rows if the command fails.
func (a *App) answerList(v any, field **client.Error, err error, text func(w io.Writer)) error {
	if err = a.answer(v, field, err, text); err != nil {
		a.markIncomplete()
	}
	return err
}

// allRows is the limit of a list that is to be complete.
const allRows = math.MaxInt

// exportsAll reports whether a list is to be complete, whatever the default of its flag --limit.
func (a *App) exportsAll(cmd *cobra.Command) bool {
	return a.Format.IsExport() && !cmd.Flags().Changed("limit")
}

// listFormat returns how the items of lists become rows.
func (a *App) listFormat() lists.Format {
	return lists.Format{Caller: operator, Zone: time.Local, Places: a.digits}
}

// begin must be called once the first page has arrived, before anything is printed.
func (e *export) begin() {
	e.waited()
	e.begun = true
}

// beginWith begins a result that is one list: in JSON the list of v called key, otherwise a table.
func (e *export) beginWith(v any, key, names, spare string) {
	e.begin()
	if e.app.Format.IsJSON() {
		e.beginList(v, key)
	} else {
		e.table(names, spare)
	}
}

// table ends the open table, if any, and begins one; see output.Style.NewRows.
func (e *export) table(names, spare string) {
	e.endTable()
	style := e.app.style()
	style.AlignWith = e.alignWith
	rows := style.NewRows(e.out, names, spare)
	e.rows = &rows
}

func (e *export) row(cells []string) { e.err = cmp.Or(e.err, e.rows.Write(cells)) }

// timedRow prints a row of a list, in the table format with its time in the short form.
func (e *export) timedRow(columns lists.Columns, row lists.Row, at time.Time) {
	if e.app.Format == output.Table {
		row["time"] = e.app.timeText(at.Local())
	}
	e.row(columns.Cells(row))
}

// endTable prints everything that is buffered, so that a note can follow it.
func (e *export) endTable() {
	if e.rows != nil {
		e.err = cmp.Or(e.err, e.rows.Close())
	}
	e.rows, e.err = nil, cmp.Or(e.err, e.out.Flush())
}

// beginList prints the JSON of v up to the start of its empty list called key. Inside another list,
// v is the next item.
func (e *export) beginList(v any, key string) {
	head, _ := e.split(v, key)
	e.separate()
	e.write(head)
	e.lists, e.follows = append(e.lists, key), false
}

// item prints the next item of the innermost list.
func (e *export) item(v any) {
	e.separate()
	e.write(e.encode(v))
}

// endList prints the JSON of v from the end of the innermost list, which must be empty in v.
func (e *export) endList(v any) {
	last := len(e.lists) - 1
	_, tail := e.split(v, e.lists[last])
	e.write(tail)
	e.lists, e.follows = e.lists[:last], true
}

// endResult is endList for the outermost list, whose end is followed by that of the result.
func (e *export) endResult(v any) {
	_, tail := e.split(v, e.lists[len(e.lists)-1])
	e.write(e.app.withMissingNames(append(tail, '\n')))
	e.lists = nil
}

// split cuts the JSON of v between the brackets of an empty list. The pattern cannot occur inside
// a string, where quotes are escaped.
func (e *export) split(v any, key string) (head, tail []byte) {
	text, list := e.encode(v), `"`+key+`":[]`
	at := bytes.Index(text, []byte(list))
	if at < 0 {
		panic("unreachable: the result has no empty list " + key)
	}
	return text[:at+len(list)-1], text[at+len(list)-1:]
}

func (e *export) encode(v any) []byte {
	var text bytes.Buffer
	e.err = cmp.Or(e.err, output.WriteJSON(&text, v))
	return bytes.TrimSuffix(text.Bytes(), []byte("\n"))
}

func (e *export) separate() {
	if e.follows {
		e.write([]byte(","))
	}
	e.follows = true
}

func (e *export) write(text []byte) {
	_, err := e.out.Write(text)
	e.err = cmp.Or(e.err, err)
}

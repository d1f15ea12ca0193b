package app

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
)

// ExportKnownAccounts bounds the account names that the client of an export remembers.
const ExportKnownAccounts = 1 << 16

// Export prints a result page by page, in memory that does not grow with the result. In JSON it
// prints the same value that Answer would, with its lists written item by item.
type Export struct {
	App     *App
	Out     *bufio.Writer
	waited  func()       // ends the notes about what the command waits for
	Begun   bool         // the first page has arrived
	rows    *output.Rows // the open table, in formats other than JSON
	lists   []string     // keys of the open JSON lists, the outermost first
	follows bool         // the innermost list has an item
	Err     error        // the first failure to write
	// AlignWith gives several tables one layout; see output.Style.AlignWith.
	AlignWith [][]string
}

// Export runs a command that prints through an export, and returns how the command ends. v points
// to the result without its list, and field to its error. After a failure past the first page, JSON
// is still a complete value, and other formats are marked as incomplete.
func (a *App) Export(ctx context.Context, v any, field **client.Error, run func(Backend, *Export) error) error {
	c, done, err := a.Open(clienthook.Hook{KnownAccounts: ExportKnownAccounts})
	if err != nil {
		return a.Answer(v, field, err, nil)
	}
	defer done()
	e := &Export{App: a, Out: bufio.NewWriterSize(a.Out, 64<<10), waited: a.TellWaiting(ctx, c)}
	err = run(c, e)
	e.waited()
	if !e.Begun {
		return a.Answer(v, field, err, nil)
	}
	end := a.ending(field, err)
	if len(e.lists) > 0 {
		e.endResult(v)
	}
	e.EndTable()
	if end != nil || e.Err != nil {
		a.markIncomplete()
	}
	switch {
	case e.Err != nil:
		return errOutput(e.Err)
	case end != nil:
		end.Printed = a.Format.IsJSON()
		return end
	}
	return nil
}

// IncompleteLine ends CSV or plain output that lacks rows. It is not a comment, which a reader would skip.
const IncompleteLine = "INCOMPLETE: the export failed and rows are missing\n"

// markIncomplete keeps the list of a command that fails from looking whole: text gets a last line
// that says so, and a workbook is not written.
func (a *App) markIncomplete() {
	if out, ok := a.Out.(*workbookOutput); ok {
		out.incomplete = true
	} else if a.Format.IsExport() {
		_, _ = io.WriteString(a.Out, IncompleteLine) // the command fails anyway
	}
}

// AnswerList is Answer for a list, which lacks rows if the command fails.
func (a *App) AnswerList(v any, field **client.Error, err error, text func(w io.Writer)) error {
	if err = a.Answer(v, field, err, text); err != nil {
		a.markIncomplete()
	}
	return err
}

// ExportsAll reports whether a list is to be complete, whatever the default of its flag --limit.
func (a *App) ExportsAll(cmd *cobra.Command) bool {
	return a.Format.IsExport() && !cmd.Flags().Changed("limit")
}

// ListFormat returns how the items of lists become rows.
func (a *App) ListFormat() lists.Format {
	return lists.Format{Caller: Operator, Zone: time.Local, Places: a.digits}
}

// Begin must be called once the first page has arrived, before anything is printed.
func (e *Export) Begin() {
	e.waited()
	e.Begun = true
}

// BeginWith begins a result that is one list: in JSON the list of v called key, otherwise a table.
func (e *Export) BeginWith(v any, key, names, spare string) {
	e.Begin()
	if e.App.Format.IsJSON() {
		e.BeginList(v, key)
	} else {
		e.Table(names, spare)
	}
}

// Table ends the open table, if any, and begins one; see output.Style.NewRows.
func (e *Export) Table(names, spare string) {
	e.EndTable()
	style := e.App.Style()
	style.AlignWith = e.AlignWith
	rows := style.NewRows(e.Out, names, spare)
	e.rows = &rows
}

// Row adds a row to the current table. A failure is kept in Err.
func (e *Export) Row(cells []string) { e.Err = cmp.Or(e.Err, e.rows.Write(cells)) }

// TimedRow prints a row of a list, in the table format with its time in the short form.
func (e *Export) TimedRow(columns lists.Columns, row lists.Row, at time.Time) {
	if e.App.Format == output.Table {
		row["time"] = e.App.TimeText(at.Local())
	}
	e.Row(columns.Cells(row))
}

// EndTable prints everything that is buffered, so that a note can follow it.
func (e *Export) EndTable() {
	if e.rows != nil {
		e.Err = cmp.Or(e.Err, e.rows.Close())
	}
	e.rows, e.Err = nil, cmp.Or(e.Err, e.Out.Flush())
}

// BeginList prints the JSON of v up to the start of its empty list called key. Inside another list,
// v is the next item.
func (e *Export) BeginList(v any, key string) {
	head, _ := e.split(v, key)
	e.separate()
	e.Write(head)
	e.lists, e.follows = append(e.lists, key), false
}

// Item prints the next item of the innermost list.
func (e *Export) Item(v any) {
	e.separate()
	e.Write(e.encode(v))
}

// EndList prints the JSON of v from the end of the innermost list, which must be empty in v.
func (e *Export) EndList(v any) {
	last := len(e.lists) - 1
	_, tail := e.split(v, e.lists[last])
	e.Write(tail)
	e.lists, e.follows = e.lists[:last], true
}

// endResult is EndList for the outermost list, whose end is followed by that of the result.
func (e *Export) endResult(v any) {
	_, tail := e.split(v, e.lists[len(e.lists)-1])
	e.Write(e.App.withMissingNames(append(tail, '\n')))
	e.lists = nil
}

// split cuts the JSON of v between the brackets of an empty list. The pattern cannot occur inside
// a string, where quotes are escaped.
func (e *Export) split(v any, key string) (head, tail []byte) {
	text, list := e.encode(v), `"`+key+`":[]`
	at := bytes.Index(text, []byte(list))
	if at < 0 {
		panic("unreachable: the result has no empty list " + key)
	}
	return text[:at+len(list)-1], text[at+len(list)-1:]
}

func (e *Export) encode(v any) []byte {
	var text bytes.Buffer
	e.Err = cmp.Or(e.Err, output.WriteJSON(&text, v))
	return bytes.TrimSuffix(text.Bytes(), []byte("\n"))
}

func (e *Export) separate() {
	if e.follows {
		e.Write([]byte(","))
	}
	e.follows = true
}

// Write prints text as it is. A failure is kept in Err.
func (e *Export) Write(text []byte) {
	_, err := e.Out.Write(text)
	e.Err = cmp.Or(e.Err, err)
}

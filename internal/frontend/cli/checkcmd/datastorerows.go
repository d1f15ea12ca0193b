package checkcmd

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// rowsNote says which of a server's rows are shown, and how to see the rest; "" if all are.
func rowsNote(s *opsapi.ServerDatastore, shown int) string {
	switch {
	case !s.Up && shown == 0:
		return "down"
	case !s.Up:
		return fmt.Sprintf("stopped answering: the newest %d of %s (%s)", shown, human.Plural(int(s.Total), "row"), s.Note)
	case s.Truncated > 0:
		return fmt.Sprintf("the newest %d of %s (--all shows the rest)", shown, human.Plural(int(s.Total), "row"))
	case s.Next > 0:
		return fmt.Sprintf("the newest %d (--all also searches older rows)", shown)
	}
	return ""
}

const datastoreColumns = "#index >position #term kind id >from >to #amount outcome reason"

// exportServerRows prints one server's rows, oldest first. s is the newest page. It is for
// all formats but the table.
func exportServerRows(ctx context.Context, e *app.Export, c app.Backend, s opsapi.ServerDatastore, q opsapi.DatastoreQuery) error {
	a := e.App
	older, shown, err := planPages(ctx, c, &s, q)
	newest := s.Entries
	s.Entries = nil
	switch note := rowsNote(&s, shown); {
	case a.Format.IsJSON():
		e.BeginList(&s, "entries")
		defer e.EndList(&s)
	case note != "":
		a.Notef("server %d of %s: %s", s.Server, s.Cluster, note)
	}
	var held []api.Entry // the last operation of a page, whose text may continue on the next
	for next := uint64(0); len(older) > 0 && err == nil && e.Err == nil; older = older[1:] {
		var page opsapi.ServerDatastore
		if page, err = readPage(ctx, c, s.Server, older[0]); err != nil {
			break
		}
		if len(page.Entries) != older[0].Limit || page.Entries[0].Row < next {
			err = errors.New("its history has become shorter, as after a restart or a replacement")
			break
		}
		next = page.Entries[len(page.Entries)-1].Row + 1
		rows := append(held, page.Entries...)
		last := len(rows) - 1
		for last > 0 && rows[last].Later {
			last--
		}
		exportEntries(ctx, e, c, &s, rows[:last])
		held = rows[last:]
	}
	if err != nil {
		exportEntries(ctx, e, c, &s, held)
		return incompleteRows(s, err)
	}
	exportEntries(ctx, e, c, &s, append(held, newest...))
	return nil
}

func incompleteRows(s opsapi.ServerDatastore, err error) error {
	end := exit.Errorf(client.CodeUnavailable, "the rows of server %d of %s are incomplete: %v", s.Server, s.Cluster, err)
	end.Err.Shard, end.Err.Phase, end.Err.Retryable = s.Shard, "read", true
	return end.Hint("run the command again")
}

// exportEntries prints one page of a server's rows.
func exportEntries(ctx context.Context, e *app.Export, c app.Backend, s *opsapi.ServerDatastore, entries []api.Entry) {
	if e.App.Format.IsJSON() {
		for i := range entries {
			e.Item(&entries[i])
		}
		return
	}
	for _, row := range entryCells(ctx, e, c, s, entries) {
		e.Row(row)
	}
}

// entryCells returns the cells of some of a server's rows.
func entryCells(ctx context.Context, e *app.Export, c app.Backend, s *opsapi.ServerDatastore, entries []api.Entry) (rows [][]string) {
	a := e.App
	names := accountNames(ctx, c, entries)
	for i := range entries {
		x := &entries[i]
		if isText(*x) {
			continue
		}
		text := rowText(entries[i:])
		written := ""
		if x.TimeNs != 0 {
			written = time.Unix(0, x.TimeNs).Format(lists.TimeLayout)
		}
		row := []string{strconv.Itoa(s.Server), s.Cluster, fmt.Sprint(x.Index), fmt.Sprint(x.Position), fmt.Sprint(x.Term), x.Kind, x.ID, x.From, x.To,
			a.Decimals(x.Amount, client.Currency(x.Currency)), x.Outcome, x.Reason, names[i][0], names[i][1], x.Currency, x.Actor.By, x.Actor.Via,
			text, written}
		rows = append(rows, row)
	}
	return rows
}

// accountNames returns the payer and the payee of each row, by name if they have one.
func accountNames(ctx context.Context, c app.Backend, entries []api.Entry) [][2]string {
	names := make([][2]string, len(entries))
	var texts []*string
	for i := range entries {
		names[i] = [2]string{entries[i].From, entries[i].To}
		texts = append(texts, &names[i][0], &names[i][1])
	}
	numbersToNames(ctx, c, texts...)
	return names
}

// isText reports whether a row has only text that belongs to the row above.
func isText(x api.Entry) bool { return x.Later && x.From == "" }

// rowText returns the text of the first row, with its continuation in the rows that follow. A
// payment's or an account's own text is left out, because its first row has none.
func rowText(rows []api.Entry) string {
	text := rows[0].Text
	if text == "" {
		return ""
	}
	var rest string
	for i := 1; i < len(rows) && rows[i].Later; i++ {
		rest += rows[i].Text
	}
	if rows[0].Kind == "chart" && rest != "" { // a description, and then a name
		return text + ": " + rest
	}
	return text + rest
}

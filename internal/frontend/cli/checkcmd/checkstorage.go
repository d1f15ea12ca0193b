package checkcmd

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"raftbank/internal/client/clienthook"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/text/human"
)

// storageNoteEvery is the time between two lines of progress in a script.
const storageNoteEvery = 10 * time.Second

func newCheckStorageCmd(a *app.App) *cobra.Command {
	return a.NewCommand("storage", "Verify every server's stored data now, and repair what it can",
		"Every server reads its whole history, its indexes, its Raft log, its small files and the key file from disk, at up to 160 MiB/s, while payments continue. "+
			"It repairs damaged history from the other replicas, replaces a damaged part of the log with a checkpoint, "+
			"rewrites damaged small files, and rebuilds a damaged search index. Servers do the same slowly in the "+
			"background, and return to that pace if you interrupt the command. The token needs the right operate.\n\n"+
			"Exit codes: 0 every server was checked and no damage remains, 4 a server could not be checked because it is down, "+
			"7 damage remains.",
		func(ctx context.Context, _ []string) error {
			c, done, err := a.Open(clienthook.Hook{})
			if err != nil {
				return err
			}
			defer done()
			v, err := c.CheckStorage(ctx, StorageProgress(a))
			a.Progress("")
			if err != nil {
				return a.Answer(&v, &v.Error, err, nil)
			}
			if v.Error != nil {
				err = v.Error
			}
			return a.Answer(&v, &v.Error, err, func(w io.Writer) { StorageTable(a, w, v) })
		})
}

// StorageProgress returns a function that shows how far the slowest server is.
func StorageProgress(a *app.App) func(opsapi.StorageCheck) {
	noted := a.Now()
	return func(v opsapi.StorageCheck) {
		percent, damaged := 100, 0
		var running []int
		for _, s := range v.Servers {
			damaged += s.DamagedBlocks
			if s.Result == opsapi.StorageChecking {
				percent = min(percent, s.Percent)
				running = append(running, s.Server)
			}
		}
		text := fmt.Sprintf("checking %s: %d%%", human.Servers(running), percent)
		if damaged > 0 {
			text += fmt.Sprintf(", blocks to repair: %d", damaged)
		}
		a.Progress(text)
		if !app.IsTerminal(a.Err) && a.Now().Sub(noted) >= storageNoteEvery {
			a.Notef("%s", text)
			noted = a.Now()
		}
	}
}

// StorageTable prints one row per server. In the table format, the notes follow the table.
func StorageTable(a *app.App, w io.Writer, v opsapi.StorageCheck) {
	const columns = "cluster >server result #repaired_blocks #damaged_blocks"
	var rows [][]string
	var notes string
	for _, s := range v.Servers {
		if s.SearchRebuilt && s.Note == "" {
			s.Note = "its search index was damaged, and is being rebuilt"
		}
		if s.RepairedFiles > 0 && s.Note == "" {
			s.Note = "its Raft log or a small file was damaged, and has been repaired"
		}
		row := []string{s.Cluster, fmt.Sprint(s.Server), string(s.Result), fmt.Sprint(s.RepairedBlocks), fmt.Sprint(s.DamagedBlocks)}
		if a.Format != output.Table {
			row = append(row, s.Note)
		} else if s.Note != "" {
			notes += fmt.Sprintf("  server %d: %s\n", s.Server, s.Note)
		}
		rows = append(rows, row)
	}
	if a.Format != output.Table {
		a.Grid(w, columns+" note", "", rows)
		return
	}
	a.Grid(w, columns, "", rows)
	_, _ = io.WriteString(w, notes)
}

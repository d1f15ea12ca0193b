package backupcmd

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/report"
	"raftbank/internal/storage/backup"
)

func listBackups(ctx context.Context, a *app.App, store backup.Store) error {
	points, err := pointsOf(ctx, store)
	if err != nil {
		return err
	}
	v := report.Backups{Dir: store.String()}
	for i := range points {
		v.Points = append(v.Points, reportPoint(&points[i]))
	}
	return a.Answer(&v, &v.Error, nil, func(w io.Writer) {
		if a.Format == output.Table {
			printBackupTable(a, w, v.Points)
			return
		}
		var rows [][]string
		for _, p := range v.Points {
			var ends []string
			for _, end := range p.DataEnds {
				ends = append(ends, fmt.Sprintf("C%d=%s", end.Shard, dataEndText(end.Time)))
			}
			rows = append(rows, append(pointCells(p), strings.Join(ends, ",")))
		}
		a.Grid(w, pointColumns+" data_ends", "", rows)
	})
}

func reportPoint(p *backup.Point) report.BackupPoint {
	v := report.BackupPoint{Point: p.Name(), Time: p.Time, Bank: p.Bank, Cut: p.Cut, Rows: p.Rows()}
	for _, s := range p.Shards {
		if !s.DataEnd.IsZero() {
			v.DataEnds = append(v.DataEnds, report.DataEnd{Shard: s.Shard, Time: s.DataEnd})
		}
	}
	return v
}

const pointColumns = "point #rows #cut bank"

func pointCells(p report.BackupPoint) []string {
	return []string{p.Point, fmt.Sprint(p.Rows), fmt.Sprint(p.Cut), p.Bank}
}

// printBackupTable puts the ends of surviving data below the table, because they fit no column.
func printBackupTable(a *app.App, w io.Writer, points []report.BackupPoint) {
	var rows [][]string
	for _, p := range points {
		rows = append(rows, pointCells(p))
	}
	a.Grid(w, pointColumns, "bank", rows)
	for _, p := range points {
		if len(p.DataEnds) > 0 {
			_, _ = fmt.Fprintf(w, "\n  Backup %s was made from surviving data:\n", p.Point)
		}
		for _, end := range p.DataEnds {
			_, _ = fmt.Fprintf(w, "    C%d ends at %s\n", end.Shard, dataEndText(end.Time))
		}
	}
}

// dataEndText formats the end of surviving data in UTC, like the names with which it is compared.
func dataEndText(t time.Time) string { return t.UTC().Format(time.RFC3339) }

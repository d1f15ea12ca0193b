package backuploop

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/backup"
)

// location logs and exports what each backup finds in the backup location: missing files of earlier
// backups, and the encryption recipients of its files.
type location struct {
	log           *slog.Logger
	recopied      prometheus.Counter
	recipientSets prometheus.Gauge
	rows          uint64 // the number of rows in the last successful backup
	warning       string // the latest warning about the recipients, kept to avoid repeats
}

func newLocation(log *slog.Logger) *location {
	return &location{
		log: log,
		recopied: prometheus.NewCounter(prometheus.CounterOpts{Name: "raftbank_backup_recopied_rows_total",
			Help: "Rows that were copied again because their files had disappeared from the location."}),
		recipientSets: prometheus.NewGauge(prometheus.GaugeOpts{Name: "raftbank_backup_recipient_sets",
			Help: "Known sets of recipients among the location's files. A restore needs a key of each set. 0 without encryption."}),
	}
}

// observe records the result of a backup attempt. Even a failed attempt may have replaced missing
// files.
func (l *location) observe(b opsapi.Backup, succeeded bool) {
	recopied := b.Recopied
	if succeeded && b.New == b.Rows { // all rows were new, so any earlier backup has been deleted
		recopied = max(recopied, l.rows)
	}
	if recopied > 0 {
		l.recopied.Add(float64(recopied))
		l.log.Warn("files of earlier backups were missing, and their rows were copied again; find out what deletes them", "rows", recopied)
	}
	if !succeeded {
		return
	}
	l.rows = b.Rows
	recipients := backup.Recipients(b.Recipients)
	l.recipientSets.Set(float64(len(recipients.Known())))
	warning := recipients.Warning()
	if warning != "" && warning != l.warning {
		l.log.Warn("a restore may need other keys", "detail", warning)
	}
	l.warning = warning
}

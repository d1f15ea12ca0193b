package backuploop

import (
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"raftbank/client"
	"raftbank/internal/storage/backup"
)

// location reports what backups find out about the files of earlier ones.
type location struct {
	log           *slog.Logger
	recopied      prometheus.Counter
	recipientSets prometheus.Gauge
	rows          uint64 // of the last backup
	warning       string // about the recipients, as it was last logged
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

// observe takes the result of an attempt. A failed one may have replaced files too.
func (l *location) observe(b client.Backup, succeeded bool) {
	recopied := b.Recopied
	if succeeded && b.New == b.Rows { // an emptied location has no head that says what it had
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

package store

import (
	"errors"

	"raftbank/internal/core/ledger"
	"raftbank/internal/storage/datadir"
)

// formatError reports data in a format that this version does not know. cause wraps
// ledger.ErrFormat and says what to do. The result wraps cause, and datadir.ErrOlderFormat or
// datadir.ErrNewerFormat. It is never datadir.ErrDamaged, whose advice is to replace the directory.
func formatError(where string, cause error) error {
	kind := datadir.ErrNewerFormat
	if version := (ledger.FormatError{}); errors.As(cause, &version) && version.Older() {
		kind = datadir.ErrOlderFormat
	}
	return datadir.Explain(errors.Join(kind, cause), "cannot read %s: %v", where, cause)
}

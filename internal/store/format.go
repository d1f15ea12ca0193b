package store

import (
	"errors"
	"fmt"

	"raftbank/internal/datadir"
	"raftbank/internal/ledger"
)

// formatError reports data in a format that this version does not know. cause wraps
// ledger.ErrFormat and says what to do. The result wraps cause, and also datadir.ErrNewerFormat
// unless an older version wrote the data. It is never datadir.ErrDamaged, whose advice is to replace
// the directory.
func formatError(where string, cause error) error {
	kind := cause
	if version := (ledger.FormatError{}); !errors.As(cause, &version) || !version.Older() {
		kind = fmt.Errorf("%w: %w", datadir.ErrNewerFormat, cause)
	}
	return datadir.Explain(kind, "cannot read %s: %v", where, cause)
}

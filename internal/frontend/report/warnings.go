package report

// FileWarning is something about a file that deserves a look, but stops the command only with
// --fail-on-warning.
type FileWarning struct {
	Code    WarningCode `json:"code"` // a stable word, such as long_notes
	Message string      `json:"message"`
}

// WarningCode is the kind of a FileWarning. docs/guide/pay-a-file.md explains each.
type WarningCode string

// The codes of warnings.
const (
	WarnIDs              WarningCode = "ids"
	WarnLongNotes        WarningCode = "long_notes"
	WarnMarked           WarningCode = "marked_lines"
	WarnCurrency         WarningCode = "currency"
	WarnDates            WarningCode = "dates"
	WarnAccounts         WarningCode = "accounts"
	WarnMovedLines       WarningCode = "moved_lines"
	WarnRefusedElsewhere WarningCode = "refused_elsewhere"
	WarnUnchecked        WarningCode = "unchecked"
	WarnUnfinished       WarningCode = "unfinished_batch"
)

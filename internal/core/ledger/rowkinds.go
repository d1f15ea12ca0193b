package ledger

// KindOfRow returns the kind of an encoded row.
func KindOfRow(row []byte) RowKind { return RowKind(row[96]) }

// Erasable reports whether an encoded row holds text that an erasure can blank, or has blanked: a
// reference or metadata. Account names are text too, but are never erased.
func Erasable(row []byte) bool {
	kind := KindOfRow(row)
	return (*Record)(row).kind() == KindText && kind != RowOpen && kind != RowName && kind != RowChart
}

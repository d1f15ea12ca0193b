package ledger

import (
	"strings"

	"raftbank/internal/core/shard"
)

// MetadataPlace says where the history has an account's metadata.
type MetadataPlace struct {
	Name    string
	Account shard.Account
	Row     uint64
}

// MetadataPlaces examines up to n of the accounts that List returns, and returns those that have
// metadata and that keep accepts. It reads no rows. next is as for Filter.
func (s *State) MetadataPlaces(prefix, after string, n int, keep func(*Account) bool) (places []MetadataPlace, next string) {
	places = make([]MetadataPlace, 0, min(n, s.Customers()))
	for name, slot := range s.accounts.NamesFrom(max(prefix, after)) {
		switch {
		case !strings.HasPrefix(name, prefix):
			return places, ""
		case name == after:
			continue
		case n == 0:
			return places, next
		}
		n, next = n-1, name
		if row, ok := s.accounts.MetadataRow(slot); ok && keep(&s.accounts.At(slot).Account) {
			places = append(places, MetadataPlace{name, s.accounts.Number(slot), row})
		}
	}
	return places, ""
}

// IsCurrent reports whether an account's metadata has not changed since its place was returned.
func (s *State) IsCurrent(p *MetadataPlace) bool {
	row, ok := s.accounts.MetadataRow(s.accounts.Find(p.Account, 0))
	return ok && row == p.Row
}

// AppendMetadata appends the text at a place. It may have been erased if the place is not current.
func (a *Archive) AppendMetadata(b []byte, p *MetadataPlace) []byte {
	var records [1 + maxTextRecords]Record
	return a.rows.appendOperationAt(records[:0], p.Row).AppendText(b)
}

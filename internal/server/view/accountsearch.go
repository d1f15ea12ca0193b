package view

import (
	"errors"
	"unicode/utf8"

	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
)

// The metadata of accounts is stored in the history, so searching it requires a Scan. One request
// examines at most ledger.MaxAccountsScanned accounts, and the client continues after the last one.
const (
	// maxMetadataBytes ends a scan early if the accounts have much metadata.
	maxMetadataBytes = 1 << 20
	// maxRechecked limits the accounts that are checked again in the event loop, because their
	// metadata changed during the scan.
	maxRechecked = 16
)

// accountSearch is a query.AccountSearch in progress.
type accountSearch struct {
	request query.AccountList
	matches func(stored []byte) bool
	places  []ledger.MetadataPlace
	matched []bool // for each place that the scan has read
	next    string // the name to continue after if all places are read
	// lastErasure is State.LastErasure at the time of the request.
	lastErasure uint64
}

// SearchAccounts returns the scan that answers a query.AccountSearch.
func (v *View) SearchAccounts(m query.AccountSearchArgs) (*Scan, error) {
	q, err := indexQuery(v, m.Query)
	if err != nil {
		return nil, err
	}
	if utf8.RuneCountInString(q.Text) > serverapi.MaxSearchText || len(q.Metadata) > serverapi.MaxSearchPairs {
		return nil, errors.New("the search has too much text, or too many metadata pairs")
	}
	s := &accountSearch{request: m.AccountList, lastErasure: v.State.LastErasure()}
	index := v.Index
	if !q.Exact {
		s.places, s.next = v.State.MetadataPlaces(q.Prefix, m.Cursor, ledger.MaxAccountsScanned, accountFilter(s.request))
	} else if first, _ := v.State.MetadataPlaces(q.Prefix, "", 1, accountFilter(s.request)); len(first) == 1 && first[0].Name == q.Prefix {
		s.places = first
	}
	answer := func(v *View) (any, error) { return v.prefetching(s.want, s.answer) }
	return &Scan{Answer: answer, Run: func(a *ledger.Archive) {
		s.matches = index.MetadataFilter(&q)
		s.read(a)
	}}, nil
}

// read checks the accounts' metadata in order, until it has one more match than a page holds.
func (s *accountSearch) read(a *ledger.Archive) {
	var found, bytes int
	var text []byte
	s.matched = make([]bool, 0, len(s.places))
	for i := 0; i < len(s.places) && found <= Lines(s.request.Limit) && bytes < maxMetadataBytes; i++ {
		a.Pause()
		text = a.AppendMetadata(text[:0], &s.places[i])
		bytes += len(text)
		s.matched = append(s.matched, s.matches(text))
		if s.matched[i] {
			found++
		}
	}
}

// want says what answer reads, apart from metadata that has just been written.
func (s *accountSearch) want(p *ledger.Prefetch) {
	for i, matched := range s.matched {
		if matched {
			p.Metadata(s.places[i].Account)
		}
	}
}

// answer returns the matching accounts in their current state. Changing an account's metadata
// erases the old text, possibly before the scan has read it. Such an account is checked again, or
// one that matches both before and after the change could be missed.
func (s *accountSearch) answer(v *View) (any, error) {
	out := &serverapi.Accounts{Accounts: []serverapi.Account{}}
	keep := accountFilter(s.request)
	erased := v.State.LastErasure() != s.lastErasure // otherwise the scan has read intact texts
	rechecked := 0
	for i := range s.places {
		p := &s.places[i]
		if i == len(s.matched) || rechecked == maxRechecked {
			return out, nil
		}
		changed := (erased || s.matched[i]) && !v.State.IsCurrent(p)
		if changed || s.matched[i] {
			n, _ := v.State.Find(p.Name)
			text := v.State.MetadataOf(&n)
			if changed {
				rechecked++
			}
			if keep(&n.Account) && (!changed || s.matches([]byte(text))) {
				if len(out.Accounts) == Lines(s.request.Limit) {
					return out, nil
				}
				a := accountOf(&n)
				a.Metadata = serverapi.ParseMetadata(text)
				out.Accounts = append(out.Accounts, a)
			}
		}
		out.Next = p.Name
	}
	out.Next = s.next
	return out, nil
}

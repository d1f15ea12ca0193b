package view

import (
	"raftbank/internal/core/ledger"
	"raftbank/internal/serverapi"
)

// Page is an encoded page of a statement.
type Page struct {
	Body  []byte
	Lines int
}

// statementPage builds a page of a statement in the same three steps as eventPage. newStatementPage
// copies the account when the query is served. Its Scan reads and encodes the lines, on any
// goroutine. finish, in the event loop, corrects the few lines that depend on the ledger's state.
type statementPage struct {
	account   ledger.Timeline
	cursorTag string // begins each cursor of this bank
	erasures  *ledger.ErasureWatch
	out       *serverapi.History
	encode    func() []byte // of the answer that contains out

	lines []ledger.StatementLine // parallel to out.Lines
	// openVotes has the indexes of the votes whose TextAt finish must look up.
	openVotes []int
	body      []byte
	err       error
}

// newStatementPage begins a page that adds the lines of an account to out.
func (v *View) newStatementPage(account ledger.Timeline, out *serverapi.History, encode func() []byte) *statementPage {
	return &statementPage{
		account: account, cursorTag: v.State.TagCursor(""), erasures: v.State.WatchErasures(), out: out, encode: encode,
	}
}

// scan returns the Scan of the page. read must call setLines unless it fails.
func (p *statementPage) scan(read func(*ledger.Archive) error) *Scan {
	return &Scan{Answer: p.finish, Run: func(a *ledger.Archive) {
		p.err = read(a)
		p.body = p.encode()
	}}
}

func (p *statementPage) setLines(a *ledger.Archive, lines []ledger.StatementLine) {
	p.lines = lines
	p.out.Lines = make([]serverapi.HistoryLine, len(lines))
	for i := range lines {
		a.Pause()
		p.out.Lines[i] = historyLine(a, &lines[i])
	}
}

// markVotes sets TextAt in the lines of votes. Only the row that commits a transfer records whether
// its text must be read from another shard. Most commits are on the same page as their votes, which
// saves looking them up.
func (p *statementPage) markVotes() {
	finished := map[string]int{}
	for i := range p.lines {
		switch row, l := &p.lines[i].Row, &p.out.Lines[i]; {
		case row.Kind == ledger.RowIntra: // it has no vote
		case !row.Continuation && !row.Record.Linked() && l.Actor.IsZero(): // no text or actor that could differ between shards
		case row.Kind != ledger.RowPrepare:
			finished[l.ID] = l.TextAt
		default:
			var seen bool
			if l.TextAt, seen = finished[l.ID]; !seen {
				p.openVotes = append(p.openVotes, i)
			}
		}
	}
}

func (p *statementPage) idOf(line int) ledger.TransferID { return p.lines[line].Row.Record.ID() }

// finish returns the answer, or a Scan for the outcomes of the open votes.
func (p *statementPage) finish(v *View) (any, error) {
	if p.err != nil {
		return nil, p.err
	}
	return v.prefetching(func(wanted *ledger.Prefetch) {
		for _, i := range p.openVotes {
			wanted.ID(p.idOf(i))
		}
	}, p.corrected)
}

// corrected returns the page with TextAt in its open votes, and without the text that has been
// erased since newStatementPage. It may be interrupted and repeated.
func (p *statementPage) corrected(v *View) (any, error) {
	for _, i := range p.openVotes {
		if _, at := v.State.StoredText(p.idOf(i)); at != 0 {
			p.out.Lines[i].TextAt = int(at)
			p.body = nil
		}
	}
	erased := p.erasures.Erased()
	for i := range p.lines {
		if erased[p.idOf(i)] {
			p.out.Lines[i].Text = ""
			p.body = nil
		}
	}
	if p.body == nil {
		p.body = p.encode()
	}
	return Page{Body: p.body, Lines: len(p.lines)}, nil
}

package ledger

import (
	"encoding/binary"
	"fmt"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// chartRows is a shard's copy of the chart. Each entry is a RowChart, so splits, backups and restores
// carry it.
type chartRows struct {
	chart     *Chart             // nil until the first entry
	rows      []uint64           // the entries' positions; a checkpoint has only these
	actorRows []uint64           // the positions of their RowActor rows
	encoded   [chartLists][]byte // for ReadChart
	timesNs   [chartLists][]byte // of the rows of the MainList and the GroupList, in 8 bytes each
}

// Chart returns the shard's copy of the chart. The caller must not change or keep it.
func (s *State) Chart() *Chart {
	if s.chart.chart == nil {
		return NewChart(s.bankNames.names)
	}
	return s.chart.chart
}

// EncodedChart returns the encoded MainList, and the time of each entry's row as 8 little-endian
// bytes. The caller must not change them.
func (s *State) EncodedChart() (entries, timesNs []byte) {
	return s.chart.encoded[MainList], s.chart.timesNs[MainList]
}

// EncodedList returns the entries of a list. ReadChart takes the lists in their order. The caller
// must not change them.
func (s *State) EncodedList(l ChartList) []byte { return s.chart.encoded[l] }

// hasBankAccount reports whether the company account with a number exists.
func (s *State) hasBankAccount(a shard.Account) bool {
	return int(a-shard.World) < s.genesis.BankAccounts || s.chart.chart != nil && s.chart.chart.Account(a) != nil
}

// locked reports whether an operation is dated in a locked period. Call it only for an id that the
// shard has not seen, because a transfer that was prepared before the lock must still be finished.
func (s *State) locked(op Operation) bool {
	day := op.Terms().Day
	return day != 0 && s.chart.chart != nil && day <= s.chart.chart.Locked
}

// changeChart applies a ChangeChart. The result is ResultConflict if another entry has the index.
func (s *State) changeChart(c Change) Result {
	e, index, ok := c.ChartEntry()
	list := s.Chart().List(e.Kind.List())
	switch count := len(list); {
	case !ok || s.marks.Level < c.Level() || index > count:
		return Result{Code: ResultNoEffect, Reason: ReasonSettings}
	case index < count && list[index] != e:
		return Result{Code: ResultConflict, Reason: ReasonSettings}
	case index < count:
		return Result{Code: ResultChanged}
	}
	if reason := s.writeChart(e); reason != ReasonNone {
		return Result{Code: ResultNoEffect, Reason: reason}
	}
	return Result{Code: ResultChanged}
}

// writeChart adds the next entry with its rows, or returns why it does not fit.
func (s *State) writeChart(e ChartEntry) Reason {
	if reason := s.chartRefusal(e); reason != ReasonNone {
		return reason
	}
	row := s.newRow(RowChart, Committed, s.audit.epoch)
	row.Position = s.history.Len()
	s.noteChart(e, row)
	record := Transfer{Credit: e.Account, UserData: uint64(e.Type)<<16 | uint64(e.Day), Code: uint16(e.Kind)}.Record()
	s.write(row, Operation{record}.WithText(e.Text), nil)
	return ReasonNone
}

// ChartEntryOf returns the entry of a RowChart's operation. Its first record alone has all but the
// text.
func ChartEntryOf(op Operation) ChartEntry {
	t := TransferOf(&op[0])
	return ChartEntry{Kind: ChartKind(t.Code), Account: t.Credit, Type: AccountType(t.UserData >> 16), Day: Day(t.UserData), Text: op.Text()}
}

func (s *State) chartRefusal(e ChartEntry) Reason {
	chart := s.Chart()
	if len(chart.Accounts) < s.genesis.BankAccounts { // the configured names are not recorded yet
		return ReasonSettings
	}
	return chart.Refusal(e)
}

// noteChart adds an entry that chartRefusal accepts.
func (s *State) noteChart(e ChartEntry, row *Row) {
	t, chart := &s.chart, s.Chart()
	chart.Add(e)
	t.chart = chart
	t.rows = append(t.rows, row.Position)
	list := e.Kind.List()
	chart.Actors[list].Set(len(chart.List(list))-1, s.ActorOf(row))
	if row.ActorLink != 0 {
		t.actorRows = append(t.actorRows, row.ActorLink.target(row.Position))
	}
	t.encoded[list] = e.AppendTo(t.encoded[list])
	if list == MainList || list == GroupList {
		t.timesNs[list] = binary.LittleEndian.AppendUint64(t.timesNs[list], uint64(row.TimeNs))
	}
}

// decodeChart reads the entries from the rows that a checkpoint points to.
func (s *State) decodeChart(r *codec.Reader) {
	for range r.Count(8) {
		position, row := r.Uint64(), Row{}
		if r.Err() == nil && s.genesis != nil && position < s.history.Len() {
			s.history.Read(position, &row)
		}
		if row.Kind != RowChart || row.Continuation || s.chartRefusal(ChartEntryOf(s.OperationOf(&row))) != ReasonNone {
			r.Invalid("row %d is not the next entry of the chart", position)
			return
		}
		s.noteChart(ChartEntryOf(s.OperationOf(&row)), &row)
	}
}

// CompleteChart makes End add the entries of longest that the shard's own chart lacks. A shard that
// has lost rows may lack accounts that its lost transfers name, and locks that the other shards
// have confirmed.
func (p *Replay) CompleteChart(longest *Chart) { p.chart = longest }

func (p *Replay) completeChart() error {
	s := p.state
	if p.chart == nil || p.chart.CompareLength(&Chart{}) == 0 { // no list has entries
		return nil
	}
	for i := len(s.bankNames.names) + int(firstNamed-shard.World); i < s.genesis.BankAccounts; i++ {
		s.item++
		s.writeName(p.chart.Accounts[i].Number, p.chart.Accounts[i].Name)
	}
	if err := p.completeGroups(); err != nil {
		return err
	}
	for l := range chartLists {
		if err := p.completeEntries(p.chart.List(l), p.chart.Actors[l]); err != nil {
			return err
		}
	}
	return nil
}

func (p *Replay) completeEntries(entries []ChartEntry, actors Actors) error {
	s := p.state
	for i, e := range entries {
		own := s.Chart().List(e.Kind.List())
		if i < len(own) && own[i] == e {
			continue
		}
		s.item++
		s.acting.use(s.linkFor(actors.At(i)))
		if i < len(own) || s.writeChart(e) != ReasonNone {
			return fmt.Errorf("entry %d of its chart of accounts differs from another cluster's", i+1)
		}
	}
	return nil
}

package wire

import (
	"reflect"

	"raftbank/internal/core/txn"
)

// itemBytes is the approximate memory of one item of a message.
const itemBytes = 80

// Items returns the number of items in a message, for estimating its cost. A string or a body
// counts as one item per itemBytes.
func Items(m Message) int {
	switch m := m.(type) {
	case *TransferRequest:
		return len(m.Records)
	case *PrepareRequest:
		return len(m.Records)
	case *FinishRequest:
		return blockItems(m.Blocks)
	case *AuditRequest:
		return blockItems(m.Blocks)
	case *InquireRequest:
		n := len(m.Items)
		for i := range m.Items {
			n += len(m.Items[i].Participants) / (itemBytes / 4)
		}
		return n
	case *StatusRequest:
		return len(m.IDs)
	case *ChangeRequest:
		n := len(m.Changes)
		for _, c := range m.Changes {
			n += len(c) / itemBytes
		}
		return n
	case *CancelRequest:
		return len(m.IDs)
	case *BalanceRequest:
		return len(m.Accounts)
	case *QueryRequest:
		return m.ParsedItems
	case *TableRequest:
		return tableItems(&m.Table)
	case *Greet:
		return tableItems(&m.Table)
	case *GreetReply:
		return tableItems(&m.Table)
	case *AdminRequest:
		return (len(m.Kind) + len(m.Body)) / itemBytes
	case *Reply:
		return len(m.Committed) + len(m.Voted) + len(m.Results) + len(m.Balances) + len(m.Damaged) + (len(m.Body)+len(m.Metadata))/itemBytes + blockItems(m.Blocks) + tableItems(&m.Table)
	}
	return 0
}

// ItemsIn returns the number of items in the struct that p points to, such as a query's arguments.
func ItemsIn(p any) int { return valueItems(reflect.ValueOf(p).Elem()) }

func valueItems(v reflect.Value) (n int) {
	switch v.Kind() {
	case reflect.String:
		return v.Len() / itemBytes
	case reflect.Slice:
		for i := range v.Len() {
			n += 1 + valueItems(v.Index(i))
		}
	case reflect.Struct:
		for i := range v.NumField() {
			n += valueItems(v.Field(i))
		}
	}
	return n
}

func tableItems(t *txn.Table) int {
	n := len(t.Splits)
	for _, s := range t.Splits {
		for _, server := range s.Servers {
			n += 1 + len(server.Addr)/itemBytes
		}
	}
	return n
}

func blockItems(blocks []txn.Block) int {
	n := len(blocks)
	for i := range blocks {
		n += len(blocks[i].Votes)
	}
	return n
}

// MemoryOf estimates how many bytes a decoded message occupies while it is queued.
func MemoryOf(m Message) int {
	n := 128 + itemBytes*(Items(m)+len(actorsOf(m))) + actorsOf(m).Bytes()
	if ts := ticketsOf(m); ts != nil {
		n += 24 * len(*ts)
	}
	switch m := m.(type) {
	case *Raft:
		for _, part := range m.Messages {
			n += len(part)
		}
	case *CheckpointPart:
		n += len(m.Data)
	case *Repair:
		n += len(m.Body)
	case *RestorePoint:
		n += len(m.Body)
	case *QueryRequest:
		n += len(m.Args)
	}
	return n
}

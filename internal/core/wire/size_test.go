package wire

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

// If MemoryOf missed a large field, a queue with a limit in bytes could far exceed that limit.
func TestMemoryOfCountsEveryLargeField(t *testing.T) {
	const large = 1 << 20
	bytes, text := make([]byte, large), strings.Repeat("x", large)
	for _, m := range []Message{
		&Raft{Messages: [][]byte{bytes}},
		&CheckpointPart{Data: bytes},
		&TransferRequest{Records: make([]ledger.Record, large/ledger.RecordSize)},
		&PrepareRequest{Records: make([]ledger.Record, large/ledger.RecordSize)},
		&ChangeRequest{Changes: []ledger.Change{bytes}},
		&FinishRequest{Blocks: []txn.Block{{Votes: make([]txn.Vote, large/txn.VoteSize)}}},
		&InquireRequest{Items: []Inquiry{{Participants: make([]shard.ID, large/4)}}},
		&StatusRequest{IDs: make([]ledger.TransferID, large/16)},
		&CancelRequest{IDs: make([]ledger.TransferID, large/16)},
		&BalanceRequest{Accounts: make([]shard.Account, large/8)},
		&AuditRequest{Blocks: []txn.Block{{Votes: make([]txn.Vote, large/txn.VoteSize)}}},
		&QueryRequest{Args: bytes},
		&Repair{Body: bytes},
		&RestorePoint{Body: bytes},
		&TableRequest{Table: txn.Table{Splits: []shard.Split{{Servers: []shard.Server{{Addr: text}}}}}},
		&AdminRequest{Kind: text},
		&AdminRequest{Body: bytes},
	} {
		require.GreaterOrEqual(t, MemoryOf(m), large, "%s", TypeOf(m))
	}
}

package raftgroup

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/wire"
)

// raftMessages returns sample messages in the form that the Raft library produces.
func raftMessages() []*raftpb.Message {
	entry := func(index uint64, data string) *raftpb.Entry {
		e := &raftpb.Entry{Term: new(uint64(7)), Index: new(index)}
		if data != "" {
			e.Data = []byte(data)
		}
		return e
	}
	appended := func(entries ...*raftpb.Entry) *raftpb.Message {
		return &raftpb.Message{Type: raftpb.MsgApp.Enum(), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(7)),
			LogTerm: new(uint64(6)), Index: new(uint64(40)), Commit: new(uint64(39)), Entries: entries}
	}
	conf := entry(42, "change")
	conf.Type = raftpb.EntryConfChange.Enum()
	snapshot := appended()
	snapshot.Type, snapshot.Snapshot = raftpb.MsgSnap.Enum(), &raftpb.Snapshot{Data: []byte("manifest")}
	return []*raftpb.Message{
		appended(), appended(entry(41, "")), appended(entry(41, "first"), conf, entry(43, ""), entry(44, "last")), snapshot,
		{Type: raftpb.MsgHeartbeat.Enum(), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(7)), Context: []byte("12345678")},
		{Type: raftpb.MsgAppResp.Enum(), From: new(uint64(1)), To: new(uint64(2)), Term: new(uint64(7)), Reject: new(true)},
	}
}

func TestRaftMessagesSurviveTheirEncoding(t *testing.T) {
	for _, m := range raftMessages() {
		head, data := encodeRaft(m)
		frame := &wire.Raft{Messages: [][]byte{head}, Data: [][][]byte{data}}
		sent := bytes.Join(append([][]byte{head}, data...), nil)
		require.Equal(t, len(sent), frame.Size(0), "%s", m.GetType())
		got, err := decodeRaft(sent, 1, 2)
		require.NoError(t, err, "%s", m.GetType())
		require.True(t, proto.Equal(got, m), "got %v, want %v", got, m)

		// A message never decodes with another sender than that of its frame.
		got, err = decodeRaft(sent, 3, 2)
		if err == nil {
			require.Equal(t, uint64(3), got.GetFrom(), "%s", m.GetType())
		}
		for n := range len(sent) - 1 {
			// Only the append form must detect every truncation. The library's protobuf encoding
			// can still be decoded if it is cut between two fields.
			_, err := decodeRaft(sent[:n], 1, 2)
			if head[0] == formAppend {
				require.Error(t, err, "%s cut to %d of %d bytes was accepted", m.GetType(), n, len(sent))
			}
		}
		_, err = decodeRaft(append(bytes.Clone(sent), 0), 1, 2)
		require.Error(t, err, "%s with a trailing byte was accepted", m.GetType())
	}
	for _, b := range [][]byte{nil, {0}, {3, 1}} {
		_, err := decodeRaft(b, 1, 2)
		require.Error(t, err, "% x was accepted", b)
	}
}

// The messages to all followers must point to the entry's own data.
func TestEncodingDoesNotCopyEntryData(t *testing.T) {
	m := raftMessages()[2]
	_, one := encodeRaft(m)
	_, two := encodeRaft(m)
	require.Len(t, one, 3)
	require.Same(t, &m.Entries[0].Data[0], &one[0][0])
	require.Same(t, &two[0][0], &one[0][0])
}

// FuzzRaftMessage checks that decoding never panics, and that a decoded append encodes to the same
// bytes.
func FuzzRaftMessage(f *testing.F) {
	for _, m := range raftMessages() {
		head, data := encodeRaft(m)
		f.Add(bytes.Join(append([][]byte{head}, data...), nil))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		m, err := decodeRaft(b, 1, 2)
		if err != nil || b[0] != formAppend {
			return
		}
		head, data := encodeRaft(m)
		require.Equal(t, b, bytes.Join(append([][]byte{head}, data...), nil))
	})
}

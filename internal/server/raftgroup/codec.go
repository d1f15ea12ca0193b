package raftgroup

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"

	"raftbank/internal/core/wire"
)

// The first byte of an encoded raft message selects its form. Appends carry all the data, so they
// have a form that avoids copies. The entries' data comes last, which lets the messages to several
// followers share it, and lets a decoded entry point into the frame in which it arrived.
const (
	formProto  = 1 // followed by the library's protobuf encoding
	formAppend = 2 // appendHead, an entryHead for each entry, then the entries' data
)

const (
	// appendHead is the size of: form, term, previous term, previous index, commit index and number
	// of entries.
	appendHead = 1 + 8 + 8 + 8 + 8 + 4
	// entryHead is the size of: term, type and length of the data.
	entryHead = 8 + 1 + 4
)

// errRaftMessage means that a raft message cannot be decoded.
var errRaftMessage = errors.New("raft message is malformed")

// encodeRaft encodes a message as head followed by the slices in data. Those slices share memory
// with the message's entries.
func encodeRaft(m *raftpb.Message) (head []byte, data [][]byte) {
	if !plainAppend(m) {
		head, err := proto.MarshalOptions{}.MarshalAppend([]byte{formProto}, m)
		if err != nil {
			panic(fmt.Sprintf("replica: marshal %s: %v", m.GetType(), err))
		}
		return head, nil
	}
	le := binary.LittleEndian
	head = make([]byte, 0, appendHead+entryHead*len(m.GetEntries()))
	head = append(head, formAppend)
	head = le.AppendUint64(head, m.GetTerm())
	head = le.AppendUint64(head, m.GetLogTerm())
	head = le.AppendUint64(head, m.GetIndex())
	head = le.AppendUint64(head, m.GetCommit())
	head = le.AppendUint32(head, uint32(len(m.GetEntries())))
	for _, e := range m.GetEntries() {
		head = le.AppendUint64(head, e.GetTerm())
		head = append(head, byte(e.GetType()))
		head = le.AppendUint32(head, uint32(len(e.GetData())))
		if len(e.GetData()) > 0 {
			data = append(data, e.GetData())
		}
	}
	return head, data
}

// plainAppend reports whether a message is an append that formAppend can encode without loss.
func plainAppend(m *raftpb.Message) bool {
	return m.GetType() == raftpb.MsgApp && m.Snapshot == nil && !m.GetReject() && m.GetRejectHint() == 0 &&
		len(m.GetContext()) == 0 && m.GetVote() == 0 && len(m.GetResponses()) == 0
}

// decodeRaft decodes a message from a frame with the given sender and receiver. The entries of an
// append share memory with b.
//
// Errors: errRaftMessage, and those of the protobuf decoder.
func decodeRaft(b []byte, from, to uint64) (*raftpb.Message, error) {
	switch {
	case len(b) == 0:
		return nil, fmt.Errorf("%w: empty", errRaftMessage)
	case b[0] == formAppend:
		return decodeAppend(b, from, to)
	case b[0] != formProto:
		return nil, fmt.Errorf("%w: form %d", errRaftMessage, b[0])
	}
	m := &raftpb.Message{}
	if err := proto.Unmarshal(b[1:], m); err != nil {
		return nil, err
	}
	if m.GetFrom() != from || m.GetTo() != to {
		return nil, fmt.Errorf("%w: from %x to %x in a frame from %x to %x", errRaftMessage, m.GetFrom(), m.GetTo(), from, to)
	}
	return m, nil
}

// Unpack decodes the messages of a frame that is being sent or was received, for an observer. It
// leaves out malformed ones.
func Unpack(frame *wire.Raft) (messages []*raftpb.Message) {
	for i, b := range frame.Messages {
		if frame.Data != nil {
			b = slices.Concat(b, slices.Concat(frame.Data[i]...))
		}
		if m, err := decodeRaft(b, frame.From, frame.To); err == nil {
			messages = append(messages, m)
		}
	}
	return messages
}

func decodeAppend(b []byte, from, to uint64) (*raftpb.Message, error) {
	if len(b) < appendHead {
		return nil, fmt.Errorf("%w: append of %d bytes", errRaftMessage, len(b))
	}
	le := binary.LittleEndian
	m := &raftpb.Message{
		Type: raftpb.MsgApp.Enum(), From: &from, To: &to, Term: new(le.Uint64(b[1:])),
		LogTerm: new(le.Uint64(b[9:])), Index: new(le.Uint64(b[17:])), Commit: new(le.Uint64(b[25:])),
	}
	count := int(le.Uint32(b[33:]))
	b = b[appendHead:]
	if count > len(b)/entryHead {
		return nil, fmt.Errorf("%w: %d entries in %d bytes", errRaftMessage, count, len(b))
	}
	heads, data := b[:count*entryHead], b[count*entryHead:]
	for ; len(heads) > 0; heads = heads[entryHead:] {
		size := int(le.Uint32(heads[9:]))
		if size > len(data) {
			return nil, fmt.Errorf("%w: entry of %d bytes has %d", errRaftMessage, size, len(data))
		}
		e := &raftpb.Entry{Term: new(le.Uint64(heads)), Index: new(m.GetIndex() + uint64(len(m.Entries)) + 1)}
		if typ := raftpb.EntryType(heads[8]); typ != raftpb.EntryNormal {
			e.Type = &typ // raft leaves the type of a normal entry unset
		}
		if size > 0 {
			e.Data = data[:size:size]
		}
		data = data[size:]
		m.Entries = append(m.Entries, e)
	}
	if len(data) > 0 {
		return nil, fmt.Errorf("%w: %d bytes after the entries", errRaftMessage, len(data))
	}
	return m, nil
}

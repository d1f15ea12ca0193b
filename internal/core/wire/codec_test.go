package wire

import (
	"bufio"
	"bytes"
	"encoding/hex"
	"flag"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/txn"
)

var rewrite = flag.Bool("rewrite", false, "rewrite testdata/golden.txt (a change of the wire format)")

// allTypes are the message types that golden.txt covers.
var allTypes = []Type{
	TypeHello, TypeHelloReply, TypeRaft, TypeProbe, TypeProbeReply, TypeProof, TypeCheckpoint,
	TypeCheckpointAsk, TypeCheckpointPart, TypeGreet, TypeGreetReply,
	TypeTransfer, TypePrepare, TypeFinish, TypeInquire, TypeStatus, TypeCancel, TypeBalance, TypeAdmin, TypeReply,
	TypeAudit, TypeQuery,
}

// everyType also has the types that are missing from golden.txt, which has frames of version 7.
var everyType = append(slices.Clip(allTypes), TypeChange, TypeTable, TypePing, TypePong)

func TestRoundTrip(t *testing.T) {
	checks := map[Type]func(*rapid.T) Message{
		TypeHello:          draw[Hello],
		TypeHelloReply:     draw[HelloReply],
		TypeProof:          draw[Proof],
		TypeRaft:           draw[Raft],
		TypeProbe:          draw[Probe],
		TypeProbeReply:     draw[ProbeReply],
		TypeCheckpoint:     draw[Checkpoint],
		TypeCheckpointAsk:  draw[CheckpointAsk],
		TypeCheckpointPart: draw[CheckpointPart],
		TypeGreet:          draw[Greet],
		TypeGreetReply:     draw[GreetReply],
		TypeTransfer:       draw[TransferRequest],
		TypePrepare:        draw[PrepareRequest],
		TypeFinish:         draw[FinishRequest],
		TypeInquire:        draw[InquireRequest],
		TypeStatus:         draw[StatusRequest],
		TypeCancel:         draw[CancelRequest],
		TypeBalance:        draw[BalanceRequest],
		TypeAdmin:          draw[AdminRequest],
		TypeReply:          draw[Reply],
		TypeAudit:          draw[AuditRequest],
		TypeQuery:          draw[QueryRequest],
		TypeChange:         draw[ChangeRequest],
		TypeTable:          draw[TableRequest],
		TypePing:           always(&Ping{}),
		TypePong:           always(&Pong{}),
	}
	for _, typ := range everyType {
		t.Run(typ.String(), rapid.MakeCheck(func(t *rapid.T) {
			want := checks[typ](t)
			require.Equal(t, want.kind(), typ)

			// Two copies of the frame decode to the message, and then the stream ends cleanly.
			frame := Append([]byte("before"), want)[len("before"):]
			r := bufio.NewReader(bytes.NewReader(append(frame, frame...)))
			for range 2 {
				got, err := readFrame(r, MaxFrameBytes, 7) // 7: the buffer must grow
				require.NoError(t, err)
				require.Equal(t, want, got)
			}
			_, err := ReadFrame(r)
			require.Same(t, io.EOF, err, "at the end")
		}))
	}
}

// draw returns a random message of type T that is valid to encode.
func draw[T any](t *rapid.T) Message {
	v := rapid.Make[T]().Draw(t, "message")
	normalize(reflect.ValueOf(&v).Elem())
	return any(&v).(Message)
}

// always replaces draw for a message without fields.
func always(m Message) func(*rapid.T) Message {
	return func(t *rapid.T) Message { return rapid.Just(m).Draw(t, "message") }
}

// leftZero reports whether generated messages leave a field zero, because an arbitrary value in it
// would not survive a round trip.
func leftZero(f reflect.StructField) bool {
	return f.Type == reflect.TypeFor[[][][]byte]() || f.Name == "Parent" || f.Name == "Added" || f.Name == "Restricted" || f.Name == "DigestsMatch" ||
		f.Name == "ReadOnly" || f.Name == "Label" ||
		f.Name == "Actors" || f.Name == "Tickets" || f.Name == "Ticket" // version9_test.go and ticket_test.go test these fields
}

// isDetail reports whether a field is one that votes of 0.2.0 lack. The golden frames omit these.
func isDetail(of reflect.Type, field int) bool {
	name := of.Field(field).Name
	return of == reflect.TypeFor[txn.Vote]() && (name == "TimeNs" || name == "TextHash") ||
		of == reflect.TypeFor[txn.Block]() && name == "Placement" ||
		of != reflect.TypeFor[TableRequest]() && name == "Table"
}

// normalize changes a value into a form that decoding can produce. For example, empty lists become
// nil, and parallel lists get the same length.
func normalize(v reflect.Value) {
	switch v.Kind() {
	case reflect.Slice:
		if v.Len() == 0 {
			v.SetZero()
		}
		for i := range v.Len() {
			normalize(v.Index(i))
		}
	case reflect.Pointer:
		if !v.IsNil() {
			normalize(v.Elem())
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if leftZero(v.Type().Field(i)) {
				v.Field(i).SetZero()
				continue
			}
			normalize(v.Field(i))
		}
		switch m := v.Addr().Interface().(type) {
		case *txn.Block:
			if m.Placement == 1 {
				m.Placement = 0 // the first version is not encoded
			}
		case *txn.Vote:
			m.Fact &= 0x7f // the top bit marks a slot of details
		case *PrepareRequest:
			m.Digests = nil
			for i := range m.Records {
				m.Digests = append(m.Digests, ledger.Digest{byte(i)})
			}
		case *Reply:
			m.Committed, m.Voted = validRuns(m.Committed), validRuns(m.Voted)
		case *txn.Table:
			if len(m.Splits) == 0 {
				*m = txn.Table{}
			}
		case *HelloReply:
			if m.Legacy {
				m.Table = txn.Table{}
			}
		}
	}
}

// validRuns makes runs valid for a reply: non-empty, ascending and not overlapping.
func validRuns(runs []Run) []Run {
	end := uint32(0)
	for i := range runs {
		runs[i] = Run{First: end + runs[i].First%5, Count: 1 + runs[i].Count%5}
		end = runs[i].First + runs[i].Count
	}
	return runs
}

// TestGolden pins the wire format. A difference means that old and new builds cannot communicate,
// so it requires a new Version.
func TestGolden(t *testing.T) {
	var got strings.Builder
	for _, typ := range allTypes {
		fmt.Fprintf(&got, "%s\n%s", typ, hex.Dump(Append(nil, sample(typ))))
	}
	checkGolden(t, "testdata/golden.txt", &got)
}

func checkGolden(t *testing.T, file string, got *strings.Builder) {
	t.Helper()
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), got.String(), "the wire format has changed")
}

// sample returns a message of a type with a different value in every field.
func sample(typ Type) Message {
	m := messages[typ].empty()
	n := uint64(0)
	fill(reflect.ValueOf(m).Elem(), &n)
	if r, ok := m.(*Reply); ok {
		r.Committed, r.Voted = validRuns(r.Committed), validRuns(r.Voted)
	}
	return m
}

func fill(v reflect.Value, n *uint64) {
	*n++
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(true)
	case reflect.Uint8, reflect.Uint16, reflect.Uint32, reflect.Uint64:
		v.SetUint(*n % 251)
	case reflect.Int64:
		v.SetInt(int64(*n % 251))
	case reflect.String:
		v.SetString(fmt.Sprintf("text %d", *n))
	case reflect.Slice:
		v.Set(reflect.MakeSlice(v.Type(), 2, 2))
		fill(v.Index(0), n)
		fill(v.Index(1), n)
	case reflect.Pointer: // the golden frames number these fields as if they were inline
		*n -= 2
		v.Set(reflect.New(v.Type().Elem()))
		fill(v.Elem(), n)
	case reflect.Array:
		for i := range v.Len() {
			fill(v.Index(i), n)
		}
	case reflect.Struct:
		for i := range v.NumField() {
			if !leftZero(v.Type().Field(i)) && !isDetail(v.Type(), i) {
				fill(v.Field(i), n)
			}
		}
	default:
		panic("unreachable: kind " + v.Kind().String())
	}
}

// A newer program must be able to send Hello, because the reply says which version to use.
func TestHelloOfTheNextVersionIsAccepted(t *testing.T) {
	frame := Append(nil, &Hello{Role: RoleClient, Token: "t"})
	for version, want := range map[byte]error{Version: nil, ActorsVersion: nil, TicketsVersion: nil, TicketsVersion + 1: ErrVersion, BaseVersion: nil, BaseVersion - 1: ErrVersion} {
		frame[8] = version
		copy(frame[4:], appendU32(nil, crcOf(frame[8:])))
		_, err := ReadFrame(bufio.NewReader(bytes.NewReader(frame)))
		require.ErrorIs(t, err, want, "version %d", version)
	}
}

func TestReadFrameErrors(t *testing.T) {
	good := Append(nil, &StatusRequest{IDs: []ledger.TransferID{{1}}})
	change := func(at int, to byte) []byte {
		b := bytes.Clone(good)
		b[at] = to
		return b
	}

	// resealed returns a frame with an arbitrary body and a valid checksum.
	resealed := func(version, typ byte, payload ...byte) []byte {
		b := Append(nil, &rawMessage{Type(typ), payload})
		if version == BaseVersion {
			return b
		}
		b[8] = version
		body := b[8:]
		return append(appendU32(appendU32(nil, uint32(len(body))), crcOf(body)), body...)
	}
	for _, c := range []struct {
		name  string
		input []byte
		want  error
	}{
		{"empty", nil, io.EOF},
		{"half a header", good[:5], ErrTruncated},
		{"half a body", good[:20], ErrTruncated},
		{"no body", good[:8], ErrTruncated},
		{"changed byte", change(30, 9), ErrChecksum},
		{"changed checksum", change(4, good[4]+1), ErrChecksum},
		{"length over the bound", change(3, 0xff), ErrTooLarge},
		{"length of one", append([]byte{1, 0, 0, 0}, good[4:]...), ErrTruncated},
		{"an HTTP request", []byte("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"), ErrTooLarge},
		{"next version", resealed(TicketsVersion+1, byte(TypeProof), make([]byte, 32)...), ErrVersion},
		{"version 8 without need", resealed(Version, byte(TypeProof), make([]byte, 32)...), ErrMalformed},
		{"a table request of version 7", resealed(BaseVersion, byte(TypeTable), Append(nil, &TableRequest{})[HeaderBytes:]...), ErrMalformed},
		{"unknown type", resealed(BaseVersion, 99), ErrUnknownType},
		{"trailing byte", resealed(BaseVersion, byte(TypeProof), make([]byte, 33)...), ErrTrailing},
		{"short payload", resealed(BaseVersion, byte(TypeProof), make([]byte, 31)...), ErrTruncated},
		{"list longer than the payload", resealed(BaseVersion, byte(TypeStatus), append(make([]byte, 16), 0, 1, 0, 0)...), ErrTruncated},
		{"list over the batch", resealed(BaseVersion, byte(TypeStatus), append(make([]byte, 16), 0, 0, 1, 0)...), ErrTooLarge},
		{"empty run", repliedRuns(Run{3, 0}), ErrMalformed},
		{"runs that overlap", repliedRuns(Run{3, 2}, Run{4, 1}), ErrMalformed},
		{"run beyond a batch", repliedRuns(Run{MaxBatch, 1}), ErrMalformed},
		{"boolean of 2", resealed(BaseVersion, byte(TypeBalance), append(make([]byte, 16), 2, 0, 0, 0, 0)...), ErrMalformed},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := ReadFrame(bufio.NewReader(bytes.NewReader(c.input)))
			require.ErrorIs(t, err, c.want)
		})
	}
	_, err := ReadFrameMax(bufio.NewReader(bytes.NewReader(good)), 20)
	require.ErrorIs(t, err, ErrTooLarge, "over a smaller bound")
}

// TestReadFrameGrows reads a frame for which the buffer must grow several times.
func TestReadFrameGrows(t *testing.T) {
	want := &AdminRequest{Kind: "status", Body: bytes.Repeat([]byte("raftbank"), 1<<16)}
	got, err := ReadFrame(bufio.NewReader(bytes.NewReader(Append(nil, want))))
	require.NoError(t, err)
	require.Equal(t, want, got)
}

// repliedRuns returns the frame of a reply with these runs.
func repliedRuns(runs ...Run) []byte { return Append(nil, &Reply{Committed: runs}) }

type rawMessage struct {
	typ     Type
	payload []byte
}

func (m *rawMessage) kind() Type               { return m.typ }
func (m *rawMessage) decode(*reader)           {}
func (m *rawMessage) appendTo(b []byte) []byte { return append(b, m.payload...) }

func crcOf(b []byte) uint32 { return crc32.Checksum(b, castagnoli) }

// FuzzDecode checks that every accepted payload is the canonical encoding of its message.
func FuzzDecode(f *testing.F) {
	seeds, _ := samples10()
	seeds = append(seeds, samples8()...)
	for _, typ := range everyType {
		seeds = append(seeds, sample(typ), messages[typ].empty())
	}
	for _, m := range seeds {
		f.Add(frameVersion(m)-BaseVersion, uint8(m.kind()), Append(nil, m)[HeaderBytes:])
	}
	f.Fuzz(func(t *testing.T, newer, typ uint8, payload []byte) {
		version := BaseVersion + newer%(TicketsVersion-BaseVersion+1)
		m, err := decode(version, Type(typ), payload)
		if err != nil {
			return
		}
		again := Append(nil, m)
		require.Equal(t, version, again[prefixBytes], "%s", m.kind())
		require.Equal(t, string(payload), string(again[HeaderBytes:]), "%s", m.kind())
	})
}

// FuzzReadFrame checks that arbitrary input causes no panic.
func FuzzReadFrame(f *testing.F) {
	for _, typ := range allTypes {
		f.Add(Append(nil, sample(typ)))
	}
	for _, m := range samples8() {
		f.Add(Append(nil, m))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		r := bufio.NewReader(bytes.NewReader(b))
		for {
			if _, err := ReadFrame(r); err != nil {
				return
			}
		}
	})
}

// The receiver must get each Raft message and its Data as one concatenated byte string.
func TestRaftDataFollowsItsMessage(t *testing.T) {
	sent := &Raft{Shard: 1, From: 2, To: 3, Messages: [][]byte{[]byte("a"), []byte("b"), []byte("c")},
		Data: [][][]byte{{[]byte("1"), []byte("22")}, nil, {[]byte("333")}}}
	got, err := ReadFrame(bufio.NewReader(bytes.NewReader(Append(nil, sent))))
	want := &Raft{Shard: 1, From: 2, To: 3, Messages: [][]byte{[]byte("a122"), []byte("b"), []byte("c333")}}
	require.NoError(t, err)
	require.Equal(t, want, got)

	// The same holds for a slice of the frame.
	part := Append(nil, sent.Slice(1, 3))
	got, err = ReadFrame(bufio.NewReader(bytes.NewReader(part)))
	require.NoError(t, err)
	require.Equal(t, want.Slice(1, 3), got)
}

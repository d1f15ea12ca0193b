package wire

import (
	"bufio"
	"bytes"
	"flag"
	"fmt"
	"io"
	"os"
	"reflect"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/txn"
)

var rewrite = flag.Bool("rewrite", false, "rewrite testdata/golden.txt (a change of the wire format)")

// allTypes has every type of message.
func allTypes() (types []Type) {
	for i := range messages {
		if Type(i).known() {
			types = append(types, Type(i))
		}
	}
	return types
}

func TestRoundTrip(t *testing.T) {
	for _, typ := range allTypes() {
		t.Run(typ.String(), rapid.MakeCheck(func(t *rapid.T) {
			want := build(typ, func() uint64 { return rapid.Uint64().Draw(t, "number") })
			require.Equal(t, want.kind(), typ)

			// Two copies of the frame decode to the message, and then the stream ends cleanly.
			frame := Append([]byte("before"), want)[len("before"):]
			r := bufio.NewReader(bytes.NewReader(append(frame, frame...)))
			for range 2 {
				f, err := nextFrame(r, MaxFrameBytes, 7) // 7: the buffer must grow
				require.NoError(t, err)
				got, err := f.Message()
				require.NoError(t, err)
				require.Equal(t, want, got)
			}
			_, err := ReadFrame(r)
			require.Same(t, io.EOF, err, "at the end")
		}))
	}
}

// validRuns makes runs valid for a reply: non-empty, ascending and not overlapping.
func validRuns(runs []Run) {
	end := uint32(0)
	for i := range runs {
		runs[i] = Run{First: end + runs[i].First%5, Count: 1 + runs[i].Count%5}
		end = runs[i].First + runs[i].Count
	}
}

// TestGolden pins the wire format. A message may gain fields, but any other difference means that old and
// new builds cannot communicate.
func TestGolden(t *testing.T) {
	var got strings.Builder
	for _, typ := range allTypes() {
		fmt.Fprintf(&got, "%s\n%s", typ, describe(sample(typ)))
	}
	const file = "testdata/golden.txt"
	if *rewrite {
		require.NoError(t, os.WriteFile(file, []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile(file)
	require.NoError(t, err)
	require.Equal(t, string(want), got.String(), "the wire format has changed")
}

// describe lists the encoded fields of a message with their names.
func describe(m Message) (text string) {
	v := reflect.ValueOf(m).Elem()
	for _, f := range messages[m.kind()].layout.fields {
		text += fmt.Sprintf("  %s %x\n", v.Type().FieldByIndex(f.index).Name, Layout{[]field{f}}.Append(nil, m))
	}
	return text
}

// sample returns a message that has every field, and one element in every list.
func sample(typ Type) Message {
	n := uint64(0)
	return build(typ, func() uint64 {
		n++
		return 1 + 6*(n%40)
	})
}

// build returns a valid message whose values are derived from the numbers that next returns.
func build(typ Type, next func() uint64) Message {
	m := New(typ)
	for _, f := range messages[typ].layout.fields {
		fill(reflect.ValueOf(m).Elem().FieldByIndex(f.index), next)
	}
	return m
}

func fill(v reflect.Value, next func() uint64) {
	switch v.Kind() {
	case reflect.Bool:
		v.SetBool(next()%2 == 1)
	case reflect.Uint8, reflect.Uint32, reflect.Uint64:
		v.SetUint(next())
	case reflect.Int64:
		v.SetInt(int64(next()))
	case reflect.String:
		if n := next(); n > 0 {
			v.SetString(fmt.Sprint("text ", n))
		}
	case reflect.Array:
		n := next()
		for i := range v.Len() {
			v.Index(i).SetUint(n + uint64(i))
		}
	case reflect.Slice:
		for range next() % 3 {
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
			fill(v.Index(v.Len()-1), next)
		}
	case reflect.Pointer:
		if next()%2 == 1 {
			v.Set(reflect.New(v.Type().Elem()))
			fill(v.Elem(), next)
		}
	case reflect.Struct:
		for _, member := range v.Fields() {
			fill(member, next)
		}
	}
	makeValid(v.Addr().Interface())
}

// makeValid changes a value into one that can be sent.
func makeValid(p any) {
	switch v := p.(type) {
	case *shard.Cluster:
		v.Parent, v.Added = 0, nil
	case *shard.Topology:
		v.Label = ""
	case *txn.Block:
		if v.Placement == shard.FirstVersion { // it is not encoded
			v.Placement = 0
		}
	case *txn.Vote:
		v.Fact &= 0x7f // the top bit marks a slot of details
	case *[]Run:
		validRuns(*v)
	case *Tickets:
		for i := range *v {
			(*v)[i].First = uint32(i)
		}
	case *ledger.Actor:
		*v = ledger.Actor{By: "ann"}
	case *ledger.Actors:
		for i := range *v {
			(*v)[i].First = uint32(i)
		}
	}
}

func TestReadFrameErrors(t *testing.T) {
	good := Append(nil, &StatusRequest{IDs: []ledger.TransferID{{1}}})
	change := func(at int, to byte) []byte {
		b := bytes.Clone(good)
		b[at] = to
		return b
	}

	// frameOf returns a frame with an arbitrary payload and a valid checksum.
	frameOf := func(version byte, typ Type, payload ...byte) []byte {
		return EndFrame(append(BeginFrame(nil, version, typ), payload...), 0)
	}
	// withValue returns a frame with one field.
	withValue := func(typ Type, number byte, value ...byte) []byte {
		return frameOf(Version, typ, append(appendU32([]byte{number}, uint32(len(value))), value...)...)
	}
	strong := []byte{10, 1, 0, 0, 0, 1}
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
		{"next version", frameOf(Version+1, TypePing), ErrVersion},
		{"earlier version", frameOf(Version-1, TypePing), ErrVersion},
		{"unknown type", frameOf(Version, 99), ErrUnknownType},
		{"unknown field", withValue(TypePing, 1+mustUnderstand), ErrUnknownField},
		{"field 0", withValue(TypePing, 0), ErrMalformed},
		{"field twice", frameOf(Version, TypeBalance, append(strong, strong...)...), ErrMalformed},
		{"field longer than the frame", frameOf(Version, TypeBalance, strong[:5]...), ErrTruncated},
		{"trailing byte", withValue(TypeProof, 1, make([]byte, 33)...), ErrTrailing},
		{"short value", withValue(TypeProof, 1, make([]byte, 31)...), ErrTruncated},
		{"list longer than its field", withValue(TypeStatus, 10, 0, 1, 0, 0), ErrTruncated},
		{"list over the batch", withValue(TypeStatus, 10, 0, 0, 1, 0), ErrTooLarge},
		{"empty run", repliedRuns(Run{3, 0}), ErrMalformed},
		{"runs that overlap", repliedRuns(Run{3, 2}, Run{4, 1}), ErrMalformed},
		{"run beyond a batch", repliedRuns(Run{MaxBatch, 1}), ErrMalformed},
		{"boolean of 2", withValue(TypeBalance, 10, 2), ErrMalformed},
	} {
		t.Run(c.name, func(t *testing.T) {
			_, err := ReadFrame(bufio.NewReader(bytes.NewReader(c.input)))
			require.ErrorIs(t, err, c.want)
		})
	}
	_, err := NextFrame(bufio.NewReader(bytes.NewReader(good)), 20)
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

// FuzzDecode checks that every accepted payload gives a message that survives another round trip.
func FuzzDecode(f *testing.F) {
	for _, typ := range allTypes() {
		f.Add(uint8(typ), Append(nil, sample(typ))[HeaderBytes:])
	}
	f.Fuzz(func(t *testing.T, typ uint8, payload []byte) {
		m, err := Frame{Version, Type(typ), payload}.Message()
		if err != nil {
			return
		}
		encoded := Append(nil, m)[HeaderBytes:]
		require.LessOrEqual(t, len(encoded), len(payload))
		again, err := Frame{Version, Type(typ), encoded}.Message()
		require.NoError(t, err)
		require.Equal(t, m, again)
	})
}

// FuzzReadFrame checks that arbitrary input causes no panic.
func FuzzReadFrame(f *testing.F) {
	for _, typ := range allTypes() {
		f.Add(Append(nil, sample(typ)))
	}
	f.Add(AppendPlainRefusal(nil, "no"))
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

package protocol2

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"flag"
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi/query"
)

var rewrite = flag.Bool("rewrite", false, "rewrite testdata/messages.txt")

// A recording is a line of testdata/frames.txt.
type recording struct {
	name   string
	role   wire.Role
	frames []wire.Frame // a message, or a request and its reply
}

func recordings(t testing.TB) (all []recording) {
	text, err := os.ReadFile("testdata/frames.txt")
	require.NoError(t, err)
	for line := range strings.Lines(string(text)) {
		if line[0] == '#' {
			continue
		}
		name, frames, _ := strings.Cut(line, ":")
		r := recording{name: name, role: wire.RoleClient}
		if strings.HasPrefix(name, "peer ") {
			r.role = wire.RolePeer
		}
		for digits := range strings.FieldsSeq(frames) {
			b, err := hex.DecodeString(digits)
			require.NoError(t, err)
			r.frames = append(r.frames, frameIn(t, b))
		}
		all = append(all, r)
	}
	return all
}

func frameIn(t testing.TB, b []byte) wire.Frame {
	f, err := wire.NextFrame(bufio.NewReader(bytes.NewReader(b)), wire.MaxFrameBytes)
	require.NoError(t, err)
	return f
}

func encode(t testing.TB, m wire.Message) wire.Frame { return frameIn(t, Dialect{}.Append(nil, m)) }

func decode(t testing.TB, f wire.Frame, role wire.Role) wire.Message {
	m, err := Dialect{}.Decode(f, role)
	require.NoError(t, err)
	return m
}

// numberIn returns the number of a request or a reply.
func numberIn(f wire.Frame) uint64 { return binary.LittleEndian.Uint64(f.Payload) }

func withNumber(f wire.Frame, request uint64) wire.Frame {
	f.Payload = append(binary.LittleEndian.AppendUint64(nil, request), f.Payload[8:]...)
	return f
}

// translate returns the messages of a recording. It checks that this release writes the recorded frames
// for them, both as the client and as the server.
func (r recording) translate(t *testing.T) []wire.Message {
	m := decode(t, r.frames[0], r.role)
	h := wire.HeaderOf(m)
	if h == nil {
		require.Equal(t, r.frames[0], encode(t, m), r.name)
		return []wire.Message{m}
	}
	numberAtServer := h.Request

	// As a client, send the request, and get the reply under the request's number.
	h.Request = 1
	sent := encode(t, m)
	require.Equal(t, r.frames[0], withNumber(sent, 1), r.name)
	if len(r.frames) == 1 {
		return []wire.Message{m}
	}
	reply := decode(t, withNumber(r.frames[1], numberIn(sent)), r.role).(*wire.Reply)
	require.EqualValues(t, 1, reply.Request, r.name)

	// As a server, send that reply.
	answer := *reply
	answer.Request = numberAtServer
	require.Equal(t, r.frames[1], encode(t, &answer), r.name)
	return []wire.Message{m, reply}
}

// eachField calls visit for the fields of a message or of a query's arguments that are sent.
func eachField(v reflect.Value, visit func(owner, name string, value reflect.Value)) {
	for f, value := range v.Fields() {
		switch f.Tag.Get("wire") {
		case "-":
		case "":
			eachField(value, visit)
		default:
			visit(v.Type().Name(), f.Name, value)
		}
	}
}

// partsOf returns the struct of a message, and that of a query's arguments.
func partsOf(t *testing.T, m wire.Message) []reflect.Value {
	parts := []reflect.Value{reflect.ValueOf(m).Elem()}
	if q, ok := m.(*wire.QueryRequest); ok {
		require.NoError(t, query.Parse(q))
		parts = append(parts, reflect.ValueOf(q.Parsed).Elem())
	}
	return parts
}

// zeros matches the end of a byte array.
var zeros = regexp.MustCompile(`( 0){4,}\]`)

// The reader of testdata/messages.txt checks that each value has arrived in the right field.
func TestRecordedFramesHaveTheirMeaning(t *testing.T) {
	var got strings.Builder
	for _, r := range recordings(t) {
		fmt.Fprintln(&got, r.name)
		for _, m := range r.translate(t) {
			fmt.Fprintf(&got, "  %s", wire.TypeOf(m))
			for _, part := range partsOf(t, m) {
				eachField(part, func(owner, name string, v reflect.Value) {
					if !v.IsZero() && name != "Args" {
						fmt.Fprintf(&got, " %s=%s", name, zeros.ReplaceAllString(textOf(v.Interface()), " ...]"))
					}
				})
			}
			fmt.Fprintln(&got)
		}
	}
	if *rewrite {
		require.NoError(t, os.WriteFile("testdata/messages.txt", []byte(got.String()), 0o644))
	}
	want, err := os.ReadFile("testdata/messages.txt")
	require.NoError(t, err)
	require.Equal(t, string(want), got.String())
}

// textOf prints a value without addresses.
func textOf(v any) (text string) {
	results, ok := v.([]wire.Result)
	if !ok {
		return fmt.Sprint(v)
	}
	for _, r := range results {
		text += fmt.Sprintf("{%d %s %s %q content:%t}", r.Item, r.Code, r.State, r.Reason, r.Content != nil)
	}
	return text
}

// If this fails for a new field, decide what happens to it on a connection with 0.11.0. A field that
// changes an answer must not just be left out.
func TestNoFieldIsLost(t *testing.T) {
	leftOut := map[string]bool{"Reply.Damaged": true} // 0.11.0 retries the whole request
	translated := map[string]bool{}
	for _, r := range recordings(t) {
		for _, m := range r.translate(t) {
			for _, part := range partsOf(t, m) {
				eachField(part, func(owner, name string, v reflect.Value) {
					translated[owner+"."+name] = translated[owner+"."+name] || !v.IsZero()
				})
			}
		}
	}
	var all []wire.Message
	for _, kind := range query.Numbers() {
		all = append(all, &wire.QueryRequest{Kind: kind})
	}
	for typ := range 256 {
		if m := wire.New(wire.Type(typ)); m != nil && wire.Type(typ) != wire.TypeQuery {
			all = append(all, m)
		}
	}
	for _, m := range all {
		for _, part := range partsOf(t, m) {
			eachField(part, func(owner, name string, _ reflect.Value) {
				require.NotEqual(t, leftOut[owner+"."+name], translated[owner+"."+name], "%s.%s", owner, name)
			})
		}
	}
}

func TestRewordedRefusalsKeepTheirCodes(t *testing.T) {
	for code, status := range map[wire.Code]wire.Status{
		wire.CodeLostData: wire.StatusNotReady, wire.CodeCancelQuota: wire.StatusBusy, wire.CodeMissingRight: wire.StatusBadRequest,
	} {
		got := decode(t, encode(t, &wire.Reply{Request: 1, Status: status, Code: code, Text: "other words"}), wire.RoleClient).(*wire.Reply)
		require.Equal(t, code, got.Code)
		require.Contains(t, got.Text, "other words")
	}
}

// The server may send one message to several connections, and a client sends it again.
func TestSendingChangesNoMessage(t *testing.T) {
	for _, r := range recordings(t) {
		for _, m := range r.translate(t) {
			before := wire.Append(nil, m)
			encode(t, m)
			require.Equal(t, before, wire.Append(nil, m), r.name)
		}
	}
}

// FuzzDecode checks that whatever is accepted can be sent on in both dialects.
func FuzzDecode(f *testing.F) {
	for _, r := range recordings(f) {
		for _, frame := range r.frames {
			f.Add(frame.Version, byte(frame.Type), byte(r.role), frame.Payload)
		}
	}
	f.Fuzz(func(t *testing.T, version, typ, role byte, payload []byte) {
		m, err := Dialect{}.Decode(wire.Frame{Version: version, Type: wire.Type(typ), Payload: payload}, wire.Role(role))
		if err != nil {
			return
		}
		_, err = frameIn(t, wire.Append(nil, m)).Message()
		require.NoError(t, err)
		encode(t, m)
	})
}

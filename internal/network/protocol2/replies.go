package protocol2

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"math"
	"regexp"
	"slices"
	"strings"

	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
)

// 0.11.0 recognizes a refusal by the first words of its text.
var refusals = []struct {
	status wire.Status
	code   wire.Code
	words  *regexp.Regexp
	prefix string // for a text that lacks the words
}{
	{wire.StatusNotReady, wire.CodeLostData, regexp.MustCompile(`^lost data: `), "lost data: "},
	{wire.StatusNotReady, wire.CodeWaiting, regexp.MustCompile(`^server \d+ waits to hear from server `), ""}, // it only rewords these
	{wire.StatusBusy, wire.CodeCancelQuota, regexp.MustCompile(`^rate limit reached: `), "rate limit reached: "},
	{wire.StatusBadRequest, wire.CodeMissingRight, regexp.MustCompile(`^(token .+ has the rights |transfer \w+: the right refund cannot pay from )`),
		"token of this client has the rights that it was given, but "},
}

// oldText returns a text with the words for its code.
func oldText(code wire.Code, text string) string {
	for _, r := range refusals {
		if r.code == code && !r.words.MatchString(text) {
			return r.prefix + text
		}
	}
	return text
}

func codeOf(m *wire.Reply) wire.Code {
	for _, r := range refusals {
		if r.status == m.Status && r.words.MatchString(m.Text) {
			return r.code
		}
	}
	return wire.CodeNone
}

// oldBalance is a wire.Balance without MaxBalance. The reply's Body has those, up to the last account
// that has one, and then any metadata.
type oldBalance struct {
	Account    shard.Account
	Exists     bool
	Currency   shard.Currency
	State      ledger.AccountState
	Version    uint32
	Sums       ledger.Sums
	CreditLine ledger.Amount
}

// oldReply translates a reply for a client or a peer of 0.11.0.
func oldReply(m wire.Reply) *oldMessage {
	var request mark
	request, m.Request = unmark(m.Request)
	m.Text = oldText(m.Code, m.Text)
	if m.CommitNs != 0 {
		m.Applied = uint64(m.CommitNs)
	}
	m.Results = slices.Clone(m.Results)
	for i := range m.Results {
		r := &m.Results[i]
		if r.Code == ledger.ResultStale {
			r.Code, r.Reason = ledger.ResultDefer, ledger.ReasonIDConflict
		}
		if request == markLookup {
			r.Item++
		}
	}
	old := &oldMessage{message: &m}
	switch {
	case m.Awaited != 0:
		m.Body = binary.LittleEndian.AppendUint32(nil, uint32(m.Awaited))
	case m.Level != 0 || m.Distant:
		m.Body = binary.LittleEndian.AppendUint32(nil, m.Level)
		if m.Distant {
			m.Body = append(m.Body, 1)
		}
	case len(m.Balances) > 0:
		old.balances, m.Body = oldBalances(&m)
	case request == markHello && m.Status == wire.StatusOK:
		hello, err := wire.ReadFrame(bufio.NewReader(bytes.NewReader(m.Body)))
		if err == nil {
			m.Body = Dialect{}.Append(nil, hello)
		}
	}
	return old
}

func oldBalances(m *wire.Reply) (balances []oldBalance, body []byte) {
	end := 0
	for _, b := range m.Balances {
		balances = append(balances, oldBalance{b.Account, b.Exists, b.Currency, b.State, b.Version, b.Sums, b.CreditLine})
		body = b.MaxBalance.AppendTo(body)
		if b.MaxBalance.Set || m.Metadata != "" {
			end = len(body)
		}
	}
	return balances, append(body[:end], m.Metadata...)
}

// readReply translates the reply of a server of 0.11.0.
func readReply(m *wire.Reply, balances []oldBalance) error {
	var request mark
	request, m.Request = unmark(m.Request)
	m.Code = codeOf(m)
	for i := range m.Results {
		r := &m.Results[i]
		if request == markPayment && r.Code == ledger.ResultDefer && r.Reason == ledger.ReasonIDConflict {
			r.Code, r.Reason = ledger.ResultStale, ledger.ReasonNone
		}
		if request == markLookup {
			r.Item-- // a result for the tag itself gets a position that no request has
		}
	}
	if request == markPayment {
		m.CommitNs, m.Applied = int64(m.Applied), 0
	}
	switch {
	case len(balances) > 0:
		readBalances(m, balances)
	case len(m.Body) < 4:
	case m.Status == wire.StatusBusy || request == markPayment:
		m.Awaited = shard.ID(binary.LittleEndian.Uint32(m.Body))
		m.Body = nil
	case request == markStatus || request == markLookup:
		m.Level = binary.LittleEndian.Uint32(m.Body)
		m.Distant = len(m.Body) > 4 && m.Body[4]&1 != 0
		m.Body = nil
	case request == markHello:
		return readHelloBody(m)
	}
	return nil
}

func readBalances(m *wire.Reply, balances []oldBalance) {
	rest := m.Body
	for _, b := range balances {
		var limit ledger.Cap
		if len(rest) >= ledger.CapSize {
			limit = ledger.DecodeCap(rest)
			rest = rest[ledger.CapSize:]
		}
		m.Balances = append(m.Balances, wire.Balance{
			Account: b.Account, Exists: b.Exists, Currency: b.Currency, State: b.State, Version: b.Version,
			Sums: b.Sums, CreditLine: b.CreditLine, MaxBalance: limit,
		})
	}
	m.Metadata = string(rest)
	m.Body = nil
}

// readHelloBody translates the frame in the reply to a wire.AdminHello.
func readHelloBody(m *wire.Reply) error {
	f, err := wire.NextFrame(bufio.NewReader(bytes.NewReader(m.Body)), wire.MaxFrameBytes)
	if err != nil {
		return err
	}
	if f.Type != wire.TypeHelloReply {
		return wire.ErrMalformed
	}
	hello, err := Dialect{}.Decode(f, wire.RoleClient)
	if err != nil {
		return err
	}
	m.Body = wire.Append(nil, hello)
	return nil
}

// Four messages between servers travel as replies to no request.
const (
	repairRequest       = math.MaxUint64
	restorePointRequest = math.MaxUint64 - 16
	withReserve         = "\x01" // the body of a disk warning
)

// unsolicitedReply returns the reply that stands for a message, or nil.
func unsolicitedReply(m wire.Message) *wire.Reply {
	switch m := m.(type) {
	case *wire.Repair:
		return &wire.Reply{Request: repairRequest, Status: wire.StatusOK, Body: m.Body}
	case *wire.RestorePoint:
		return &wire.Reply{Request: restorePointRequest, Status: wire.StatusOK, Body: m.Body}
	case *wire.Alarm:
		return &wire.Reply{Status: wire.StatusNotReady, Text: oldText(wire.CodeLostData, m.Text)}
	case *wire.DiskWarning:
		reply := &wire.Reply{Status: wire.StatusBusy, Text: m.Text}
		if m.HasReserve {
			reply.Body = []byte(withReserve)
		}
		return reply
	}
	return nil
}

// peerMessage is the inverse of unsolicitedReply.
func peerMessage(m *wire.Reply) wire.Message {
	switch {
	case m.Request == repairRequest:
		return &wire.Repair{Body: m.Body}
	case m.Request == restorePointRequest:
		return &wire.RestorePoint{Body: m.Body}
	case m.Request == 0 && m.Status == wire.StatusBusy:
		return &wire.DiskWarning{Text: m.Text, HasReserve: strings.HasPrefix(string(m.Body), withReserve)}
	case m.Request == 0 && codeOf(m) == wire.CodeLostData:
		return &wire.Alarm{Text: m.Text}
	}
	return nil
}

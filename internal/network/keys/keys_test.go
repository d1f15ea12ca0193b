package keys

import (
	"bufio"
	"crypto/ed25519"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/txn"
	"raftbank/internal/text/cmdline"
)

var (
	now  = time.Unix(1_800_000_000, 0)
	ring = &txn.KeyRing{Bank: txn.BankID{1}, Keys: []txn.Key{{ID: 1, Secret: [32]byte{1}}}}
	bank = New(ring)
	shop = Token{Name: "shop", ID: "01", Rights: Transfer, From: now, Until: now.Add(time.Hour)}
)

func signed(t testing.TB, a *Authority, token Token) string {
	t.Helper()
	text, err := a.Sign(token)
	require.NoError(t, err)
	return text
}

// Key derivation and signing must never change, or an upgrade would invalidate every token.
func TestKeysAndTokensMatchKnownVectors(t *testing.T) {
	require.Equal(t, "6qkG261tziXptoZ7fxjF5RVIHEZPPPastAbt6UOTBsc=", pin(bank.Keys[0].Servers).String())
	const want = "eyJhbGciOiJFZERTQSIsInR5cCI6IkpXVCJ9.eyJpc3MiOiIwMTAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMCIsInN1YiI6InNob3AiLCJqdGkiOiIwMSIs" +
		"Im5iZiI6MTgwMDAwMDAwMCwiZXhwIjoxODAwMDAzNjAwLCJyaWdodHMiOlsicmVhZCIsInRyYW5zZmVyIl0sInNlcnZlcnMiOiI2cWtHMjYxdHppWHB0b1o3" +
		"ZnhqRjVSVklIRVpQUFBhc3RBYnQ2VU9UQnNjPSJ9.TNMdfNLSj3cxpeSIUSWYCWbF_lJLKX9GKPCjLfhVWyot4gr6Le-8uYry6uxDRapyE5ZpGgSJqKH8m0z69uf2Cg"
	require.Equal(t, want, signed(t, bank, shop))

	// RFC 8037, appendix A.4.
	seed, err := base64.RawURLEncoding.DecodeString("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A")
	require.NoError(t, err)
	const jws = "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc." +
		"hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg"
	got := sign(ed25519.NewKeyFromSeed(seed), "eyJhbGciOiJFZERTQSJ9.", []byte("Example of Ed25519 signing"))
	require.Equal(t, jws, got)
}

func TestTokenRoundTrip(t *testing.T) {
	for _, token := range []Token{shop, {Name: "a@b.c_d-1", ID: "02", Rights: Accounts | Operate, From: now, Until: now.Add(MaxAge), Owner: "user-42"}} {
		got, err := bank.Check(signed(t, bank, token), now)
		token.SignedBy = bank.Keys[0].ID
		require.NoError(t, err)
		require.Equal(t, token, *got)
	}
}

// crafted signs any content with the bank's own key.
func crafted(head, payload string) string {
	return sign(bank.secret[0].tokens, head, []byte(payload))
}

func TestInvalidTokensAreRefused(t *testing.T) {
	good := signed(t, bank, shop)
	parts := strings.Split(good, ".")
	raw, err := base64.RawURLEncoding.DecodeString(parts[1])
	require.NoError(t, err)
	content := string(raw)
	change := func(from, to string) string {
		require.Contains(t, content, from)
		return strings.Replace(content, from, to, 1)
	}
	encode := base64.RawURLEncoding.EncodeToString
	none := encode([]byte(`{"alg":"none","typ":"JWT"}`)) + "."
	otherBank := New(&txn.KeyRing{Bank: txn.BankID{2}, Keys: ring.Keys})
	otherKey := New(&txn.KeyRing{Bank: ring.Bank, Keys: []txn.Key{{ID: 1, Secret: [32]byte{2}}}})
	const next = "raftbank token create shop --rights read,transfer"
	for _, c := range []struct {
		name, token string
		at          time.Time
		want        error
		text        string
	}{
		{"empty", "", now, ErrMalformed, "token create"},
		{"garbage", "xxx", now, ErrMalformed, "token create"},
		{"two parts", parts[0] + "." + parts[1], now, ErrMalformed, "token create"},
		{"four parts", good + ".x", now, ErrForged, next},
		{"no signature", parts[0] + "." + parts[1] + ".", now, ErrForged, next},
		{"algorithm none", none + parts[1] + ".", now, ErrMalformed, "token create"},
		{"another header, signed", crafted(none, content), now, ErrMalformed, "token create"},
		{"more rights", parts[0] + "." + encode([]byte(change(`"transfer"`, `"operate"`))) + "." + parts[2], now, ErrForged, "token create shop"},
		{"cut", good[:len(good)-2], now, ErrForged, next},
		{"line break", good[:len(good)-2] + "\n" + good[len(good)-2:], now, ErrMalformed, "token create"},
		{"too large", good + strings.Repeat("A", MaxTokenBytes), now, ErrTooLarge, "token create"},
		{"another bank", signed(t, otherBank, shop), now, ErrForeign, next},
		{"a key that is gone", signed(t, otherKey, shop), now, ErrOldKey, next},
		{"not yet valid", good, now.Add(-2 * time.Minute), ErrEarly, "Check the clocks"},
		{"expired", good, now.Add(time.Hour), ErrExpired, next},
		{"unknown claim, signed", crafted(header, change(`{`, `{"limit":5,`)), now, ErrMalformed, "newer version"},
		{"unknown right, signed", crafted(header, change(`"transfer"`, `"all"`)), now, ErrMalformed, `unknown right "all"`},
		{"no right, signed", crafted(header, change(`"read","transfer"`, ``)), now, ErrMalformed, "needs at least one right"},
		{"no name, signed", crafted(header, change(`"shop"`, `""`)), now, ErrMalformed, "name"},
		{"too long, signed", crafted(header, change(`"exp":1800003600`, `"exp":1900000000`)), now, ErrMalformed, "400 days"},
		{"two contents, signed", crafted(header, content+content), now, ErrMalformed, "token create"},
	} {
		got, err := bank.Check(c.token, c.at)
		require.Nil(t, got, c.name)
		require.ErrorIs(t, err, c.want, c.name)
		require.ErrorContains(t, err, c.text, c.name)
	}
}

func TestSignRefusesInvalidClaims(t *testing.T) {
	for _, change := range []func(*Token){
		func(t *Token) { t.Name = "" },
		func(t *Token) { t.Name = "a b" },
		func(t *Token) { t.Name = strings.Repeat("a", 65) },
		func(t *Token) { t.Rights = 0 },
		func(t *Token) { t.Rights, t.PaysFrom = Transfer, "a:eur" },
		func(t *Token) { t.Rights, t.PaysFrom = Accounts, "a:eur" },
		func(t *Token) { t.Rights, t.PaysFrom = Read, "a eur" },
		func(t *Token) { t.UpTo = "20.00 EUR" },
		func(t *Token) { t.Until = t.From },
		func(t *Token) { t.Until = t.From.Add(MaxAge + time.Second) },
	} {
		token := shop
		change(&token)
		_, err := bank.Sign(token)
		require.Error(t, err)
	}
}

func TestRightsIncludeTheWeakerOnes(t *testing.T) {
	for _, c := range []struct {
		names string
		want  Rights
		all   string
	}{
		{"read", Read, "read"},
		{"transfer", Transfer, "read,transfer"},
		{"accounts", Accounts, "read,transfer,accounts"},
		{"operate", Operate, "read,operate"},
		{"operate, transfer", Operate | Transfer, "read,transfer,operate"},
	} {
		got, err := ParseRights(strings.Split(c.names, ",")...)
		require.NoError(t, err, c.names)
		require.Equal(t, c.want, got, c.names)
		require.Equal(t, c.all, got.String(), c.names)
	}

	// A right does not allow what it does not include.
	require.False(t, Transfer.Allow(Operate))
	require.False(t, Operate.Allow(Transfer))
	require.False(t, Transfer.Allow(Accounts))
	require.False(t, Read.Allow(Transfer))
}

// handshake runs a TLS handshake over a pipe, and returns the client's error.
func handshake(t *testing.T, client, server *tls.Config) error {
	t.Helper()
	near, far := net.Pipe()
	defer near.Close()
	defer far.Close()
	go func() { _ = tls.Server(far, server).HandshakeContext(t.Context()) }() // only the client's error matters
	return tls.Client(bufferedConn{near, bufio.NewReader(near)}, client).HandshakeContext(t.Context())
}

// bufferedConn takes a whole write off a pipe, as a socket would. Otherwise a client that sends an
// alert before it has read the server's whole message would deadlock with the server.
type bufferedConn struct {
	net.Conn
	r *bufio.Reader
}

func (c bufferedConn) Read(b []byte) (int, error) { return c.r.Read(b) }

// TestKeyRotation tries every pair of the four steps of a rotation. Servers that are at most one
// step apart must connect. A token must work exactly on the servers that have its key.
func TestKeyRotation(t *testing.T) {
	one, two := ring.Keys[0], txn.Key{ID: 2, Secret: [32]byte{2}}
	with := func(keys ...txn.Key) *Authority { return New(&txn.KeyRing{Bank: ring.Bank, Keys: keys}) }
	steps := []*Authority{with(one), with(one, two), with(two, one), with(two)}
	for i, client := range steps {
		token := signed(t, client, shop)
		config, err := ClientTLS(token)
		require.NoError(t, err)
		for j, server := range steps {
			// One server calls another.
			near := j == i || j == i+1 || j == i-1
			err := handshake(t, client.PeerTLS(), server.ServerTLS())
			if near {
				require.NoError(t, err, "a server at step %d calls one at step %d", i, j)
			}

			// A client connects, and shows its token.
			known := i < 2 && j < 3 || i >= 2 && j > 0
			err = handshake(t, config, server.ServerTLS())
			require.Equal(t, known, err == nil, "a token of step %d meets a server at step %d: %v", i, j, err)
			if !known {
				require.ErrorIs(t, err, ErrUnknownServer, "a token of step %d meets a server at step %d", i, j)
			}
			_, err = server.Check(token, now)
			require.Equal(t, known, err == nil, "a server at step %d is shown a token of step %d: %v", j, i, err)
		}
	}
}

func TestClientRefusesTokenWithoutPin(t *testing.T) {
	c, err := parseClaims(signed(t, bank, shop))
	require.NoError(t, err)
	c.Servers = "AAAA"
	b, err := json.Marshal(c)
	require.NoError(t, err)
	for _, token := range []string{"", crafted(header, string(b))} {
		_, err := ClientTLS(token)
		require.ErrorIs(t, err, ErrMalformed, "%q", token)
	}
}

// FuzzCheck checks that any accepted token is byte for byte what Sign produces for its content.
func FuzzCheck(f *testing.F) {
	good := signed(f, bank, shop)
	for _, seed := range []string{"", good, good[:50], header, header + ".", strings.ToUpper(good), good + "=", crafted(header, "{}"), crafted(header, "null")} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		got, err := bank.Check(text, now)
		require.NotEqual(t, err == nil, got == nil)
		if err == nil {
			require.Equal(t, text, signed(t, bank, *got), "%q", text)
		}
		_, err = ClientTLS(text)
		if err == nil {
			require.True(t, strings.HasPrefix(text, header), "%q has another header, but was accepted", text)
		}
	})
}

func TestAdviceKeepsTheLimitsOfAToken(t *testing.T) {
	for limits, token := range map[string]Token{
		" --owner ana": {Rights: Transfer, Owner: "ana"},
		` --pays-from "@world" --up-to ` + cmdline.Word("20.00 EUR"): {Rights: Read, PaysFrom: "@world", UpTo: "20.00 EUR"},
	} {
		token.Name, token.ID = "app", "01"
		token.From, token.Until = now, now.Add(time.Hour)
		_, expired := bank.Check(signed(t, bank, token), now.Add(2*time.Hour))
		for _, err := range []error{expired, token.Revoked()} {
			require.Error(t, err, "%s", limits)
			require.True(t, strings.HasSuffix(err.Error(), limits), "%s", limits)
		}
	}
	forged := Token{Name: "-x", Owner: "a --rights accounts", PaysFrom: "$(x)", UpTo: `"`}
	got, want := forged.Command(), `raftbank token create NAME --rights RIGHTS --owner OWNER --pays-from ACCOUNT --up-to AMOUNT`
	require.Equal(t, want, got)
}

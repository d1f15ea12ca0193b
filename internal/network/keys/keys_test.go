package keys

import (
	"bufio"
	"crypto/ed25519"
	"crypto/tls"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net"
	"reflect"
	"strings"
	"testing"
	"time"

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
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// Key derivation and signing must never change, or an upgrade would invalidate every token.
func TestKeysAndTokensMatchKnownVectors(t *testing.T) {
	if got, want := pin(bank.Keys[0].Servers).String(), "6qkG261tziXptoZ7fxjF5RVIHEZPPPastAbt6UOTBsc="; got != want {
		t.Errorf("pin %s, want %s", got, want)
	}
	const want = "eyJhbGciOiJFZERTQSIsInR5cCI6IkpXVCJ9.eyJpc3MiOiIwMTAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMDAwMCIsInN1YiI6InNob3AiLCJqdGkiOiIwMSIs" +
		"Im5iZiI6MTgwMDAwMDAwMCwiZXhwIjoxODAwMDAzNjAwLCJyaWdodHMiOlsicmVhZCIsInRyYW5zZmVyIl0sInNlcnZlcnMiOiI2cWtHMjYxdHppWHB0b1o3" +
		"ZnhqRjVSVklIRVpQUFBhc3RBYnQ2VU9UQnNjPSJ9.TNMdfNLSj3cxpeSIUSWYCWbF_lJLKX9GKPCjLfhVWyot4gr6Le-8uYry6uxDRapyE5ZpGgSJqKH8m0z69uf2Cg"
	if got := signed(t, bank, shop); got != want {
		t.Errorf("token\n%s, want\n%s", got, want)
	}
	// RFC 8037, appendix A.4.
	seed, err := base64.RawURLEncoding.DecodeString("nWGxne_9WmC6hEr0kuwsxERJxWl7MmkZcDusAxyuf2A")
	if err != nil {
		t.Fatal(err)
	}
	const jws = "eyJhbGciOiJFZERTQSJ9.RXhhbXBsZSBvZiBFZDI1NTE5IHNpZ25pbmc." +
		"hgyY0il_MGCjP0JzlnLWG1PPOt7-09PGcvMg3AIbQR6dWbhijcNR4ki4iylGjg5BhVsPt9g7sVvpAr_MuM0KAg"
	if got := sign(ed25519.NewKeyFromSeed(seed), "eyJhbGciOiJFZERTQSJ9.", []byte("Example of Ed25519 signing")); got != jws {
		t.Errorf("got %s, want %s", got, jws)
	}
}

func TestTokenRoundTrip(t *testing.T) {
	for _, token := range []Token{shop, {Name: "a@b.c_d-1", ID: "02", Rights: Accounts | Operate, From: now, Until: now.Add(MaxAge), Owner: "user-42"}} {
		got, err := bank.Check(signed(t, bank, token), now)
		token.SignedBy = bank.Keys[0].ID
		if err != nil || !reflect.DeepEqual(*got, token) {
			t.Errorf("got %+v, %v, want %+v", got, err, token)
		}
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
	if err != nil {
		t.Fatal(err)
	}
	content := string(raw)
	change := func(from, to string) string {
		if !strings.Contains(content, from) {
			t.Fatalf("%s has no %s", content, from)
		}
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
		if got != nil || !errors.Is(err, c.want) || !strings.Contains(err.Error(), c.text) {
			t.Errorf("%s: got %+v, %v; want %v with %q", c.name, got, err, c.want, c.text)
		}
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
		if text, err := bank.Sign(token); err == nil {
			t.Errorf("%+v became %s", token, text)
		}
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
		if err != nil || got != c.want || got.String() != c.all {
			t.Errorf("%s: got %s, %v, want %s", c.names, got, err, c.all)
		}
	}
	if Transfer.Allow(Operate) || Operate.Allow(Transfer) || Transfer.Allow(Accounts) || Read.Allow(Transfer) {
		t.Error("a right allows what it does not include")
	}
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
		if err != nil {
			t.Fatal(err)
		}
		for j, server := range steps {
			near := j == i || j == i+1 || j == i-1
			if err := handshake(t, client.PeerTLS(), server.ServerTLS()); near && err != nil {
				t.Errorf("a server at step %d calls one at step %d: %v", i, j, err)
			}
			known := i < 2 && j < 3 || i >= 2 && j > 0
			if err := handshake(t, config, server.ServerTLS()); known != (err == nil) || !known && !errors.Is(err, ErrUnknownServer) {
				t.Errorf("a token of step %d meets a server at step %d: %v", i, j, err)
			}
			if _, err := server.Check(token, now); known != (err == nil) {
				t.Errorf("a server at step %d is shown a token of step %d: %v", j, i, err)
			}
		}
	}
}

func TestClientRefusesTokenWithoutPin(t *testing.T) {
	c, err := parseClaims(signed(t, bank, shop))
	if err != nil {
		t.Fatal(err)
	}
	c.Servers = "AAAA"
	b, err := json.Marshal(c)
	if err != nil {
		t.Fatal(err)
	}
	for _, token := range []string{"", crafted(header, string(b))} {
		if _, err := ClientTLS(token); !errors.Is(err, ErrMalformed) {
			t.Errorf("%q: got %v, want ErrMalformed", token, err)
		}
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
		if (got == nil) == (err == nil) {
			t.Fatalf("got %+v and %v", got, err)
		}
		if err == nil && signed(t, bank, *got) != text {
			t.Errorf("%q was accepted as %+v", text, got)
		}
		if _, err := ClientTLS(text); err == nil && !strings.HasPrefix(text, header) {
			t.Errorf("%q has another header, but was accepted", text)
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
			if err == nil || !strings.HasSuffix(err.Error(), limits) {
				t.Errorf("%v: want%s", err, limits)
			}
		}
	}
	forged := Token{Name: "-x", Owner: "a --rights accounts", PaysFrom: "$(x)", UpTo: `"`}
	if got, want := forged.Command(), `raftbank token create NAME --rights RIGHTS --owner OWNER --pays-from ACCOUNT --up-to AMOUNT`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

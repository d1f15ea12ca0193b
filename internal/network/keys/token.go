package keys

import (
	"bytes"
	"cmp"
	"crypto/ed25519"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"strings"
	"time"

	"raftbank/internal/core/txn"
	"raftbank/internal/text/cmdline"
	"raftbank/internal/text/textenc"
)

// Reasons for rejecting a token. Check wraps them with advice on what to do.
var (
	ErrTooLarge  = errors.New("the token is too large")
	ErrMalformed = errors.New("this is not a valid raftbank token")
	ErrForeign   = errors.New("the token belongs to another bank")
	ErrOldKey    = errors.New("the token was signed with a key that the bank no longer has")
	ErrForged    = errors.New("the token's signature is invalid: the token was modified or truncated")
	ErrEarly     = errors.New("the token is not valid yet")
	ErrExpired   = errors.New("the token has expired")
	ErrRevoked   = errors.New("the token was revoked")
)

const (
	// MaxAge is the longest lifetime of a token.
	MaxAge = 400 * 24 * time.Hour
	// CommandAge is the lifetime of the token that a command signs for itself with the key file.
	CommandAge = time.Minute
	// MaxTokenBytes bounds a token's length. A longer token is rejected without being parsed.
	MaxTokenBytes = 2048
	// Skew is how long before its start a token is accepted, to allow for clocks that differ
	// between machines.
	Skew = time.Minute
	// header begins every token: {"alg":"EdDSA","typ":"JWT"}.
	header = "eyJhbGciOiJFZERTQSIsInR5cCI6IkpXVCJ9."
)

// A Token identifies a client and lists its rights.
type Token struct {
	Name   string    `json:"name"` // 1 to 64 letters, digits and . _ @ -
	ID     string    `json:"id"`   // random, unique to this token
	Rights Rights    `json:"rights"`
	From   time.Time `json:"from"`            // start of validity, in whole seconds
	Until  time.Time `json:"until"`           // end of validity, at most MaxAge later
	Owner  string    `json:"owner,omitempty"` // if set, restricts the token to this owner's accounts
	// PaysFrom and UpTo are as in tokens.Holder.
	PaysFrom string `json:"pays_from,omitempty"`
	UpTo     string `json:"up_to,omitempty"`

	// SignedBy is the key that has signed the token. Only Verifier.Check sets it.
	SignedBy txn.KeyID `json:"-"`
}

// claims is the signed payload of a token.
type claims struct {
	Bank    string   `json:"iss"`
	Name    string   `json:"sub"`
	ID      string   `json:"jti"`
	From    int64    `json:"nbf"`
	Until   int64    `json:"exp"`
	Rights  []string `json:"rights"`
	Servers string   `json:"servers"`
	Owner   string   `json:"owner,omitempty"`

	PaysFrom string `json:"pays_from,omitempty"`
	UpTo     string `json:"up_to,omitempty"`
}

var (
	nameForm    = regexp.MustCompile(`^[A-Za-z0-9._@-]{1,64}$`)
	accountForm = regexp.MustCompile(`^[a-z0-9._:@-]{1,64}$`)
	upToForm    = regexp.MustCompile(`^\d{1,30}(\.\d{1,18})? [A-Z][A-Z0-9]{0,3}$`)
)

// CheckName returns an error if name is not a valid token name.
func CheckName(name string) error {
	if !nameForm.MatchString(name) {
		return fmt.Errorf("invalid token name %q: must be 1 to 64 letters, digits or the characters . _ @ -", name)
	}
	return nil
}

// Validate checks the token's name, rights and lifetime. It applies both to new tokens and to
// parsed ones.
func (t *Token) Validate() error {
	if err := CheckName(t.Name); err != nil {
		return err
	}
	switch {
	case t.Rights == 0:
		return errors.New("a token needs at least one right: read, refund, support, transfer, accounts or operate")
	case t.Owner != "" && t.Rights.Allow(Refund):
		return errors.New("a token with an owner cannot have the right refund; with transfer, it can refund what its owner has received")
	case t.Owner != "" && t.Rights.Allow(Support):
		return errors.New("a token with an owner cannot have the right support; with transfer, it can release the holds for its owner")
	case !t.From.Before(t.Until) || t.Until.Sub(t.From) > MaxAge:
		return fmt.Errorf("a token's lifetime must be positive and at most %d days", MaxAge/(24*time.Hour))
	}
	return t.validatePayer()
}

// validatePayer checks PaysFrom and UpTo.
func (t *Token) validatePayer() error {
	switch {
	case t.PaysFrom == "" && t.UpTo != "":
		return errors.New("--up-to needs --pays-from")
	case t.PaysFrom == "":
	case t.Rights.Allow(Transfer):
		return errors.New("--pays-from would not limit a token with the right transfer or accounts, which pays from every customer's account")
	case t.Owner != "":
		return errors.New("--pays-from cannot be combined with --owner")
	case !accountForm.MatchString(t.PaysFrom):
		return fmt.Errorf("invalid --pays-from %.70q: must be the lower-case name or the number of an account", t.PaysFrom)
	case t.UpTo != "" && !upToForm.MatchString(t.UpTo):
		return fmt.Errorf(`invalid --up-to %.70q: must be an amount with a decimal point, if any, and its currency, such as "20.00 EUR"`, t.UpTo)
	}
	return nil
}

// Sign returns the token as text, signed with the bank's first key.
// Errors: those of Validate.
func (a *Authority) Sign(t Token) (string, error) {
	if err := t.Validate(); err != nil {
		return "", err
	}
	payload, err := json.Marshal(claims{
		Bank: hex.EncodeToString(a.Bank[:]), Name: t.Name, ID: t.ID, From: t.From.Unix(), Until: t.Until.Unix(),
		Rights: t.Rights.Names(), Servers: pin(a.Keys[0].Servers).String(), Owner: t.Owner, PaysFrom: t.PaysFrom, UpTo: t.UpTo,
	})
	if err != nil {
		panic("unreachable: texts and numbers always marshal: " + err.Error())
	}
	return sign(a.secret[0].tokens, header, payload), nil
}

// sign returns a JWS in compact serialization (RFC 7515). head is the encoded header, including its
// trailing dot.
func sign(key ed25519.PrivateKey, head string, payload []byte) string {
	text := head + base64.RawURLEncoding.EncodeToString(payload)
	return text + "." + base64.RawURLEncoding.EncodeToString(ed25519.Sign(key, []byte(text)))
}

// Check verifies that the bank signed a token and that it is valid at now, and returns its
// contents. It does not check for revocation.
//
// Errors: ErrTooLarge, ErrMalformed, ErrForeign, ErrOldKey, ErrForged, ErrEarly, ErrExpired.
func (v *Verifier) Check(token string, now time.Time) (*Token, error) {
	c, err := parseClaims(token)
	if err != nil {
		return nil, withAdvice(err, c)
	}
	key, err := v.verify(token, c)
	if err != nil {
		return nil, withAdvice(err, c)
	}
	rights, err := ParseRights(c.Rights...)
	t := c.token(rights)
	t.SignedBy = key
	if err == nil {
		err = t.Validate()
	}
	switch {
	case err != nil:
		return nil, withAdvice(fmt.Errorf("%w: %w", ErrMalformed, err), c)
	case now.Add(Skew).Before(t.From):
		return nil, fmt.Errorf("%w: it is valid from %s, but the time on this machine is %s. Check the clocks of this machine and of the one that created the token",
			ErrEarly, t.From.UTC().Format(time.RFC3339), now.UTC().Format(time.RFC3339))
	case !now.Before(t.Until):
		return nil, withAdvice(fmt.Errorf("%w at %s", ErrExpired, t.Until.UTC().Format(time.RFC3339)), c)
	}
	return t, nil
}

// verify returns the key that has signed a token. If there is none, it uses the unverified claims to
// choose the most helpful error.
func (v *Verifier) verify(token string, c *claims) (txn.KeyID, error) {
	dot := strings.LastIndexByte(token, '.')
	signature, err := base64.RawURLEncoding.Strict().DecodeString(token[dot+1:])
	known := false
	for i := range v.Keys {
		if err == nil && ed25519.Verify(v.Keys[i].Tokens[:], []byte(token[:dot]), signature) {
			return v.Keys[i].ID, nil
		}
		known = known || pin(v.Keys[i].Servers).String() == c.Servers
	}
	switch {
	case c.Bank != hex.EncodeToString(v.Bank[:]):
		return 0, ErrForeign
	case !known:
		return 0, ErrOldKey
	}
	return 0, ErrForged
}

// Revoked returns ErrRevoked, with advice on how to replace t.
func (t *Token) Revoked() error {
	return fmt.Errorf("%w. Create a new token on a machine that has bank.key: %s", ErrRevoked, t.Command())
}

// ParseUnverified returns a token's contents without verifying its signature, so that a client can
// inspect its own token. Use Check to authenticate a token.
//
// Errors: ErrTooLarge, ErrMalformed.
func ParseUnverified(token string) (*Token, error) {
	c, err := parseClaims(token)
	if err != nil {
		return nil, withAdvice(err, c)
	}
	rights, err := ParseRights(c.Rights...)
	if err != nil {
		return nil, withAdvice(fmt.Errorf("%w: %w", ErrMalformed, err), c)
	}
	return c.token(rights), nil
}

func (c *claims) token(rights Rights) *Token {
	return &Token{Name: c.Name, ID: c.ID, Rights: rights, From: time.Unix(c.From, 0), Until: time.Unix(c.Until, 0), Owner: c.Owner,
		PaysFrom: c.PaysFrom, UpTo: c.UpTo}
}

// SameBank reports whether two tokens claim to belong to the same bank. It verifies neither.
func SameBank(a, b string) bool {
	x, _ := parseClaims(a)
	y, _ := parseClaims(b)
	return x != nil && y != nil && x.Bank == y.Bank
}

// LooksLikeToken reports whether text contains the beginning of a token.
func LooksLikeToken(text string) bool { return strings.Contains(text, header) }

// Clean returns the token in a text that was read from a file or copied from one: decoded, and
// without a byte-order mark or surrounding white space. Text that cannot be decoded is only
// trimmed, and is refused when it is used.
func Clean(text string) string {
	if decoded, err := textenc.Decode([]byte(text)); err == nil {
		text = string(decoded)
	}
	return strings.TrimSpace(text)
}

// parseClaims decodes a token's claims without verifying its signature.
//
// Errors: ErrTooLarge, ErrMalformed.
func parseClaims(token string) (*claims, error) {
	if len(token) > MaxTokenBytes {
		return nil, fmt.Errorf("%w: %d bytes, the limit is %d", ErrTooLarge, len(token), MaxTokenBytes)
	}
	payload, _, ok := strings.Cut(strings.TrimPrefix(token, header), ".")
	if !ok || !strings.HasPrefix(token, header) || strings.ContainsAny(token, "\r\n") { // the base64 decoder would skip line breaks
		return nil, ErrMalformed
	}
	b, err := base64.RawURLEncoding.Strict().DecodeString(payload)
	if err != nil {
		return nil, ErrMalformed
	}
	d := json.NewDecoder(bytes.NewReader(b))
	d.DisallowUnknownFields()
	c := &claims{}
	if err := d.Decode(c); err != nil || d.InputOffset() != int64(len(b)) {
		return nil, fmt.Errorf("%w, or it was created by a newer version", ErrMalformed)
	}
	return c, nil
}

// withAdvice appends to err the command that creates a replacement token. c may be nil.
func withAdvice(err error, c *claims) error {
	t := &Token{}
	if c != nil {
		rights, _ := ParseRights(c.Rights...) // Command has a placeholder for none
		t = c.token(rights)
	}
	return fmt.Errorf("%w. Create a new token on a machine that has bank.key: %s", err, t.Command())
}

// Command returns the command that creates a token like t, with all its limits. t may be unverified,
// so an invalid value is replaced by a placeholder.
func (t *Token) Command() string {
	name := "NAME"
	if nameForm.MatchString(t.Name) && t.Name[0] != '-' {
		name = t.Name
	}
	command := fmt.Sprintf("raftbank token create %s --rights %s", name, cmp.Or(t.Rights.String(), "RIGHTS"))
	for _, limit := range []struct {
		flag, value, placeholder string
		form                     *regexp.Regexp
	}{
		{" --owner ", t.Owner, "OWNER", accountForm},
		{" --pays-from ", t.PaysFrom, "ACCOUNT", accountForm},
		{" --up-to ", t.UpTo, "AMOUNT", upToForm},
	} {
		if limit.form.MatchString(limit.value) {
			command += limit.flag + cmdline.Word(limit.value)
		} else if limit.value != "" {
			command += limit.flag + limit.placeholder
		}
	}
	return command
}

package sso

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/coreos/go-oidc/v3/oidc"

	"raftbank/client"
	"raftbank/internal/client/tokens"
)

const (
	namePrefix   = "sso:"
	maxNameBytes = 120 // including the prefix "sso:"
)

// algorithms are the accepted signature algorithms, all of which use public keys. With a shared
// secret, the proxy could sign tokens itself.
var algorithms = []string{
	oidc.RS256, oidc.RS384, oidc.RS512, oidc.PS256, oidc.PS384, oidc.PS512,
	oidc.ES256, oidc.ES384, oidc.ES512, oidc.EdDSA,
}

// Verifier checks the ID tokens of one provider. It is safe for concurrent use.
type Verifier struct {
	options Options
	keys    *keyCache
}

// New returns a Verifier for valid options. It does not contact the provider.
func New(o Options) *Verifier {
	return &Verifier{options: o, keys: newKeyCache(newProvider(o).fetchKeys, o.Log)}
}

// Verify returns the user of an ID token, who has no rights unless a configured group matches.
// Errors: client.ErrUnauthorised with the reason, or client.ErrUnavailable if the provider's keys
// are needed and cannot be fetched.
func (v *Verifier) Verify(token string) (tokens.Holder, error) {
	holder, err := v.verify(token)
	if errors.Is(err, errNoKeys) {
		return tokens.Holder{}, &client.Error{Code: client.CodeUnavailable, Phase: "token", Retryable: true, Message: err.Error()}
	}
	if err != nil {
		return tokens.Holder{}, &client.Error{Code: client.CodeUnauthorised, Phase: "token", Message: "the ID token is refused: " + err.Error()}
	}
	return holder, nil
}

func (v *Verifier) verify(token string) (tokens.Holder, error) {
	claims, expiry, err := v.claimsOf(token)
	if err != nil {
		return tokens.Holder{}, err
	}
	name, err := v.nameOf(claims)
	if err != nil {
		return tokens.Holder{}, err
	}
	return tokens.Holder{Name: name, Rights: v.rightsOf(claims).Names(), Until: expiry}, nil
}

// claimsOf returns the claims of a token that is valid and was issued for this bank.
func (v *Verifier) claimsOf(token string) (claims map[string]any, expiry time.Time, err error) {
	signature := &signatureCheck{keys: v.keys}
	config := &oidc.Config{ClientID: v.options.Audience, SupportedSigningAlgs: algorithms}
	id, err := oidc.NewVerifier(v.options.Issuer, signature, config).Verify(context.Background(), token)
	if signature.err != nil {
		return nil, time.Time{}, signature.err
	}
	if expired, ok := errors.AsType[*oidc.TokenExpiredError](err); ok {
		return nil, time.Time{}, fmt.Errorf("it expired at %s", expired.Expiry.UTC().Format(time.RFC3339))
	}
	if err != nil {
		return nil, time.Time{}, err
	}
	if err := id.Claims(&claims); err != nil {
		return nil, time.Time{}, err
	}
	if err := v.checkClient(claims, id.Audience); err != nil {
		return nil, time.Time{}, err
	}
	return claims, id.Expiry, nil
}

func (v *Verifier) nameOf(claims map[string]any) (string, error) {
	const maxValueBytes = maxNameBytes - len(namePrefix)
	// The JSON decoder turns invalid UTF-8 into RuneError, which could give two users one name.
	unsuitable := func(r rune) bool { return !unicode.IsPrint(r) || r == utf8.RuneError }
	claim := v.options.NameClaim
	value, _ := claims[claim].(string)
	var fault string
	switch {
	case strings.TrimSpace(value) == "":
		fault = "is missing, blank or not a string"
	case len(value) > maxValueBytes:
		fault = fmt.Sprintf("has %d bytes, but the limit is %d", len(value), maxValueBytes)
	case strings.ContainsFunc(value, unsuitable):
		fault = "has unprintable characters or invalid UTF-8"
	case isUnverifiedEmail(claims, claim):
		fault = "has an unverified address"
	default:
		return namePrefix + value, nil
	}
	return "", fmt.Errorf("the claim %q, which names the user, %s. Correct it at the provider, or choose another with --sso-name-claim", claim, fault)
}

// isUnverifiedEmail reports whether a claim is an address that its user may not own.
func isUnverifiedEmail(claims map[string]any, claim string) bool {
	verified := claims["email_verified"] // some providers send a string, and some omit it
	return claim == "email" && (verified == false || verified == "false")
}

// isPrivateGoogleAccount reports whether a claim is an address that Google verified only once. Its
// user can keep such an account after losing the mailbox. Google vouches for Gmail addresses, and for
// the accounts of an organization, which have the claim hd.
func isPrivateGoogleAccount(claims map[string]any, claim string) bool {
	issuer, _ := claims["iss"].(string)
	if claim != "email" || strings.TrimPrefix(issuer, "https://") != "accounts.google.com" {
		return false
	}
	address, _ := claims[claim].(string)
	organization, _ := claims["hd"].(string)
	return organization == "" && !strings.HasSuffix(strings.ToLower(address), "@gmail.com")
}

// signatureCheck is the oidc.KeySet for one token. It keeps its error, which the library returns
// only as text.
type signatureCheck struct {
	keys *keyCache
	err  error
}

// VerifySignature implements oidc.KeySet.
func (s *signatureCheck) VerifySignature(ctx context.Context, token string) (payload []byte, err error) {
	payload, s.err = s.keys.verify(ctx, token)
	return payload, s.err
}

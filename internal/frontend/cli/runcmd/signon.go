package runcmd

import (
	"io"
	"net/url"
	"slices"

	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/httpapi"
	"raftbank/internal/frontend/sso"
)

// signOnArgs are the flags of client and start for single sign-on.
type signOnArgs struct {
	options    sso.Options
	groups     []string
	signOutURL string
}

func (s *signOnArgs) addFlags(f *pflag.FlagSet) {
	f.StringVar(&s.options.Issuer, "sso-issuer", "", "single sign-on: also accept ID tokens from the OpenID Connect provider at `URL`")
	f.StringVar(&s.options.Audience, "sso-audience", "", "the client `ID` for which ID tokens must be issued")
	f.StringSliceVar(&s.options.TrustedClients, "sso-trusted-client", nil, "also accept tokens for that audience that were issued to the client `ID`; repeat the flag, or separate ids with commas")
	f.StringArrayVar(&s.groups, "sso-group", nil, "give a group rights, as `GROUP=RIGHTS`; repeat the flag, or separate groups with semicolons")
	f.StringVar(&s.options.NameClaim, "sso-name-claim", "sub", "the `CLAIM` that names a user, permanently, in the history")
	f.StringVar(&s.options.GroupsClaim, "sso-groups-claim", "groups", "the `CLAIM` that lists a user's groups")
	f.StringVar(&s.signOutURL, "sso-sign-out-url", "/oauth2/sign_out", "the `URL` at which the console ends the proxy's session")
}

func (s *signOnArgs) enabled() bool {
	return s.options.Issuer != "" || s.options.Audience != "" || len(s.groups) > 0 || len(s.options.TrustedClients) > 0
}

// parse checks the flags, and completes the options.
func (s *signOnArgs) parse() (err error) {
	if !s.enabled() {
		return nil
	}
	s.options.Groups, err = sso.ParseGroups(s.groups)
	if err != nil {
		return exit.Usagef("--sso-group: %v", err)
	}
	if err := s.options.Validate(); err != nil {
		return exit.Usagef("single sign-on: %v", err).Hint("it needs --sso-issuer, --sso-audience and --sso-group")
	}
	signOut, err := url.Parse(s.signOutURL)
	if err != nil || s.signOutURL == "" || !slices.Contains([]string{"", "http", "https"}, signOut.Scheme) {
		return exit.Usagef("invalid --sso-sign-out-url %q: must be a path or an HTTP URL", s.signOutURL)
	}
	return nil
}

// checkBank refuses single sign-on for an open bank, which would give every user all rights.
func (s *signOnArgs) checkBank(protected bool) error {
	if s.enabled() && !protected {
		return exit.Usagef("single sign-on needs a protected bank, and a token for the client server").
			Hint("create the bank with raftbank init, and run raftbank client with --token-file FILE")
	}
	return nil
}

// build returns what the parsed flags ask for, or nil.
func (s *signOnArgs) build(log io.Writer) *httpapi.SignOn {
	if !s.enabled() {
		return nil
	}
	options := s.options
	options.Log = log
	verifier := sso.New(options)
	return &httpapi.SignOn{Verify: verifier.Verify, DescribeGroups: verifier.DescribeGroups, SignOutURL: s.signOutURL}
}

package app

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/service"
	"raftbank/internal/network/keys"
	"raftbank/internal/server/daemon"
	"raftbank/internal/text/textenc"
)

// Token returns the token from --token-file, or else from RAFTBANK_TOKEN. It returns "" if there is
// none, and in the demo, whose bank is open. If the token expires soon, the first call prints a
// warning, even with --quiet: scheduled jobs use that flag, and need the warning most.
func (a *App) Token() (string, error) {
	token, err := a.ReadToken()
	if warning := service.ExpiryWarning(token, time.Now()); warning != "" && a.warnExpiry != nil {
		a.warnExpiry.Do(func() { _, _ = fmt.Fprintln(a.Err, warning) })
	}
	return token, err
}

// CommandToken is Token, but reads it only once in a command.
func (a *App) CommandToken() (string, error) {
	if a.known != nil {
		return a.known.token()
	}
	return a.Token()
}

// ReadToken is token without the warning.
func (a *App) ReadToken() (string, error) {
	switch {
	case a.Files != "":
		return "", nil
	case a.TokenFile == "":
		return keys.Clean(a.Getenv(EnvName("token"))), nil
	}
	return ReadTokenFile(a.TokenFile)
}

// TokenFileMaxBytes leaves ample space for white space around a token.
const TokenFileMaxBytes = 64 << 10

// ReadTokenFile returns the token in the file of --token-file.
func ReadTokenFile(path string) (string, error) {
	text, err := textenc.ReadFile(path, TokenFileMaxBytes)
	if err != nil {
		return "", exit.Usagef("--token-file: %v", err)
	}
	return strings.TrimSpace(string(text)), nil
}

// KeyFileFlag adds --key-file, and returns a function that gives its value or the default path.
func (a *App) KeyFileFlag(f *pflag.FlagSet) func() string {
	given := f.String("key-file", "", "`FILE` with the bank's key (default: bank.key next to the configuration if it exists, otherwise ./raftbank-data/bank.key)")
	return func() string {
		return cmp.Or(*given, a.UsualKeyFile())
	}
}

// UsualKeyFile is where commands look for the key.
func (a *App) UsualKeyFile() string {
	beside := filepath.Join(filepath.Dir(a.ConfigPath), "bank.key")
	if a.ConfigPath != "" {
		if _, err := os.Stat(beside); err == nil {
			return beside
		}
	}
	return daemon.KeyFileOf(filepath.Join(deploy.DefaultDataDir, "ID"))
}

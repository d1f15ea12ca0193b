package app

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// Without the flag, the command for the next page would ask another bank.
func TestSuggestedCommandsNameTheConfiguration(t *testing.T) {
	a := &App{ConfigPath: "shop.toml", Getenv: func(string) string { return "" }}
	for _, line := range []string{"history mia:eur", "find --cursor x", "account list --after mia:eur"} {
		if got, want := a.Command("%s", line), "raftbank --config shop.toml "+line; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// Without the flag, a protected bank would refuse the suggested command.
func TestSuggestedCommandsNameTheTokenFile(t *testing.T) {
	env := map[string]string{}
	a := &App{ConfigPath: "shop.toml", TokenFile: "my.token", Getenv: func(name string) string { return env[name] }}
	require.Equal(t, "raftbank --config shop.toml --token-file my.token resolve x", a.Command("resolve x"))
	require.Equal(t, "run: raftbank --config shop.toml --token-file my.token status", a.localCommands("run: raftbank status"))

	// A server takes no token, and a command that has the flag does not get it twice.
	require.Equal(t, "raftbank --config shop.toml server 1", a.localCommands("raftbank server 1"))
	require.Equal(t, "raftbank --config shop.toml status --token-file other", a.Command("status --token-file other"))

	// The variable still applies to the next command.
	env[EnvName("token-file")] = "my.token"
	require.Equal(t, "raftbank --config shop.toml status", a.Command("status"))

	// A token that was given in place of its file is not printed.
	a.TokenFile = "eyJhbGciOiJFZERTQSIsInR5cCI6IkpXVCJ9.eyJzdWIiOiJzaG9wIn0.c2lnbmF0dXJl"
	require.Equal(t, "raftbank --config shop.toml status", a.Command("status"))
}

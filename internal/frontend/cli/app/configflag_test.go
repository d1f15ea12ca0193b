package app

import "testing"

// Without the flag, the command for the next page would ask another bank.
func TestSuggestedCommandsNameTheConfiguration(t *testing.T) {
	a := &App{ConfigPath: "shop.toml", Getenv: func(string) string { return "" }}
	for _, line := range []string{"history mia:eur", "find --cursor x", "account list --after mia:eur"} {
		if got, want := a.Command("%s", line), "raftbank --config shop.toml "+line; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

package cli

import (
	"os"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/exit"
)

// checkNewBank refuses a configuration that a new bank must not be created with. It is not applied
// to existing banks, which keep the currency that they were created with.
func checkNewBank(a *App) error {
	code := a.Topology.Currency.String()
	if code == "" || a.isConfiguredCurrency(code) {
		return nil
	}
	return exit.Usagef("%s: unknown currency %q; the currency cannot be changed after the bank is created", a.ConfigPath, code).
		Hint("use an ISO 4217 code such as EUR, or define your own currency with a line such as %s = 2 under [decimals]", code)
}

// currencyRequired is the error for an account that is opened without a currency.
func currencyRequired(t *shard.Topology) error {
	err := exit.Usagef("--currency is required, for example --currency EUR; it cannot be changed later")
	if t.Empty() {
		return err
	}
	return err.Hint("to use the unnamed currency of the founding accounts, pass --currency=")
}

// isEmptyDir reports whether a directory is missing or has no entries.
func isEmptyDir(path string) bool {
	entries, _ := os.ReadDir(path)
	return len(entries) == 0
}

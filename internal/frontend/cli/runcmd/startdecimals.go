package runcmd

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/pflag"

	"raftbank/client"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// decimalsFlag is start --decimals. It wraps pflag's StringToInt, which would silently keep the last
// of two numbers for one code.
type decimalsFlag struct {
	pflag.Value
	digits   map[string]int
	conflict error
}

func addDecimalsFlag(f *pflag.FlagSet) *decimalsFlag {
	d := &decimalsFlag{}
	f.StringToIntVar(&d.digits, "decimals", nil, "create a new bank with these decimal places, as comma-separated `CODE=N` pairs; may be repeated")
	flag := f.Lookup("decimals")
	d.Value = flag.Value
	flag.Value = d
	return d
}

// Set implements pflag.Value.
func (d *decimalsFlag) Set(text string) error {
	for pair := range strings.SplitSeq(text, ",") {
		code, _, _ := strings.Cut(pair, "=")
		earlier, repeated := d.digits[code]
		if err := d.Value.Set(pair); err != nil {
			return err
		}
		if repeated && earlier != d.digits[code] {
			d.conflict = exit.Usagef("--decimals: %s is given with both %d and %d decimal places", code, earlier, d.digits[code]).
				Hint("give each currency once")
		}
	}
	return nil
}

// table checks the flag's values and returns them.
func (d *decimalsFlag) table() ([]shard.Decimals, error) {
	table, err := shard.ParseNamedDigits(d.digits)
	if err != nil {
		return nil, exit.Usagef("--decimals: %v", err)
	}
	return table, d.conflict
}

// chooseDecimals applies --decimals to a new bank without a configuration file. In any other case it
// changes nothing, and refuses what the file contradicts.
func chooseDecimals(a *app.App, s *startArgs) error {
	if len(s.Decimals) == 0 {
		return nil
	}
	existing := hasData(a.Topology, s.DataDir)
	if !existing && a.ConfigPath == "" {
		a.Topology.Decimals = s.Decimals
		s.unsaved = true
		return nil
	}
	configured := shard.DigitsByCode(a.Topology.AllDecimals())
	for _, d := range s.Decimals {
		digits, known := configured[d.Currency.String()]
		if !known && existing {
			continue // the bank may have recorded it, which confirmDecimals checks
		}
		if !known {
			digits, known = client.Currency(d.Currency.String()).Digits()
		}
		if err := compareDecimals(d, "the configuration "+a.ConfigPath, digits, known); err != nil {
			return err
		}
	}
	return nil
}

// confirmDecimals compares --decimals with the running bank, whose recorded decimal places take
// precedence over its configuration.
func confirmDecimals(ctx context.Context, c app.Backend, s startArgs) error {
	for _, d := range s.Decimals {
		digits, err := c.DecimalPlaces(ctx, client.Currency(d.Currency.String()))
		unknown := errors.Is(err, client.ErrRefused)
		// If the configuration contradicts the bank too, digits is still the bank's value.
		var failure *client.Error
		differs := errors.As(err, &failure) && failure.Cause == client.CauseOtherConfiguration && digits != int(d.Digits)
		if err != nil && !unknown && !differs {
			return fmt.Errorf("cannot check --decimals: %w", err)
		}
		if err := compareDecimals(d, "the bank in "+s.DataDir, digits, !unknown); err != nil {
			return err
		}
	}
	return nil
}

// compareDecimals returns a usage error unless source knows the currency, with the given decimal places.
func compareDecimals(given shard.Decimals, source string, digits int, known bool) error {
	if known && digits == int(given.Digits) {
		return nil
	}
	fact := fmt.Sprintf("which does not define %s", given.Currency)
	if known {
		fact = fmt.Sprintf("where %s has %s", given.Currency, human.Plural(digits, "decimal place"))
	}
	return exit.Usagef("--decimals %s=%d contradicts %s, %s", given.Currency, given.Digits, source, fact).
		Hint("omit --decimals. Recorded decimal places cannot be changed; to add a currency, list it under [decimals] in the configuration")
}

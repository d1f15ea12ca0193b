package restore

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"raftbank/internal/core/shard"
	"raftbank/internal/text/iso4217"
)

// chooseDecimals sets b.decimals, the table of decimal places that the new bank records. If the old
// bank had recorded a table, the new bank keeps it, with any currencies that the operator adds.
//
// Otherwise chooseDecimals builds a table and returns it in added. It takes each currency from the
// operator's choices, the configuration or ISO 4217, in that order of precedence. The new bank
// always gets a table, because without one each client would convert amounts by its own
// configuration.
//
// Errors: InputError; the recorded table is damaged.
func (b *books) chooseDecimals() (added map[string]int, err error) {
	if _, err := shard.ParseDigits(b.chosen.Decimals); err != nil {
		return nil, InputError{fmt.Errorf("--decimals: %w", err)}
	}
	table := maps.Clone(b.point.Decimals)
	if table == nil {
		if table, err = b.configuredDecimals(); err != nil {
			return nil, err
		}
		added = maps.Clone(table)
		delete(added, "") // the unnamed currency
	}
	listed := shard.DigitsByCode(b.topology.Decimals)
	for _, code := range slices.Sorted(maps.Keys(b.chosen.Decimals)) {
		if digits, recorded := table[code]; recorded && digits != b.chosen.Decimals[code] {
			return nil, InputError{fmt.Errorf("%s is already recorded with %d decimal places, which cannot be changed to %d", code, digits, b.chosen.Decimals[code])}
		}
		table[code], listed[code] = b.chosen.Decimals[code], b.chosen.Decimals[code]
	}
	if b.decimals, err = shard.ParseDigits(table); err != nil {
		return nil, fmt.Errorf("the recorded decimal places are damaged: %w", err)
	}
	if len(b.chosen.Decimals) > 0 { // the new bank.toml must agree with the bank
		t := *b.topology
		t.Decimals, err = shard.ParseDigits(listed)
		b.topology = &t
	}
	return added, err
}

// configuredDecimals returns the table for an old bank that had none.
// Error: InputError, if the decimal places of a currency with accounts are unknown.
func (b *books) configuredDecimals() (map[string]int, error) {
	table := shard.DigitsByCode(b.topology.AllDecimals())
	maps.Copy(table, b.chosen.Decimals)
	var unknown []string
	for _, c := range b.currencies {
		if _, listed := table[c.String()]; listed {
			continue
		}
		digits, standard := iso4217.Digits(c.String())
		table[c.String()] = digits
		if !standard && c != b.topology.Currency {
			unknown = append(unknown, c.String())
		}
	}
	slices.Sort(unknown)
	if len(unknown) > 0 {
		return nil, InputError{fmt.Errorf("the old bank has accounts in %s, but neither it nor the configuration records their decimal places. "+
			"Give the numbers that the amounts were entered with: --decimals %s=N", strings.Join(unknown, ", "), strings.Join(unknown, "=N,"))}
	}
	return table, nil
}

package app

import (
	"testing"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// TestDecimalPlacesFollowISO4217 matters because other systems read minor units by that standard.
func TestDecimalPlacesFollowISO4217(t *testing.T) {
	for code, want := range map[client.Currency]int{"COP": 2, "IDR": 2, "IQD": 3, "JPY": 0, "KWD": 3, "EUR": 2, "XXL": 0, "XCG": 2, "DEM": 2} {
		if got := digitsOf(&shard.Topology{}, code); got != want {
			t.Errorf("%s has %d digits, want %d", code, got, want)
		}
	}
}

// A bank that was founded with a code that raftbank 0.2.0 did not know counts it in whole units.
func TestFoundingCurrencyKeepsItsDigits(t *testing.T) {
	ves, _ := shard.ParseCurrency("VES")
	if got := digitsOf(&shard.Topology{Currency: ves}, "VES"); got != 0 {
		t.Errorf("without [decimals]: %d digits, want 0", got)
	}
	if got := digitsOf(&shard.Topology{Currency: ves, Decimals: []shard.Decimals{{Currency: ves, Digits: 2}}}, "VES"); got != 2 {
		t.Errorf("with [decimals]: %d digits, want 2", got)
	}
}

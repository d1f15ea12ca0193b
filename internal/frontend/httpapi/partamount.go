package httpapi

import "raftbank/client"

// partAmount is the amount of a part: a number of minor units, or "all".
type partAmount struct {
	units client.Amount
	all   bool
}

// recordedAmount is the amount of a part that the bank has recorded. Only a transfer of everything
// available that was refused has none.
func recordedAmount(units client.Amount) partAmount {
	return partAmount{units: units, all: units.IsZero()}
}

// MarshalText implements encoding.TextMarshaler.
func (p partAmount) MarshalText() ([]byte, error) {
	if p.all {
		return []byte("all"), nil
	}
	return p.units.MarshalText()
}

// UnmarshalText implements encoding.TextUnmarshaler.
func (p *partAmount) UnmarshalText(text []byte) error {
	if *p = (partAmount{all: string(text) == "all"}); p.all {
		return nil
	}
	return p.units.UnmarshalText(text)
}

func errAllAmongParts() error {
	return invalid("the amount all must be in the only part of a transfer")
}

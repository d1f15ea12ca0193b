package app

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/core/shard"
)

// bankDecimals is what one command has learned from the bank about decimal places and company
// accounts. They are needed deep inside parsers and printers, so the bank is asked on first use. The
// client's deadline bounds the wait.
type bankDecimals struct {
	// token reads the token once for all clients of the command, because --token-file may be a pipe.
	token func() (string, error)

	mu sync.Mutex
	// guarded by mu
	byCode map[client.Currency]decimalPlaces
	table  map[client.Currency]int // nil until IsCurrency needs it
	// company is nil until CompanyNumber needs it.
	company    map[string]client.Account
	companyErr error
}

// BeginCommand forgets what an earlier command has learned from the bank.
func (a *App) BeginCommand() {
	a.known = &bankDecimals{token: sync.OnceValues(a.Token), byCode: map[client.Currency]decimalPlaces{}}
}

// RetryPlaces returns an error if a currency's decimal places are unknown because the bank was
// unavailable. It forgets such failures, so that a command that keeps running asks again.
func (a *App) RetryPlaces() (err error) {
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	for code, p := range a.known.byCode {
		if errors.Is(p.err, client.ErrUnavailable) {
			err = p.err
			delete(a.known.byCode, code)
		}
	}
	return err
}

// decimalPlaces is a result of client.DecimalPlaces.
type decimalPlaces struct {
	digits int
	err    error
}

// Places returns a currency's decimal places. With an error, they are good only for display.
func (a *App) Places(code client.Currency) (int, error) {
	local := digitsOf(a.Topology, code)
	if a.known == nil || code == "" { // the unnamed currency counts in whole units
		return local, nil
	}
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	p, ok := a.known.byCode[code]
	if !ok {
		p.digits = local
		if c, done, err := a.Open(clienthook.Hook{}); err != nil {
			p.err = err
		} else {
			p.digits, p.err = c.DecimalPlaces(context.Background(), code)
			done()
		}
		a.known.byCode[code] = p
	}
	if e, ok := p.err.(*client.Error); ok { // callers may change the error's message
		own := *e
		return p.digits, &own
	}
	return p.digits, p.err
}

// digits returns a currency's decimal places for display. Amounts that are sent go through ParseMoney.
func (a *App) digits(code client.Currency) int {
	digits, _ := a.Places(code) // the best value known
	return digits
}

// WholeUnits reports whether amounts of the founding accounts can be sent as they are typed.
func (a *App) WholeUnits() bool {
	digits, err := a.Places(client.Currency(a.Topology.Currency.String()))
	return digits == 0 && err == nil
}

// digitsOf returns a currency's decimal places according to a configuration and ISO 4217 alone.
func digitsOf(t *shard.Topology, code client.Currency) int {
	if digits, ok := shard.DigitsByCode(t.AllDecimals())[string(code)]; ok {
		return digits
	}
	digits, _ := code.Digits()
	return digits
}

// IsConfiguredCurrency reports whether ISO 4217 or the configuration knows a currency.
func (a *App) IsConfiguredCurrency(code string) bool {
	_, standard := client.Currency(code).Digits()
	_, listed := shard.DigitsByCode(a.Topology.Decimals)[code]
	return standard || listed
}

// IsCurrency reports whether ISO 4217, the configuration or the bank knows a currency. Other words
// in capitals are notes.
func (a *App) IsCurrency(code string) bool {
	if a.IsConfiguredCurrency(code) {
		return true
	}
	if _, err := client.ParseCurrency(code); err != nil || code == "" || a.known == nil {
		return false
	}
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	if a.known.table == nil {
		a.known.table = map[client.Currency]int{}
		if c, done, err := a.Open(clienthook.Hook{}); err == nil {
			a.known.table = c.Decimals()
			done()
		}
	}
	_, ok := a.known.table[client.Currency(code)]
	return ok
}

// WithdrawnWarning returns the warning for a currency that ISO 4217 has withdrawn, or "".
func WithdrawnWarning(t *shard.Topology, code client.Currency) string {
	if _, listed := shard.DigitsByCode(t.Decimals)[string(code)]; !code.Withdrawn() || listed {
		return ""
	}
	return string(code) + " has been withdrawn from ISO 4217, and an account's currency cannot be changed. " +
		"To use it without this warning, list it under [decimals] in the configuration"
}

// PlacesError returns why some currency's amounts could not be converted, if the reason is not the
// user's input: the tables disagree, or the bank cannot be asked. Commands that read files report it
// once, instead of a bad line for each amount. The same goes for the names of company accounts.
func (a *App) PlacesError() error {
	if a.known == nil {
		return nil
	}
	a.known.mu.Lock()
	defer a.known.mu.Unlock()
	for _, code := range slices.Sorted(maps.Keys(a.known.byCode)) {
		if err := a.known.byCode[code].err; err != nil && !errors.Is(err, client.ErrRefused) {
			return err
		}
	}
	return a.known.companyErr
}

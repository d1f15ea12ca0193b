package config

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/pelletier/go-toml/v2"

	"raftbank/internal/core/shard"
	"raftbank/internal/text/textenc"
)

// maxFileBytes bounds a configuration file: 1,024 clusters of 5 servers need less than a third.
const maxFileBytes = 1 << 20

// file is the TOML form of a topology.
type file struct {
	Label          string         `toml:"label"`
	OpeningBalance *uint64        `toml:"opening_balance"`
	Currency       string         `toml:"currency"`
	BankAccounts   []string       `toml:"bank_accounts"`
	Decimals       map[string]int `toml:"decimals"`
	Clusters       []fileCluster  `toml:"cluster"`
	Added          []fileAdded    `toml:"added_server"`
	Storage        Storage        `toml:"storage"`
}

type fileCluster struct {
	Shard    uint32       `toml:"shard"`
	Accounts string       `toml:"accounts"`
	Parent   uint32       `toml:"split_from"`
	Servers  []fileServer `toml:"server"`
}

type fileServer struct {
	ID   uint32 `toml:"id"`
	Addr string `toml:"addr"`
}

// MaxDecimals is the largest number of decimal places that a currency can have.
const MaxDecimals = shard.MaxDigits

// Load reads and validates the file at path. If path is "", it returns the built-in default bank.
func Load(path string) (*shard.Topology, Storage, error) {
	if path == "" {
		return shard.DefaultTopology(), DefaultStorage(), nil
	}
	data, err := read(path)
	if err != nil {
		return nil, Storage{}, err
	}
	return Parse(data, path)
}

func read(path string) ([]byte, error) {
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return nil, fmt.Errorf("cannot read the configuration: %w", err)
	case info.IsDir():
		return nil, fmt.Errorf("cannot read the configuration: %s is a directory, not a TOML file", path)
	}
	data, err := textenc.ReadTOML(path, maxFileBytes)
	if err != nil {
		return nil, fmt.Errorf("cannot read the configuration: %w", err)
	}
	return data, nil
}

// Parse parses and validates a configuration. The error has one line for each problem, up to
// maxProblems, and each line begins with name.
func Parse(data []byte, name string) (*shard.Topology, Storage, error) {
	if len(data) > maxFileBytes {
		return nil, Storage{}, fmt.Errorf("%s: file is too large: %d bytes, the limit is %d", name, len(data), maxFileBytes)
	}
	if err := checkKeyCount(data); err != nil {
		return nil, Storage{}, fmt.Errorf("%s: %w", name, err)
	}
	f := file{Storage: DefaultStorage()}
	dec := toml.NewDecoder(bytes.NewReader(data))
	dec.DisallowUnknownFields()
	if err := dec.Decode(&f); err != nil {
		return nil, Storage{}, syntaxError(err, name, data)
	}
	t, splits, problems := f.topology()
	if len(problems) == 0 {
		problems = lines(t.Validate())
	}
	if len(problems) == 0 && len(f.Added) > 0 {
		var err error
		t, err = t.WithAdded(f.addedServers())
		problems = lines(err)
	}
	if len(problems) == 0 {
		var err error
		t, err = t.Extend(splits)
		problems = lines(err)
	}
	problems = firstProblems(append(problems, f.Storage.problems()...))
	if len(problems) > 0 {
		for i := range problems {
			problems[i] = fmt.Errorf("%s: %w", name, problems[i])
		}
		return nil, Storage{}, errors.Join(problems...)
	}
	return t, f.Storage, nil
}

// topology returns the founding topology, with defaults for what the file leaves out, and the splits.
func (f *file) topology() (*shard.Topology, []shard.Split, []error) {
	t := shard.DefaultTopology()
	if f.OpeningBalance != nil {
		t.OpeningBalance = *f.OpeningBalance
	}
	var problems []error
	t.Label = f.Label
	if err := CheckLabel(f.Label); err != nil {
		problems = append(problems, fmt.Errorf("label: %w", err))
	}
	currency, err := shard.ParseCurrency(f.Currency)
	if err != nil {
		problems = append(problems, fmt.Errorf("currency: %w", err))
	}
	t.Currency = currency
	if len(f.BankAccounts) > 0 { // treat an empty list like a missing one
		t.BankAccounts = f.BankAccounts
	}
	for _, code := range slices.Sorted(maps.Keys(f.Decimals)) {
		c, err := shard.ParseCurrency(code)
		if n := f.Decimals[code]; err == nil && (n < 0 || n > MaxDecimals) {
			err = fmt.Errorf("%s has %d decimal places: must be between 0 and %d", code, n, MaxDecimals)
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("decimals: %w", err))
			continue
		}
		t.Decimals = append(t.Decimals, shard.Decimals{Currency: c, Digits: uint8(f.Decimals[code])})
	}
	founding, splits, more := f.clusters()
	if f.Clusters != nil && (founding != nil || splits == nil) { // the default clusters can be split too
		t.Clusters = founding
	}
	return t, splits, append(problems, more...)
}

// clusters returns the founding clusters and the splits, both sorted by shard.
func (f *file) clusters() (founding []shard.Cluster, splits []shard.Split, problems []error) {
	for i, c := range f.Clusters {
		var servers []shard.Server
		for _, s := range c.Servers {
			servers = append(servers, shard.Server{ID: shard.ServerID(s.ID), Addr: s.Addr})
		}
		slices.SortStableFunc(servers, func(a, b shard.Server) int { return int(a.ID) - int(b.ID) })
		r, err := parseRange(c.Accounts)
		if c.Parent == 0 {
			founding = append(founding, shard.Cluster{Shard: shard.ID(c.Shard), Range: r, Servers: servers})
		} else {
			splits = append(splits, shard.Split{Parent: shard.ID(c.Parent), Child: shard.ID(c.Shard), Servers: servers})
			err = nil
			if c.Accounts != "" {
				err = errors.New("a cluster with split_from takes half of that cluster's accounts; remove the key accounts")
			}
		}
		if err != nil {
			problems = append(problems, fmt.Errorf("cluster %d (shard %d): %w", i+1, c.Shard, err))
		}
	}
	slices.SortStableFunc(founding, func(a, b shard.Cluster) int { return int(a.Shard) - int(b.Shard) })
	slices.SortStableFunc(splits, func(a, b shard.Split) int { return int(a.Child) - int(b.Child) })
	return founding, splits, problems
}

// parseRange reads "FIRST-LAST".
func parseRange(s string) (shard.Range, error) {
	first, last, ok := strings.Cut(s, "-")
	a, errA := strconv.ParseUint(strings.TrimSpace(first), 10, 64)
	b, errB := strconv.ParseUint(strings.TrimSpace(last), 10, 64)
	if !ok || errA != nil || errB != nil {
		return shard.Range{}, fmt.Errorf("accounts = %q: must have the form \"FIRST-LAST\", for example \"1-1000\"", s)
	}
	return shard.Range{First: shard.Account(a), Last: shard.Account(b)}, nil
}

// syntaxError rewrites the TOML decoder's errors in the form "name:line: problem".
func syntaxError(err error, name string, data []byte) error {
	if missing, ok := errors.AsType[*toml.StrictMissingError](err); ok {
		var all []error
		for i := range missing.Errors {
			line, _ := missing.Errors[i].Position()
			all = append(all, fmt.Errorf("%s:%d: unknown key %q", name, line, strings.Join(missing.Errors[i].Key(), ".")))
		}
		return errors.Join(firstProblems(all)...)
	}
	if decode, ok := errors.AsType[*toml.DecodeError](err); ok {
		line, _ := decode.Position()
		key, text := strings.Join(decode.Key(), "."), strings.TrimPrefix(decode.Error(), "toml: ")
		// Text copied from a web page or a word processor often has these characters, and the
		// decoder's message shows only their first byte.
		if all := strings.Split(string(data), "\n"); 0 < line && line <= len(all) {
			if code, _, _ := strings.Cut(all[line-1], "#"); strings.ContainsAny(code, "\u00a0“”„‘’") {
				return fmt.Errorf("%s:%d: the line contains a no-break space or typographic quotes; use plain spaces and \"", name, line)
			}
		}
		// These messages of the decoder mention Go types, which mean nothing to an operator.
		mistyped := strings.Contains(text, "cannot decode") || strings.Contains(text, "cannot be stored")
		switch want := wanted[key]; {
		case want != "" && mistyped:
			return fmt.Errorf("%s:%d: %s: expected %s", name, line, key, want)
		case mistyped && strings.HasPrefix(key, "storage."):
			return fmt.Errorf("%s:%d: %s: expected a whole number", name, line, key)
		case key != "":
			return fmt.Errorf("%s:%d: %s: %s", name, line, key, text)
		}
		return fmt.Errorf("%s:%d: %s", name, line, text)
	}
	return fmt.Errorf("%s: %w", name, err)
}

// wanted describes the expected value of each key, for error messages.
var wanted = map[string]string{
	"opening_balance":     "a whole number of minor units, 0 or more",
	"label":               `a string, for example "staging"`,
	"storage":             "a [storage] table",
	"currency":            `a string, for example "EUR"`,
	"bank_accounts":       `a list of names, for example ["@salaries"]`,
	"decimals":            "a [decimals] table with the decimal places of each currency, for example BTC = 8",
	"added_server":        "[[added_server]] tables",
	"added_server.shard":  "the number of the server's cluster",
	"added_server.id":     "a number from 1 to 4294967295",
	"added_server.addr":   `a string of the form "host:port", for example "127.0.0.1:9001"`,
	"cluster":             "[[cluster]] tables",
	"cluster.shard":       "a number from 1 to 4294967295",
	"cluster.accounts":    `a string of the form "FIRST-LAST", for example "1-1000"`,
	"cluster.split_from":  "the number of the cluster that this one was split from",
	"cluster.server":      "[[cluster.server]] tables",
	"cluster.server.id":   "a number from 1 to 4294967295",
	"cluster.server.addr": `a string of the form "host:port", for example "127.0.0.1:9001"`,
}

// lines splits the result of errors.Join into its errors.
func lines(err error) []error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		return slices.Clone(joined.Unwrap())
	}
	if err != nil {
		return []error{err}
	}
	return nil
}

// Format returns the topology as TOML that Parse reads back.
func Format(t *shard.Topology) string {
	var b strings.Builder
	if t.Label != "" {
		fmt.Fprintf(&b, "label = %q\n", t.Label)
	}
	if t.Empty() {
		b.WriteString("# An empty bank. The account number of each cluster is a placeholder: do not change it.\n")
	}
	fmt.Fprintf(&b, "opening_balance = %d\n", t.OpeningBalance)
	if t.Currency != 0 {
		fmt.Fprintf(&b, "currency = %q\n", t.Currency)
	}
	if len(t.BankAccounts) > 0 {
		fmt.Fprintf(&b, "bank_accounts = [%s]\n", `"`+strings.Join(t.BankAccounts, `", "`)+`"`)
	}
	if len(t.Decimals) > 0 {
		b.WriteString("\n[decimals]\n")
	}
	for _, d := range t.Decimals {
		fmt.Fprintf(&b, "%s = %d\n", d.Currency, d.Digits)
	}
	for _, c := range t.Founding().WithoutAdded().Clusters {
		fmt.Fprintf(&b, "\n[[cluster]]\nshard = %d\naccounts = \"%s\"\n%s", c.Shard, c.Range, formatServers(c.Servers))
	}
	b.WriteString(FormatAdded(t.AddedServers()))
	for _, s := range t.Splits() {
		b.WriteString(FormatSplit(s))
	}
	return b.String()
}

// FormatSplit returns the text that adds a split to the end of a configuration file. The founding
// clusters keep the accounts with which they were founded, so nothing else in the file changes.
func FormatSplit(s shard.Split) string {
	return fmt.Sprintf("\n[[cluster]]\nshard = %d\nsplit_from = %d\n%s", s.Child, s.Parent, formatServers(s.Servers))
}

func formatServers(servers []shard.Server) string {
	var b strings.Builder
	for _, s := range servers {
		fmt.Fprintf(&b, "  [[cluster.server]]\n  id = %d\n  addr = %q\n", s.ID, s.Addr)
	}
	return b.String()
}

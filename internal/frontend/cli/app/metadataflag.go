package app

import (
	"encoding/csv"
	"strings"

	"github.com/spf13/pflag"
)

// metadataValue is a repeatable flag with comma-separated KEY=VALUE pairs. It has the same syntax
// as pflag's StringToString. That type is not used, because it silently drops a value's closing
// quote and everything after a line break.
type metadataValue map[string]string

// MetadataVar defines a flag that collects KEY=VALUE pairs.
func MetadataVar(f *pflag.FlagSet, pairs *map[string]string, name, usage string) {
	f.Var((*metadataValue)(pairs), name, usage)
}

// Type implements pflag.Value.
func (*metadataValue) Type() string { return "KEY=VALUE" }

// String implements pflag.Value.
func (*metadataValue) String() string { return "" }

// Set implements pflag.Value.
func (m *metadataValue) Set(text string) error {
	pairs, err := splitPairs(text)
	if err != nil {
		return err
	}
	if *m == nil {
		*m = metadataValue{}
	}
	for _, pair := range pairs {
		key, value, ok := strings.Cut(pair, "=")
		if !ok {
			return errMetadataSyntax
		}
		(*m)[key] = value
	}
	return nil
}

// errMetadataSyntax is the error for a value of a MetadataVar that cannot be parsed.
const errMetadataSyntax = FlagValueError("use KEY=VALUE, and quote a pair with commas, quotes or line breaks as in CSV")

// splitPairs reads several pairs as one CSV record. A single pair needs no quoting.
func splitPairs(text string) ([]string, error) {
	single := strings.Count(text, "=") < 2
	if single && !strings.HasPrefix(text, `"`) {
		return []string{text}, nil
	}
	records, err := csv.NewReader(strings.NewReader(text)).ReadAll()
	switch {
	case err == nil && len(records) == 1:
		return records[0], nil
	case single:
		return []string{strings.TrimSuffix(text[1:], `"`)}, nil
	}
	return nil, errMetadataSyntax
}

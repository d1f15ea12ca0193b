package config

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// 128 MiB is also the least default, but as a setting it is a fixed limit.
func TestExplicitFilterLimitSurvivesARewrite(t *testing.T) {
	const text = "\n[storage]\nindex_filter_mib = 128\n"
	_, storage, err := Parse([]byte(text), "bank.toml")
	require.NoError(t, err)
	require.Equal(t, text, FormatStorage(storage))
}

func TestAutomaticFilterLimitIsNotWritten(t *testing.T) {
	_, storage, err := Parse([]byte("[storage]\nindex_filter_mib = 0\nmax_log_mib = 5\n"), "bank.toml")
	require.NoError(t, err)
	require.Equal(t, "\n[storage]\nmax_log_mib = 5\n", FormatStorage(storage))
}

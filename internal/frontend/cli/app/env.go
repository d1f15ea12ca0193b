package app

import (
	"strings"

	"github.com/spf13/pflag"

	"raftbank/internal/frontend/cli/exit"
)

// NoVariable is the annotation of a flag that only the command line can set.
const NoVariable = "no-variable"

// VariableOf returns the value that the environment gives a flag, or "".
func VariableOf(f *pflag.Flag, getenv func(string) string) string {
	if _, none := f.Annotations[NoVariable]; none {
		return ""
	}
	return getenv(EnvName(f.Name))
}

// ApplyEnv sets each flag that is not on the command line from its environment variable.
func (a *App) ApplyEnv(flags *pflag.FlagSet) error {
	var failed error
	flags.VisitAll(func(f *pflag.Flag) {
		value := VariableOf(f, a.Getenv)
		if f.Changed || f.Name == "help" || f.Name == "version" || failed != nil || value == "" {
			return
		}
		// Kubernetes, for a Service named raftbank, and Docker links set RAFTBANK_PORT to a URL.
		if f.Name == "port" && (strings.HasPrefix(value, "tcp://") || strings.HasPrefix(value, "udp://")) {
			return
		}
		if err := flags.Set(f.Name, value); err != nil {
			failed = exit.Usagef("environment variable %s: invalid %s value %q", EnvName(f.Name), f.Value.Type(), value)
		}
	})
	return failed
}

// EnvName returns the environment variable of a flag: data-dir is RAFTBANK_DATA_DIR.
func EnvName(flag string) string {
	return "RAFTBANK_" + strings.ToUpper(strings.ReplaceAll(flag, "-", "_"))
}

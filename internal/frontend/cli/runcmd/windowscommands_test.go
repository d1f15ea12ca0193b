package runcmd

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/demo"
	"raftbank/internal/frontend/cli/deploy"
	"raftbank/internal/frontend/cli/sandbox"
	"raftbank/internal/text/cmdline"
)

func TestBannerOnWindowsHasCommandsForBothShells(t *testing.T) {
	a := &app.App{Topology: shard.DefaultTopology()}
	r := &startReport{URL: "https://127.0.0.1:9000", Config: `C:\my bank\bank.toml`, Protected: true, Pin: "sha256//x"}
	banner := banner(a, cmdline.Windows, r, &bankAccess{isNew: true, keyFile: `C:\my bank\bank.key`})

	_, commands, _ := strings.Cut(banner, "create one:\n")
	require.Equal(t, `  raftbank token create me --rights accounts,operate --key-file "C:\my bank\bank.key" > my.token

Read an account:
  raftbank balance 1 --config "C:\my bank\bank.toml" --token-file my.token
Make a payment:
  raftbank transfer 1 2 1 --id first-payment --config "C:\my bank\bank.toml" --token-file my.token
Check the servers:
  raftbank status --config "C:\my bank\bank.toml" --token-file my.token

Press Ctrl-C to stop.
`, commands)
}

func TestFirstStepsOnWindowsSetVariablesInBothShells(t *testing.T) {
	require.Equal(t, `
Clients need a token. Create the first one on this machine:
  raftbank token create admin --rights accounts,operate --key-file bank\bank.key > admin.token
  In PowerShell:
    $env:RAFTBANK_TOKEN_FILE = 'admin.token'
  In cmd.exe:
    set "RAFTBANK_TOKEN_FILE=admin.token"
  raftbank status --wait
`, deploy.FirstSteps(cmdline.Windows, `bank\bank.key`, "", "admin.token"))
}

func TestDemoQuotesThePathOfItsConfiguration(t *testing.T) {
	var out strings.Builder
	bank := &sandbox.Bank{}
	bank.ConfigPath = "my bank/bank.toml"
	announceDemo(&demo.Demo{Bank: bank, Out: &out}, demoArgs{})

	require.Regexp(t, `RAFTBANK_CONFIG ?= ?'my bank/bank.toml'\n`, out.String())
}

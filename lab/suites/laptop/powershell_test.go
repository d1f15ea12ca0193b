//go:build laptop

package laptop

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/config"
	"raftbank/internal/core/shard"
	"raftbank/internal/text/cmdline"
	"raftbank/lab/fixtures/process"
)

const (
	pwshRoot  = "../../.."
	pwshBound = 3 * time.Minute
	// pwshSetup makes a script fail at its first failing program, and gives cat its meaning on Windows.
	pwshSetup = "$ErrorActionPreference = 'Stop'\n$PSNativeCommandUseErrorActionPreference = $true\nSet-Alias cat Get-Content\n"
)

// TestPowerShell types the commands of the pages into real PowerShell.
func TestPowerShell(t *testing.T) {
	_, err := exec.LookPath("pwsh")
	require.NoError(t, err, "needs PowerShell 7.4 or later")
	program, err := process.Build(t.TempDir(), "raftbank")
	require.NoError(t, err)

	for _, test := range []struct {
		name string
		run  func(*pwshUser)
	}{
		{"payments", pwshPayments}, {"books", pwshBooks}, {"capture", pwshCapture}, {"lab", pwshLab}, {"spellings", pwshSpellings},
	} {
		t.Run(test.name, func(t *testing.T) {
			path := filepath.Dir(program) + string(os.PathListSeparator) + os.Getenv("PATH")
			env := append(process.CleanEnviron(), "PATH="+path, "no_proxy=127.0.0.1", "POWERSHELL_TELEMETRY_OPTOUT=1")
			test.run(&pwshUser{t: t, program: program, dir: t.TempDir(), env: env})
		})
	}
}

// pwshPayments follows the guide's pages on the HTTP API.
func pwshPayments(u *pwshUser) {
	port := u.startBank(false)

	// Only the variable comes from the page on PowerShell.
	address := pwshCommands(u.t, "docs/guide/windows-and-macos.md", "$BANK")
	script := strings.Replace(address, ":9000", ":"+port, 1)
	for _, page := range []string{"payments", "retries", "accounts", "holds", "refunds"} {
		script += pwshCommands(u.t, "docs/guide/"+page+".md", "curl ")
	}
	u.run(script)

	u.wantBalances(map[string]string{"emma:eur": "6050", "emma:usd": "1100", "liam:chf": "0"})
}

// pwshBooks follows the guide's pages on the books, in which most commands name company accounts.
func pwshBooks(u *pwshUser) {
	u.startBank(true)
	u.run(pwshCommands(u.t, "docs/guide/accounting.md", "raftbank ") + pwshCommands(u.t, "docs/guide/corrections.md", "raftbank "))

	// These are the balances in the guide's reports.
	u.wantBalances(map[string]string{
		"@bank:main": "-30000", "@payable": "15500", "@vat": "5130", "@revenue:usage": "27000", "@expense:hosting": "-15500",
	})
}

// pwshCapture runs the one command that would succeed without its @name.
func pwshCapture(u *pwshUser) {
	u.startBank(true)
	u.run(`raftbank account open ana:eur --currency EUR
raftbank account open hotel:eur --currency EUR
raftbank transfer "@world" ana:eur 50.00
raftbank hold ana:eur hotel:eur 30.00 --for 1d --id booking-12
` + pwshCommands(u.t, "docs/guide/windows-and-macos.md", "raftbank hold capture"))
	u.wantBalances(map[string]string{"ana:eur": "4000", "hotel:eur": "0", "@fees": "1000"})

	// A transfer without the quotes fails, and the message names the cause.
	out := u.run("try { raftbank transfer @world ana:eur 50.00 } catch {}")
	require.Contains(u.t, out, "missing AMT")
	require.Contains(u.t, out, "PowerShell drops a name")
}

// pwshLab runs the second lab, in each encoding in which PowerShell can pipe a script.
func pwshLab(u *pwshUser) {
	page, err := os.ReadFile(filepath.Join(pwshRoot, "docs/internals/labs.md"))
	require.NoError(u.t, err)
	command := regexp.MustCompile(`(?m)^    .*2-kill-a-leader.txt.*`).FindString(string(page))
	require.NotEmpty(u.t, command)
	u.dir = pwshRoot

	// PowerShell on Windows ends each line with CRLF.
	const crlf = "Remove-Alias cat\nfunction cat($file) { Get-Content $file | ForEach-Object { \"$_`r\" } }\n"
	for _, setup := range []string{"", crlf + "$OutputEncoding = [Text.Encoding]::UTF8\n", crlf + "$OutputEncoding = [Text.Encoding]::Unicode\n"} {
		out := u.run(setup + command)
		require.NotContains(u.t, out, "unknown command")
		require.Contains(u.t, out, "already COMMITTED")
		require.Contains(u.t, out, "account 11 on C1: balance 5")
		require.Contains(u.t, out, "none lost, none added")
	}
}

// pwshSpellings checks that PowerShell reads words and variables as raftbank prints them on Windows.
func pwshSpellings(u *pwshUser) {
	var script, want string
	for _, word := range []string{
		"@sales:bakery", "", "-a.b", "from=A,to=B", "R&D (10%).csv", `C:\Users\JODOE~1\bank.toml`, `C:\Jo's bank\bank.toml`,
		`\\host\c$\a`, "$HOME", "%PATH%", "a`n", `say "it's"`, "Jo’s “bank”", "Zoë; #1 {a} [b] *",
	} {
		variable := strings.Split(cmdline.Windows.Export(cmdline.Variable{Name: "V", Value: "x" + word}), "\n")[1]
		script += fmt.Sprintf("%s\nprintf '[%%s]' $env:V %s\n", variable, cmdline.Windows.Word(word))
		want += "[x" + word + "][" + word + "]"
	}
	require.Equal(u.t, want, u.run(script))
}

// pwshCommands returns the commands of a page's code blocks that begin with prefix, in order. It
// leaves out raftbank start, because the test starts the bank on its own ports.
func pwshCommands(t *testing.T, page, prefix string) (script string) {
	text, err := os.ReadFile(filepath.Join(pwshRoot, page))
	require.NoError(t, err)
	for _, block := range regexp.MustCompile("(?ms)^```(sh|console|powershell)\n(.*?)^```$").FindAllStringSubmatch(string(text), -1) {
		wanted := false
		for line := range strings.Lines(block[2]) {
			if continues := block[1] != "console" && line[0] == ' '; !continues {
				line = strings.TrimPrefix(line, "$ ")
				wanted = strings.HasPrefix(line, prefix) && !strings.HasPrefix(line, "raftbank start")
			}
			if wanted {
				script += line
			}
		}
	}
	require.NotEmpty(t, script, "%s has no command that begins with %s", page, prefix)
	return script
}

// pwshUser is a reader with PowerShell, in a directory.
type pwshUser struct {
	t       *testing.T
	program string
	dir     string
	env     []string
}

// run runs a script that must succeed, and returns what it printed.
func (u *pwshUser) run(script string) string {
	u.t.Helper()
	file := filepath.Join(u.t.TempDir(), "script.ps1")
	require.NoError(u.t, os.WriteFile(file, []byte(pwshSetup+script), 0o600))
	ctx, cancel := context.WithTimeout(u.t.Context(), pwshBound)
	defer cancel()
	cmd := exec.CommandContext(ctx, "pwsh", "-NoProfile", "-NonInteractive", "-File", file)
	cmd.Dir = u.dir
	cmd.Env = u.env
	cmd.WaitDelay = time.Second
	out, err := cmd.CombinedOutput()
	require.NoError(u.t, err, "%s\n%s", script, out)
	return string(out)
}

// startBank runs a bank of one cluster on free ports until the test ends, and returns its HTTP port.
func (u *pwshUser) startBank(empty bool) string {
	bank, err := process.NewBank(u.program, u.dir, nil)
	require.NoError(u.t, err)
	u.t.Cleanup(func() { _ = bank.Close() })
	one := shard.DefaultTopology()
	one.Clusters = bank.Topology.Clusters[:1]
	if empty {
		one.MakeEmpty()
	}
	require.NoError(u.t, os.WriteFile(bank.Config, []byte(config.Format(one)), 0o600))
	u.env = append(u.env, "RAFTBANK_CONFIG="+bank.Config)

	port := strconv.Itoa(bank.Ports[0])
	cmd := exec.Command(u.program, "start", "--port", port)
	cmd.Dir = u.dir
	cmd.Env = u.env
	p, err := process.StartCommand(cmd, filepath.Join(u.dir, "start.log"))
	require.NoError(u.t, err)
	u.t.Cleanup(func() { p.Stop(syscall.SIGTERM) })
	_, err = process.Await(pwshBound, "the banner", func() (bool, string) {
		return strings.Contains(p.Log(), "Press Ctrl-C") || !p.Running(), p.Log()
	})
	require.NoError(u.t, err)
	require.True(u.t, p.Running(), p.Log())
	return port
}

// wantBalances checks the balances, in cents, of accounts that have one currency each.
func (u *pwshUser) wantBalances(want map[string]string) {
	u.t.Helper()
	for account, balance := range want {
		cmd := exec.CommandContext(u.t.Context(), u.program, "balance", account, "-o", "json")
		cmd.Env = u.env
		out, err := cmd.Output()
		require.NoError(u.t, err, "%s", out)
		var got struct {
			Balance  string
			Accounts []struct{ Balance string } // of a company account, for each currency
		}
		require.NoError(u.t, json.Unmarshal(out, &got))
		if len(got.Accounts) == 1 {
			got.Balance = got.Accounts[0].Balance
		}
		require.Equal(u.t, balance, got.Balance, "%s: %s", account, out)
	}
}

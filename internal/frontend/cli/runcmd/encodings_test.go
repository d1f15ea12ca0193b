package runcmd_test

import (
	"crypto/rand"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"

	"raftbank/client"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/runcmd"
	"raftbank/internal/frontend/service"
	"raftbank/internal/frontend/webhook"
	"raftbank/internal/server/daemon"
	"raftbank/internal/storage/datadir"
	"raftbank/lab/fixtures/clitest"
)

// TestSavedOnWindows reads each kind of text file in the encodings of Notepad and PowerShell.
func TestSavedOnWindows(t *testing.T) {
	keyFile := filepath.Join(t.TempDir(), "bank.key")
	ring, _, err := datadir.NewKeyFile(vfs.Default, keyFile, "", false, rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	key, _ := os.ReadFile(keyFile)
	token, _, err := daemon.CreateToken(daemon.TokenOptions{KeyFile: keyFile, Name: "shop", Rights: []string{"read"}, Age: service.Day})
	if err != nil {
		t.Fatal(err)
	}
	for _, enc := range []encoding.Encoding{unicode.UTF8BOM, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM), unicode.UTF16(unicode.BigEndian, unicode.UseBOM)} {
		saved := func(text string) string {
			data, err := enc.NewEncoder().String(strings.ReplaceAll(text, "\n", "\r\n"))
			if err != nil {
				t.Fatal(err)
			}
			return data
		}
		s, _, notes := scriptShell(t, saved("Transfer 3 1003 4 --reference Café\nTransfer 5 6 1\n"))
		runcmd.RunShell(t.Context(), s, false)
		if sent := s.Client.(*clitest.MemBank).Sent; len(sent) != 2 || sent[0].Note.Reference != "Café" {
			t.Errorf("%v: the script sent %+v: %s; want 2 transfers, the first with the reference Café", enc, sent, notes)
		}
		config := clitest.NewFile(t, "bank.toml", saved("opening_balance = 77 # Zürich\n"))
		if _, out, errs := clitest.Run(nil, "", nil, "config", "--config", config); !strings.Contains(out, "opening_balance = 77") {
			t.Errorf("%v: the configuration lacks opening_balance = 77: %s%s", enc, out, errs)
		}
		if got, err := datadir.KeyFile(vfs.Default, clitest.NewFile(t, "bank.key", saved(string(key))), ""); err != nil || got.Bank != ring.Bank {
			t.Errorf("%v: key file: %v; want the key of the same bank", enc, err)
		}
		if got, err := app.ReadTokenFile(clitest.NewFile(t, "token", saved(token+"\n"))); err != nil || got != token {
			t.Errorf("%v: token file: %q, %v; want the token that was saved", enc, got, err)
		}
		if c, err := client.NewCredential(saved(token + "\n")); err != nil || c.Token() != token {
			t.Errorf("%v: token of a Go program: %v; want the token that was saved", enc, err)
		}
	}
}

func TestStoredFilesOpenWithOtherBytesInAComment(t *testing.T) {
	const comment = "# Z\xfcrich\n"
	code, out, errs := clitest.Run(nil, "", nil, "config", "--config", clitest.NewFile(t, "bank.toml", "opening_balance = 77 "+comment))
	require.Equal(t, exit.OK, code, errs)
	require.Contains(t, out, "opening_balance = 77")

	keyFile := filepath.Join(t.TempDir(), "bank.key")
	ring, _, err := datadir.NewKeyFile(vfs.Default, keyFile, "", false, rand.Reader)
	require.NoError(t, err)
	key, err := os.ReadFile(keyFile)
	require.NoError(t, err)
	got, err := datadir.KeyFile(vfs.Default, clitest.NewFile(t, "bank.key", comment+string(key)), "")
	require.NoError(t, err)
	require.Equal(t, ring.Bank, got.Bank)

	endpoints := "[[endpoint]]\nname = 'shop'\nurl = 'https://shop.example/'\nsecret = 'whsec_" + strings.Repeat("A", 44) + "'\n"
	_, err = webhook.Load(clitest.NewFile(t, "hooks.toml", comment+endpoints))
	require.NoError(t, err)
}

func TestScriptStopsAtOtherBytes(t *testing.T) {
	s, _, notes := scriptShell(t, "Transfer 1 2 1\nTransfer 1 2 1 --reference Caf\xe9\nTransfer 1 2 1\n")
	require.Equal(t, exit.Usage, runcmd.RunShell(t.Context(), s, false))
	require.Len(t, s.Client.(*clitest.MemBank).Sent, 1)
	require.Contains(t, notes.String(), "line 2: invalid UTF-8 (byte 0xE9); save the text as UTF-8")
}

func TestScriptStopsAtLongLine(t *testing.T) {
	s, out, notes := scriptShell(t, "Transfer 1 2 1\n"+strings.Repeat("x", 2e6)+"\nTransfer 1 2 1\n")
	code := runcmd.RunShell(t.Context(), s, false)
	require.Equal(t, exit.Usage, code)
	require.Len(t, s.Client.(*clitest.MemBank).Sent, 1)
	require.LessOrEqual(t, out.Len(), 1000)
	require.Contains(t, notes.String(), "line 2 is too long: the limit is 1048576 bytes")
}

func TestNewBankNeedsKnownCurrency(t *testing.T) {
	dir := t.TempDir()
	config := clitest.NewFile(t, "bank.toml", "currency = \"EURO\"\n")

	// No bank is created with an unknown currency.
	for _, args := range [][]string{{"init", "--key-file", filepath.Join(dir, "bank.key")}, {"server", "1", "--data-dir", filepath.Join(dir, "1")}} {
		code, _, errs := clitest.Run(nil, "", nil, append(args, "--config", config)...)
		require.Equal(t, exit.Usage, code, "%s: %s", args[0], errs)
		require.Contains(t, errs, `unknown currency "EURO"`, args[0])
		require.True(t, runcmd.IsEmptyDir(dir), args[0])
	}

	// An existing bank still works.
	code, _, errs := clitest.Run(clitest.NewMemBank(t), "", nil, "status", "--config", config)
	require.Equal(t, exit.OK, code, errs)

	// So does a new bank that defines the currency.
	config = clitest.NewFile(t, "bank.toml", "currency = \"EURO\"\n[decimals]\nEURO = 2\n")
	code, _, errs = clitest.Run(nil, "", nil, "init", "--key-file", filepath.Join(dir, "bank.key"), "--config", config)
	require.Equal(t, exit.OK, code, errs)
}

func TestNewBankMustStateUncertainDecimalPlaces(t *testing.T) {
	for _, code := range []string{"VES", "XAU", "BEF"} {
		dir := t.TempDir()
		key := filepath.Join(dir, "bank.key")
		config := clitest.NewFile(t, "bank.toml", "currency = \""+code+"\"\n")

		// No bank is created.
		exitCode, _, errs := clitest.Run(nil, "", nil, "init", "--key-file", key, "--config", config)
		require.Equal(t, exit.Usage, exitCode, errs)
		require.Contains(t, errs, code+" = 2 under [decimals]")
		require.True(t, runcmd.IsEmptyDir(dir))

		// The configuration of an existing bank still loads.
		exitCode, _, errs = clitest.Run(clitest.NewMemBank(t), "", nil, "status", "--config", config)
		require.Equal(t, exit.OK, exitCode, errs)

		// With the advised line, a bank is created.
		stated := clitest.NewFile(t, "bank.toml", "currency = \""+code+"\"\n[decimals]\n"+code+" = 2\n")
		exitCode, _, errs = clitest.Run(nil, "", nil, "init", "--key-file", key, "--config", stated)
		require.Equal(t, exit.OK, exitCode, errs)
	}
}

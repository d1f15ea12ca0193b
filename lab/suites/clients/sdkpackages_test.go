//go:build clients

package clients

import (
	"os"
	"regexp"
	"testing"
)

func TestSDKForTypeScriptPassesItsOwnTests(t *testing.T) {
	t.Parallel()
	w := typescriptSDK(t)
	builtProgram(t)
	w.run(t, "npm", "test")
}

func TestSDKForPythonPassesItsOwnTests(t *testing.T) {
	t.Parallel()
	w := workspace{dir: "../../../sdk/python", env: pythonSDK(t)}
	builtProgram(t)
	w.with("PYTHONDONTWRITEBYTECODE=1").run(t, "pytest", "-q")
}

// followManual runs the Python program of docs/guide/retries.md twice.
func (b *sdkBank) followManual(t *testing.T) {
	page, err := os.ReadFile("../../../docs/guide/retries.md")
	check(t, err)
	programs := regexp.MustCompile("(?s)```python\n(.*?)```").FindAllSubmatch(page, -1)
	if len(programs) != 1 {
		t.Fatalf("the page has %d Python programs, want 1", len(programs))
	}
	b.must(t, "PUT", "/v1/accounts/emma:eur", `{"currency":"EUR","credit_line":"5000"}`)
	b.must(t, "PUT", "/v1/accounts/store:eur", `{"currency":"EUR"}`)
	w := workspace{env: pythonSDK(t)}.with("BANK="+b.fronts[serverWithBankKey].url, "RAFTBANK_TOKEN="+b.token)
	for range 2 {
		if out := w.run(t, "python", writeFile(t, "pay.py", programs[0][1])); out != "paid\n" {
			t.Errorf("the program printed %q", out)
		}
	}
	wantJSON(t, "the bank", b.must(t, "GET", "/v1/accounts/store:eur", ""), `{"balance":"1225"}`)
}

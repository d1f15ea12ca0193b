//go:build clients

package clients

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"testing"
)

// typescriptSDK returns a built copy of sdk/typescript, with the driver in its folder "driver".
// The stage "javascript" of .ci/run checks the types of both.
var typescriptSDK = shared(func() (workspace, error) {
	w := workspace{dir: filepath.Join(tools, "sdk", "typescript"), env: toolsEnv("sdk-venv")}
	const script = `
		mkdir -p "$1/driver"
		tar -C ../../sdk/typescript --exclude=node_modules --exclude=dist -cf - . | tar -C "$1" -xf -
		cp testdata/sdk/driver.mts testdata/sdk/tsconfig.json "$1/driver"
		cd "$1"
		npm ci --ignore-scripts --no-audit --no-fund --prefer-offline
		npm run build -- --noCheck
		node_modules/.bin/tsc -p driver --noCheck`
	_, err := workspace{}.try(context.Background(), "sh", "-ec", script, "sh", w.dir)
	return w, err
})

func TestSDKForTypeScriptPassesItsOwnTests(t *testing.T) {
	t.Parallel()
	w := typescriptSDK(t)
	builtProgram(t)
	w.run(t, "npm", "test")
}

func TestSDKForPythonPassesItsOwnTests(t *testing.T) {
	t.Parallel()
	w := workspace{dir: "../../sdk/python", env: pythonSDK(t)}
	builtProgram(t)
	w.with("PYTHONDONTWRITEBYTECODE=1").run(t, "pytest", "-q")
}

// followManual runs the Python program of the manual's page on payments twice.
func (b *sdkBank) followManual(t *testing.T) {
	page, err := os.ReadFile("../../docs/manual/03-payments.md")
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
	wantJSON(t, "the bank", b.must(t, "GET", "/v1/accounts/store:eur", ""), `{"balance":"500"}`)
}

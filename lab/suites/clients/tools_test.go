//go:build clients

package clients

import (
	"cmp"
	"context"
	"flag"
	"log"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"raftbank/lab/fixtures/process"
)

// tools is the directory of what the tests build and install once.
var tools string

func TestMain(m *testing.M) {
	flag.Parse()
	temporary, err := os.MkdirTemp("", "clients")
	if err != nil {
		log.Fatal(err)
	}
	defer func() { _ = os.RemoveAll(temporary) }()
	tools, err = filepath.Abs(cmp.Or(*toolsDir, temporary))
	if err != nil {
		log.Panic(err)
	}
	m.Run()
}

// shared returns a function that prepares something once, and fails every test that needs it if
// that has failed.
func shared[T any](prepare func() (T, error)) func(*testing.T) T {
	once := sync.OnceValues(prepare)
	return func(t *testing.T) T {
		t.Helper()
		value, err := once()
		if err != nil {
			t.Fatal(err)
		}
		return value
	}
}

// builtProgram returns the path of raftbank.
var builtProgram = shared(func() (string, error) {
	return process.Build(filepath.Join(tools, "bin"), "raftbank")
})

// toolsEnv puts a virtual environment and the directory of builtProgram on the PATH.
func toolsEnv(venv string) []string {
	return []string{
		"PATH=" + filepath.Join(tools, venv, "bin") + ":" + filepath.Join(tools, "bin") + ":" + os.Getenv("PATH"),
		// Python compiles each module once, and writes nothing into the repository.
		"PYTHONDONTWRITEBYTECODE=",
		"PYTHONPYCACHEPREFIX=" + filepath.Join(tools, "pycache"),
		"NO_PROXY=127.0.0.1,localhost",
		"no_proxy=127.0.0.1,localhost",
	}
}

// sdks are the two SDKs of one version. Each is installed when a test first needs it.
type sdks struct {
	python     func(*testing.T) []string  // an environment whose python has it, and pytest
	typescript func(*testing.T) workspace // a built copy, with testdata/sdk in its folder "driver"
}

var (
	currentSDKs   = newSDKs("sdk", "../../../sdk")
	pythonSDK     = currentSDKs.python
	typescriptSDK = currentSDKs.typescript
)

func newSDKs(name, source string) sdks {
	return sdks{
		python:     shared(func() ([]string, error) { return newVenv(name+"-venv", "pytest", source+"/python") }),
		typescript: shared(func() (workspace, error) { return buildTypeScript(name, source+"/typescript") }),
	}
}

// installBound is long because an installation can share the CPU with dozens of a parallel test's processes.
const installBound = 3 * bound

func newVenv(venv string, packages ...string) ([]string, error) {
	w := workspace{env: toolsEnv(venv), timeout: installBound}
	if _, err := w.try(context.Background(), "python3", "-m", "venv", filepath.Join(tools, venv)); err != nil {
		return nil, err
	}
	install := []string{"pip", "install", "--quiet", "--no-compile", "--constraint", "testdata/tools.txt"}
	_, err := w.try(context.Background(), append(install, packages...)...)
	return w.env, err
}

// buildTypeScript leaves the checking of types to the stage "javascript" of .ci/run.
func buildTypeScript(name, source string) (workspace, error) {
	w := workspace{dir: filepath.Join(tools, name, "typescript"), env: toolsEnv(name + "-venv")}
	const script = `
		mkdir -p "$1/driver"
		tar -C "$2" --exclude=node_modules --exclude=dist -cf - . | tar -C "$1" -xf -
		cp testdata/sdk/*.mts testdata/sdk/tsconfig.json "$1/driver"
		cd "$1"
		npm ci --ignore-scripts --no-audit --no-fund --prefer-offline
		npm run build -- --noCheck
		node_modules/.bin/tsc -p driver --noCheck`
	_, err := workspace{timeout: installBound}.try(context.Background(), "sh", "-ec", script, "sh", w.dir, source)
	return w, err
}

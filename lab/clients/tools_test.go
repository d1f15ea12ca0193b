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

	"raftbank/lab/process"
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
		"NO_PROXY=127.0.0.1,localhost",
		"no_proxy=127.0.0.1,localhost",
	}
}

// pythonSDK returns the environment of a workspace whose python has pytest and sdk/python.
var pythonSDK = shared(func() ([]string, error) {
	w := workspace{env: toolsEnv("sdk-venv")}
	if _, err := w.try(context.Background(), "python3", "-m", "venv", filepath.Join(tools, "sdk-venv")); err != nil {
		return nil, err
	}
	_, err := w.try(context.Background(), "pip", "install", "--quiet", "--no-compile",
		"--constraint", "testdata/tools.txt", "pytest", "../../sdk/python")
	return w.env, err
})

package ci

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"testing"

	"github.com/stretchr/testify/require"
)

// runWithRuntimes runs a stage of .ci/run with these versions of Node.js and Python. All its tools
// are stand-ins.
func runWithRuntimes(t *testing.T, node, python, stage string) string {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	bin := t.TempDir()
	scripts := map[string]string{
		"node":    "echo v" + node,
		"python3": "echo Python " + python,
		"go":      "true",
		"npm":     "exit 1",
	}
	for name, script := range scripts {
		require.NoError(t, os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700))
	}
	cmd := exec.CommandContext(t.Context(), "../../../.ci/run", stage)
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+t.TempDir())
	out, _ := cmd.CombinedOutput() // the output says how it ended
	return string(out)
}

func TestStagesNameTheNodeThatTheyNeed(t *testing.T) {
	for _, stage := range []string{"javascript", "clients", "sdk"} {
		out := runWithRuntimes(t, "24.9.0", "3.15.0", stage)
		require.Contains(t, out, "needs Node.js 26 or later, but found 24.9.0", stage)
		require.Contains(t, out, "FAILED after", stage)
	}
}

func TestStagesNameThePythonThatTheyNeed(t *testing.T) {
	for _, stage := range []string{"python", "clients", "sdk", "postgres", "e2e"} {
		out := runWithRuntimes(t, "26.0.0", "3.9.2", stage)
		require.Contains(t, out, "needs Python 3.15 or later, but found 3.9.2", stage)
		require.Contains(t, out, "FAILED after", stage)
	}
}

func TestWorkflowHasTheRuntimes(t *testing.T) {
	workflow, err := os.ReadFile("../../../.github/workflows/ci.yml")
	require.NoError(t, err)
	node := regexp.MustCompile(`node-version: "(\d+)"`).FindSubmatch(workflow)
	require.NotNil(t, node, "the workflow does not install Node.js")
	python := regexp.MustCompile(`image: python:([\d.]+)-`).FindSubmatch(workflow)
	require.NotNil(t, python, "the workflow does not run in an image of Python")

	// This stage needs both, and passes if its stand-in for go is reached.
	out := runWithRuntimes(t, string(node[1])+".0.0", string(python[1])+".0", "sdk")
	require.Contains(t, out, "Passed in")
}

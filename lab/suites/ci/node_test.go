package ci

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"testing"
)

// runWithNode runs a stage of .ci/run with a version of Node.js. Its other tools are stand-ins.
func runWithNode(t *testing.T, version, stage string) string {
	bin := t.TempDir()
	for name, script := range map[string]string{"node": "echo " + version, "go": "true", "npm": "exit 1"} {
		if err := os.WriteFile(filepath.Join(bin, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	cmd := exec.CommandContext(t.Context(), "../../../.ci/run", stage)
	cmd.Env = append(os.Environ(), "PATH="+bin+":"+os.Getenv("PATH"), "XDG_CACHE_HOME="+t.TempDir())
	out, _ := cmd.CombinedOutput() // the output says how it ended
	return string(out)
}

func TestStagesNameTheNodeThatTheyNeed(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("needs Linux")
	}
	const complaint = "needs Node.js 20.11 or later"
	for _, stage := range []string{"javascript", "clients", "sdk"} {
		out := runWithNode(t, "v18.20.4", stage)
		if !strings.Contains(out, complaint) || !strings.Contains(out, "FAILED after") {
			t.Errorf("%s with Node.js 18:\n%s", stage, out)
		}
	}

	workflow, err := os.ReadFile("../../../.github/workflows/ci.yml")
	if err != nil {
		t.Fatal(err)
	}
	installed := regexp.MustCompile(`node-version: "(\d+)"`).FindSubmatch(workflow)
	if installed == nil {
		t.Fatal("the workflow does not install Node.js")
	}
	out := runWithNode(t, "v"+string(installed[1])+".20.0", "javascript")
	if strings.Contains(out, "needs Node.js") {
		t.Errorf("with the workflow's version:\n%s", out)
	}
}

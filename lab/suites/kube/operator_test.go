//go:build kube && linux

package kube

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"
)

// operator runs commands on a workstation, among them the shell blocks of the chart's guide.
type operator struct {
	t      *testing.T
	dir    string
	env    []string
	blocks map[string][]string // those that have not run yet, by heading
}

func newOperator(t *testing.T, env ...string) *operator {
	return &operator{t: t, dir: t.TempDir(), env: append(os.Environ(), env...), blocks: guideBlocks(t)}
}

// guideBlocks returns the shell blocks of the chart's guide, docs/operate/kubernetes.md, by heading.
func guideBlocks(t *testing.T) map[string][]string {
	text, err := os.ReadFile("../../../docs/operate/kubernetes.md")
	must(t, err)
	blocks := map[string][]string{}
	shellBlock := regexp.MustCompile("(?s)```sh\n(.*?)```")
	for _, section := range regexp.MustCompile("\n###? ").Split(string(text), -1) {
		heading, _, _ := strings.Cut(section, "\n")
		for _, block := range shellBlock.FindAllStringSubmatch(section, -1) {
			blocks[heading] = append(blocks[heading], block[1])
		}
	}
	return blocks
}

// follow runs the next block under a heading of the guide, and returns its output.
func (o *operator) follow(heading string) string {
	o.t.Helper()
	return o.run(o.next(heading))
}

// next takes the next block under a heading of the guide.
func (o *operator) next(heading string) string {
	o.t.Helper()
	blocks := o.blocks[heading]
	if len(blocks) == 0 {
		o.t.Fatalf("the guide has no further block under %q", heading)
	}
	o.blocks[heading] = blocks[1:]
	return blocks[0]
}

// try runs commands until one fails. $CHART and functions are kept for later commands.
func (o *operator) try(commands string) (string, error) {
	const session = "touch .session; . ./.session; trap '{ declare -p CHART; declare -f; } >.session' EXIT\n"
	ctx, cancel := context.WithTimeout(o.t.Context(), stepBound)
	defer cancel()
	cmd := exec.CommandContext(ctx, "bash", "-euo", "pipefail", "-c", session+commands)
	cmd.Dir = o.dir
	cmd.Env = o.env
	cmd.WaitDelay = 5 * time.Second
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// run runs commands that must succeed, and returns their output.
func (o *operator) run(commands string) string {
	o.t.Helper()
	began := time.Now()
	out, err := o.try(commands)
	o.t.Logf("%s\n%s--- %.1f s", commands, out, time.Since(began).Seconds())
	if err != nil {
		state, _ := o.try("kubectl get pods -A -o wide; kubectl events -A --types Warning | tail -n 30; kubectl logs -l app.kubernetes.io/name=raftbank --all-containers --prefix --ignore-errors")
		o.t.Fatalf("%v\n%s", err, state)
	}
	return out
}

// wantRefusal runs a command that must fail with a message.
func (o *operator) wantRefusal(command, message string) {
	o.t.Helper()
	out, err := o.try(command)
	if err == nil || !strings.Contains(out, message) {
		o.t.Fatalf("%s: %v, want a failure with %q:\n%s", command, err, message, out)
	}
}

// await repeats a command until it succeeds.
func (o *operator) await(command string) {
	o.t.Helper()
	await(o.t, command, func() error {
		out, err := o.try(command)
		if err != nil {
			return fmt.Errorf("%w: %s", err, out)
		}
		return nil
	})
}

func (o *operator) read(file string) string {
	text, err := os.ReadFile(filepath.Join(o.dir, file))
	must(o.t, err)
	return strings.TrimSpace(string(text))
}

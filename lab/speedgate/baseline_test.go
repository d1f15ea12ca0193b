package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

func TestParseBaseline(t *testing.T) {
	id := strings.Repeat("a1", 20)
	got, err := parseBaseline("# A comment.\n\ncommit " + id + "\nreason Limits cost 4%,\n  and are worth it.\n")
	want := baseline{commit: id, reason: "Limits cost 4%, and are worth it."}
	if err != nil || got != want {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	for _, text := range []string{"", "commit " + id + "\n", "commit " + id + "\nreason \n", "commit HEAD\nreason x\n", "commit a1a1a1a1\nreason x\n"} {
		if _, err := parseBaseline(text); err == nil {
			t.Errorf("accepted %q; want an error", text)
		}
	}
}

func TestUnpackBaseline(t *testing.T) {
	if _, err := exec.LookPath("git"); err != nil || runtime.GOOS != "linux" {
		t.Skip("needs Linux and git")
	}
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	origin, shallow := t.TempDir(), t.TempDir()
	git := func(args ...string) string {
		out, err := runIn(t.Context(), origin, "git", append([]string{"-c", "user.name=A", "-c", "user.email=a@example.com"}, args...)...)
		if err != nil {
			t.Fatal(err)
		}
		return out
	}
	commit := func(content string, options ...string) baseline {
		if err := os.WriteFile(filepath.Join(origin, "file"), []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
		git("add", "file")
		git(append([]string{"commit", "--message", content}, options...)...)
		return baseline{commit: git("rev-parse", "HEAD")}
	}
	git("init")
	first := commit("first")
	rebased := commit("second")
	commit("third", "--amend")
	git("clone", "--depth=1", "file://"+origin, shallow)

	for _, clone := range []string{origin, shallow} {
		dir := t.TempDir()
		if err := first.unpack(t.Context(), clone, dir); err != nil {
			t.Fatal(err)
		}
		if content, err := os.ReadFile(filepath.Join(dir, "file")); string(content) != "first" {
			t.Errorf("unpacked %q, %v; want the baseline's file", content, err)
		}
	}
	if err := rebased.unpack(t.Context(), origin, t.TempDir()); !errors.Is(err, errNotAnAncestor) {
		t.Errorf("a rebased commit: got %v, want %v", err, errNotAnAncestor)
	}
	unknown := baseline{commit: strings.Repeat("a1", 20)}
	if unknown.unpack(t.Context(), shallow, t.TempDir()) == nil {
		t.Error("a commit that cannot be fetched was accepted")
	}
}

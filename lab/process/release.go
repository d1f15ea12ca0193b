package process

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
)

// BuildRelease builds the raftbank of a commit into dir, and returns the program's path. A clone
// without its history fetches the commit. Call it in a directory directly below lab.
func BuildRelease(dir, commit string) (string, error) {
	git := func(args ...string) error {
		out, err := exec.Command("git", args...).CombinedOutput()
		if err != nil {
			return fmt.Errorf("git %v: %w: %s", args, err, out)
		}
		return nil
	}
	if git("cat-file", "-e", commit+"^{commit}") != nil {
		if err := git("fetch", "--quiet", "--depth", "1", "origin", commit); err != nil {
			return "", err
		}
	}
	source, packed := filepath.Join(dir, commit), filepath.Join(dir, commit+".tar")
	if err := os.Mkdir(source, 0o700); err != nil {
		return "", err
	}
	if err := git("-C", "../..", "archive", "--output", packed, commit); err != nil {
		return "", err
	}
	if out, err := exec.Command("tar", "-xf", packed, "-C", source).CombinedOutput(); err != nil {
		return "", fmt.Errorf("unpack %s: %w: %s", packed, err, out)
	}
	program := filepath.Join(dir, "raftbank-"+commit[:7])
	build := exec.Command("go", "build", "-buildvcs=false", "-o", program, "./cmd/raftbank")
	build.Dir = source
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w: %s", commit, err, out)
	}
	return program, nil
}

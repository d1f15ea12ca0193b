package planted_test

import (
	"flag"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"raftbank/lab/planted"
	"raftbank/lab/planted/overlay"
)

var (
	mutated = flag.Bool("mutated", false, "build package tests with the planted bugs and run them, as CI does")
	prefix  = flag.String("packages", "", "with -mutated, test only the packages whose directory has this `PREFIX`")
)

// TestEveryMutationApplies checks that the mutation files are valid and still match the source.
func TestEveryMutationApplies(t *testing.T) {
	if _, err := overlay.Apply("../.."); err != nil {
		t.Fatal(err)
	}
}

// TestPackageTestsCatchTheirBugs checks that each bug's test passes without it and fails with it.
func TestPackageTestsCatchTheirBugs(t *testing.T) {
	if !*mutated {
		t.Skip("needs -mutated")
	}
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	mutations, err := overlay.Write(root, dir)
	if err != nil {
		t.Fatal(err)
	}
	packages := map[string]bool{}
	for _, b := range planted.All() {
		if b.HasTest() && strings.HasPrefix(b.Test.Package, *prefix) {
			packages["./"+b.Test.Package] = true
		}
	}
	if len(packages) == 0 {
		t.Fatalf("-packages %s matches no package that catches a planted bug", *prefix)
	}
	build := exec.Command("go", append([]string{"test", "-c", "-vet=off", "-overlay", mutations, "-o", dir + "/"}, slices.Sorted(maps.Keys(packages))...)...)
	build.Dir = root
	if out, err := build.CombinedOutput(); err != nil {
		t.Fatalf("build the tests with the mutations: %v\n%s", err, out)
	}
	run := func(test planted.Test, bug string) (string, error) {
		cmd := exec.Command(filepath.Join(dir, filepath.Base(test.Package)+".test"), "-test.run", test.Run, "-test.timeout", "2m")
		cmd.Dir, cmd.Env = filepath.Join(root, test.Package), append(os.Environ(), "RAFTBANK_PLANTED="+bug)
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	for _, b := range planted.All() {
		test := b.Test
		if !packages["./"+test.Package] {
			continue
		}
		if out, err := run(test, ""); err != nil {
			t.Errorf("%s in %s fails without %s:\n%s", test.Run, test.Package, b.Name, out)
		} else if out, _ := run(test, b.Name); !strings.Contains(out, "--- FAIL") {
			t.Errorf("%s in %s does not catch %s:\n%s", test.Run, test.Package, b.Name, out)
		}
	}
}

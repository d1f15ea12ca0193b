package cli

import (
	"os"
	"testing"
	"time"
)

func TestMain(m *testing.M) { runTests(m) }

// runTests is the TestMain of a package of commands. It sets the local zone to UTC,
// so that printed times are the same on every machine.
func runTests(m *testing.M) {
	time.Local = time.UTC
	os.Exit(m.Run())
}

package cli

import (
	"os"
	"testing"
	"time"
)

// TestMain sets the local zone to UTC, so that printed times are the same on every machine.
func TestMain(m *testing.M) {
	time.Local = time.UTC
	os.Exit(m.Run())
}

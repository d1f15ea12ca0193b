package cli

import (
	"os"
	"testing"
	"time"
)

// TestMain makes the times that people see the same on every machine.
func TestMain(m *testing.M) {
	time.Local = time.UTC
	os.Exit(m.Run())
}

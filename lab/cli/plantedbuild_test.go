package cli

import (
	"strings"
	"testing"
)

func TestPlantsBugs(t *testing.T) {
	for line, want := range map[string]bool{
		"":                        false,
		"planted --replay f":      true,
		"planted --help":          false,
		"sim --seeds 1":           false,
		"sim --planted early-ack": true,
		"sim -planted=early-ack":  true,
		"linear planted":          false,
	} {
		if got := plantsBugs(strings.Fields(line)); got != want {
			t.Errorf("plantsBugs(%q) = %v, want %v", line, got, want)
		}
	}
}

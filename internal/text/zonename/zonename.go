package zonename

import (
	_ "embed"
	"strings"
	"time"
)

//go:embed former.txt
var former string

// Current returns the current name of a zone that has been renamed or merged into another. It
// returns any other name unchanged.
func Current(name string) string {
	for line := range strings.Lines(former) {
		old, current, _ := strings.Cut(strings.TrimSpace(line), " ")
		if old == name && old != "#" {
			return current
		}
	}
	return name
}

// Load is time.LoadLocation with the rules of the zone's current name.
func Load(name string) (*time.Location, error) {
	if zone, err := time.LoadLocation(Current(name)); err == nil {
		return zone, nil
	}
	return time.LoadLocation(name) // this machine's data may be older than the current name
}

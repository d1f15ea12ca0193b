package zonename

import (
	"cmp"
	_ "embed"
	"strings"
	"sync"
	"time"
)

//go:embed former.txt
var former string

// Renamed returns the current names of the zones that have been renamed or merged into another, by
// their former names. The map must not be modified.
var Renamed = sync.OnceValue(func() map[string]string {
	renamed := map[string]string{}
	for line := range strings.Lines(former) {
		if old, current, _ := strings.Cut(strings.TrimSpace(line), " "); old != "#" {
			renamed[old] = current
		}
	}
	return renamed
})

// Current returns the current name of a zone. It returns an unknown name unchanged.
func Current(name string) string { return cmp.Or(Renamed()[name], name) }

// Load is time.LoadLocation with the rules of the zone's current name.
func Load(name string) (*time.Location, error) {
	if zone, err := time.LoadLocation(Current(name)); err == nil {
		return zone, nil
	}
	return time.LoadLocation(name) // this machine's data may be older than the current name
}

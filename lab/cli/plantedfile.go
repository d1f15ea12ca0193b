package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strconv"
	"strings"

	"raftbank/lab/planted"
)

// catchHeader heads the file of known catching seeds.
const catchHeader = `# Planted bugs, with a seed that catches each, and the checkers that fire at it. Written by ` + "`make planted`" + `, replayed by CI.
# name	seed	ms under faults	seeds tried	checkers	the only kinds of faults, if it is not what the seed draws	"splits", if the bank grows	"id-check", if clients check their ids	"books", if they keep books	"cards", if they book card messages
`

// The last fields of a catch that needs sim.Options.Splits, IDCheck, Books or Cards, in this order.
const (
	withSplits  = "splits"
	withIDCheck = "id-check"
	withBooks   = "books"
	withCards   = "cards"
)

// line is a catch in the file.
func (c *catch) line() string {
	line := fmt.Sprintf("%s\t%d\t%d\t%d\t%s", c.bug, c.seed, c.ms, c.tried, strings.Join(c.fired, ","))
	if len(c.faults) > 0 {
		line += "\t" + strings.Join(c.faults, ",")
	}
	if c.splits {
		line += "\t" + withSplits
	}
	if c.ids {
		line += "\t" + withIDCheck
	}
	if c.books {
		line += "\t" + withBooks
	}
	if c.cards {
		line += "\t" + withCards
	}
	return line + "\n"
}

// parseCatch reads a line of the file.
func parseCatch(line string) (c catch, err error) {
	fields := strings.Split(line, "\t")
	if len(fields) < 5 {
		return c, fmt.Errorf("expected at least 5 fields, got %d: %q", len(fields), line)
	}
	var seedErr, msErr, triedErr error
	c.bug, c.fired = fields[0], strings.Split(fields[4], ",")
	c.seed, seedErr = strconv.ParseUint(fields[1], 10, 64)
	c.ms, msErr = strconv.ParseInt(fields[2], 10, 64)
	c.tried, triedErr = strconv.Atoi(fields[3])
	if c.cards = len(fields) > 5 && fields[len(fields)-1] == withCards; c.cards {
		fields = fields[:len(fields)-1]
	}
	if c.books = len(fields) > 5 && fields[len(fields)-1] == withBooks; c.books {
		fields = fields[:len(fields)-1]
	}
	if c.ids = len(fields) > 5 && fields[len(fields)-1] == withIDCheck; c.ids {
		fields = fields[:len(fields)-1]
	}
	if c.splits = len(fields) > 5 && fields[len(fields)-1] == withSplits; c.splits {
		fields = fields[:len(fields)-1]
	}
	if len(fields) > 5 {
		c.faults = strings.Split(fields[5], ",")
	}
	return c, errors.Join(seedErr, msErr, triedErr)
}

// readCatches reads the file, by the names of the bugs.
func readCatches(name string) (map[string]catch, error) {
	text, err := os.ReadFile(name)
	if err != nil {
		return nil, err
	}
	known := map[string]catch{}
	for line := range strings.Lines(string(text)) {
		if line = currentCatchLine(strings.TrimSuffix(line, "\n")); line == "" || line[0] == '#' {
			continue
		}
		c, err := parseCatch(line)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		known[c.bug] = c
	}
	return known, nil
}

// recordCatches writes the file. What is known of bugs that were not planted this time, or not caught, is kept.
func recordCatches(name string, found []catch) error {
	known, err := readCatches(name)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text := catchHeader
	for _, b := range planted.All() {
		c := known[b.Name]
		for _, f := range found {
			if f.bug == b.Name && len(f.fired) > 0 {
				c = f
			}
		}
		if c.bug != "" {
			text += c.line()
		}
	}
	return os.WriteFile(name, []byte(text), 0o644)
}

package client

import (
	"errors"
	"slices"
	"time"
)

// This file limits a statement to its posted lines. The client filters them, so that it works with
// servers of any release and a request costs a server no more than any other page.

const (
	// postedPrefix begins the cursor of such a statement.
	postedPrefix = "posted."
	// linesPerSkip is how many lines are read at once to get past those that are not posted.
	linesPerSkip = 256
)

func isUnposted(l HistoryLine) bool { return l.Result != LinePosted && l.Result != LineOpening }

// postedLines reads pages until it has o.Limit posted lines, or for scanBound.
func postedLines(o HistoryOptions, read func(HistoryOptions) (History, error)) (History, error) {
	began, wanted := time.Now(), o.Limit
	out, err := read(o)
	if err != nil {
		return out, err
	}
	out.Lines = slices.DeleteFunc(out.Lines, isUnposted)
	if !out.Strong {
		o.Server = out.Server // another replica may lack the cursor's row
	}
	for out.Next != "" && out.Error == nil && len(out.Lines) < wanted && time.Since(began) < scanBound {
		remaining := wanted - len(out.Lines)
		o.Cursor, o.Limit = out.Next, max(remaining, linesPerSkip)
		more, err := read(o)
		if n := linesThatFit(more.Lines, remaining); err == nil && n < len(more.Lines) {
			o.Limit = n // only a server can make the cursor after them
			more, err = read(o)
		}
		if errors.As(err, &out.Error) {
			break
		}
		if err != nil {
			return out, err
		}
		out.Lines = append(out.Lines, slices.DeleteFunc(more.Lines, isUnposted)...)
		out.Next, out.Error = more.Next, more.Error
		out.OpeningBalance, out.ClosingBalance = more.OpeningBalance, more.ClosingBalance
	}
	return out, nil
}

// linesThatFit returns the length of the longest prefix that has at most limit posted lines.
func linesThatFit(lines []HistoryLine, limit int) int {
	for i, l := range lines {
		if isUnposted(l) {
			continue
		}
		if limit == 0 {
			return i
		}
		limit--
	}
	return len(lines)
}

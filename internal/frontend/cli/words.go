package cli

import (
	"fmt"
	"strings"
	"time"
)

// thousands groups the digits of a number: 1204.50 is 1,204.50. Other text stays as it is.
func thousands(s string) string {
	whole, behind := s, ""
	if at := strings.IndexByte(s, '.'); at >= 0 {
		whole, behind = s[:at], s[at:]
	}
	digits := strings.TrimPrefix(whole, "-")
	if strings.Trim(digits, "0123456789") != "" || strings.Trim(behind, "0123456789") != "" && strings.Trim(behind, "0123456789") != "." {
		return s
	}
	sign := whole[:len(whole)-len(digits)]
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return sign + digits + behind
}

// count prints a number for people.
func count[N int | int64 | uint64](n N) string { return thousands(fmt.Sprint(n)) }

// plural counts things: "1 bad line", "2 bad lines".
func plural(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return count(n) + " " + thing + "s"
}

// listed joins words as people do: "4, 5 and 6".
func listed(words []string) string {
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}

// numbers is "4, 5 and 6".
func numbers(ns []int) string {
	words := make([]string, len(ns))
	for i, n := range ns {
		words[i] = fmt.Sprint(n)
	}
	return listed(words)
}

// intRanges lists sorted numbers with runs drawn together: "1-3,7".
func intRanges(list []int) string {
	var parts []string
	for i := 0; i < len(list); {
		j := i
		for j+1 < len(list) && list[j+1] == list[j]+1 {
			j++
		}
		switch part := fmt.Sprint(list[i]); {
		case j > i+1:
			parts = append(parts, fmt.Sprintf("%s-%d", part, list[j]))
		case j > i:
			parts = append(parts, part, fmt.Sprint(list[j]))
		default:
			parts = append(parts, part)
		}
		i = j + 1
	}
	return strings.Join(parts, ",")
}

func sum(counts map[string]int) int {
	total := 0
	for _, n := range counts {
		total += n
	}
	return total
}

// spaced turns a code of JSON into words: insufficient_funds.
func spaced(code string) string { return strings.ReplaceAll(code, "_", " ") }

// ms prints microseconds as milliseconds.
func ms(us float64) string { return fmt.Sprintf("%.1f ms", us/1000) }

// roughly prints a measured time with the precision that it deserves: "640 ms", "1.2 s".
func roughly(d time.Duration) string {
	switch {
	case d < time.Second:
		return fmt.Sprintf("%d ms", d.Milliseconds())
	case d < 10*time.Second:
		return fmt.Sprintf("%.1f s", d.Seconds())
	case d < 2*time.Minute:
		return fmt.Sprintf("%.0f s", d.Seconds())
	}
	return d.Round(time.Minute).String()
}

// stampText is a leader's clock as one word, in the time zone in which dates are read.
func stampText(ns int64) string { return time.Unix(0, ns).Format("2006-01-02T15:04:05.000000Z07:00") }

// clockText tells people when something was: the time alone, if it was today.
func (a *App) clockText(ns int64) string { return a.timeText(time.Unix(0, ns)) }

// timeText is clockText for any time: one of a hold may lie too far ahead for nanoseconds.
func (a *App) timeText(t time.Time) string {
	if t.Format(time.DateOnly) == a.now().Format(time.DateOnly) {
		return t.Format(time.TimeOnly)
	}
	return t.Format(time.DateOnly + " 15:04")
}

// shellWord quotes a word for a POSIX shell if it needs it.
func shellWord(s string) string {
	plain := strings.Trim(s, "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_./:+@%") == ""
	if s != "" && plain {
		return s
	}
	return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'"
}

// quote shows a piece of a line in an error, shortened.
func quote(s string) string {
	const most = 60
	if len(s) > most {
		return fmt.Sprintf("%q...", s[:most])
	}
	return fmt.Sprintf("%q", s)
}

package human

import (
	"fmt"
	"strings"
	"time"
)

// Thousands groups the digits of a number: 1204.50 becomes 1,204.50. Other text is unchanged.
func Thousands(s string) string {
	whole, fraction := s, ""
	if at := strings.IndexByte(s, '.'); at >= 0 {
		whole, fraction = s[:at], s[at:]
	}
	digits := strings.TrimPrefix(whole, "-")
	if strings.Trim(digits, "0123456789") != "" || strings.Trim(fraction, "0123456789") != "" && strings.Trim(fraction, "0123456789") != "." {
		return s
	}
	sign := whole[:len(whole)-len(digits)]
	for i := len(digits) - 3; i > 0; i -= 3 {
		digits = digits[:i] + "," + digits[i:]
	}
	return sign + digits + fraction
}

// Count formats an integer with thousands separators.
func Count[N int | int64 | uint64](n N) string { return Thousands(fmt.Sprint(n)) }

// Plural formats a count with its noun: "1 bad line", "2 bad lines".
func Plural(n int, thing string) string {
	if n == 1 {
		return "1 " + thing
	}
	return Count(n) + " " + thing + "s"
}

// List joins words with commas and a final "and".
func List(words []string) string {
	if len(words) < 2 {
		return strings.Join(words, "")
	}
	return strings.Join(words[:len(words)-1], ", ") + " and " + words[len(words)-1]
}

// Numbers formats a list of integers: "4, 5 and 6".
func Numbers(ns []int) string {
	words := make([]string, len(ns))
	for i, n := range ns {
		words[i] = fmt.Sprint(n)
	}
	return List(words)
}

// Ranges formats sorted integers and collapses runs: "1-3,7".
func Ranges(list []int) string {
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

// Words turns a code such as insufficient_funds into words.
func Words(code string) string { return strings.ReplaceAll(code, "_", " ") }

// Millis formats microseconds as milliseconds.
func Millis(us float64) string { return fmt.Sprintf("%.1f ms", us/1000) }

// Duration formats a measured time with a suitable precision: "640 ms", "1.2 s".
func Duration(d time.Duration) string {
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

// Quote quotes a piece of input for an error message, and truncates it if it is long.
func Quote(s string) string {
	const maxBytes = 60
	if len(s) > maxBytes {
		return fmt.Sprintf("%q...", s[:maxBytes])
	}
	return fmt.Sprintf("%q", s)
}

// Transfer describes a transfer: "alice -> bob: 5".
func Transfer(from, to, amount string) string { return from + " -> " + to + ": " + amount }

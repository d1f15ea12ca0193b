package client

import "strings"

// withSubtotals returns the sorted lines of one currency, with a subtotal after each run of company
// accounts that have the same type and the same first segments. Inner subtotals come first.
func withSubtotals(lines []TrialLine) (out []TrialLine) {
	for i, l := range lines {
		out = append(out, l)
		if l.Kind != LineCompany {
			continue
		}
		for end := strings.LastIndexByte(l.Name, ':'); end >= 0; end = strings.LastIndexByte(l.Name[:end], ':') {
			prefix := l.Name[:end+1]
			member := func(j int) bool {
				return j >= 0 && j < len(lines) && lines[j].Type == l.Type && lines[j].Kind == LineCompany && strings.HasPrefix(lines[j].Name, prefix)
			}
			if member(i + 1) {
				break
			}
			subtotal := TrialLine{Name: prefix + "*", Kind: LineSubtotal, Type: l.Type, Currency: l.Currency}
			for j := i; member(j); j-- {
				subtotal.add(&lines[j].TrialSums)
			}
			out = append(out, subtotal)
		}
	}
	return out
}

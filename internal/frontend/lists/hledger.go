package lists

import (
	"bufio"
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"raftbank/client"
	"raftbank/internal/text/safetext"
)

// hledgerRoots declares the top-level accounts, whose types their subaccounts inherit.
const hledgerRoots = `account assets       ; type: A
account liabilities  ; type: L
account equity       ; type: E
account revenues     ; type: R
account expenses     ; type: X
account unclassified
`

// Hledger writes the pages of a journal in the journal format of hledger.
type Hledger struct {
	out      *bufio.Writer
	format   Format
	begun    bool
	declared map[client.Currency]bool
	accounts hledgerAccounts
}

// Hledger returns a writer for one journal. company lists the company's own accounts, such as
// @fees.
func (f Format) Hledger(w io.Writer, company []client.CompanyAccount) *Hledger {
	return &Hledger{out: bufio.NewWriter(w), format: f, declared: map[client.Currency]bool{}, accounts: newHledgerAccounts(company)}
}

// WritePage writes the next page, and leaves nothing buffered. Pass it every page, also an empty one.
func (h *Hledger) WritePage(page *client.JournalPage) error {
	if !h.begun {
		h.begun = true
		h.writeHead(&page.ReportHead)
	}
	for i := range page.Payments {
		h.writePayment(&page.Payments[i])
	}
	return h.out.Flush()
}

func (h *Hledger) writeHead(head *client.ReportHead) {
	fmt.Fprintf(h.out, "; raftbank journal from %s to %s (%s), as known at %s\n",
		cmp.Or(head.From, "the beginning"), head.To, head.TimeZone, head.KnownAt.UTC().Format(time.RFC3339Nano))
	if head.From != "" {
		fmt.Fprintln(h.out, "; It has the payments of this period, and no opening balances.")
	}
	fmt.Fprint(h.out, "\n", hledgerRoots)
}

func (h *Hledger) writePayment(x *client.JournalPayment) {
	for _, p := range x.Postings {
		if !h.declared[p.Currency] {
			// The directive also tells hledger that the point in 1.000 is a decimal mark.
			h.declared[p.Currency] = true
			fmt.Fprintf(h.out, "\ncommodity 1000.%s%s\n", strings.Repeat("0", h.format.Places(p.Currency)), commodity(p.Currency))
		}
	}
	h.declareAccounts(x.Postings)
	// hledger reads a leading "*" or "!" as a status, and "(...)" as a code. Both are always
	// written here, so a description that begins with such characters is not misread.
	description := descriptionEscapes.Replace(safetext.Escape(cmp.Or(x.Reference, x.ID, "opening balances")))
	fmt.Fprintf(h.out, "\n%s * (%s) %s\n", x.EffectiveDate, x.Key, description)
	h.writeTag("id", x.ID)
	h.writeTag("key", x.Key)
	h.writeTag("committed_at", h.format.time(x.CommittedAt))
	h.writeTag("refund_of", x.RefundOf)
	h.writeTag("overdraw", flagCell(x.Overdraw))
	h.writeTag("forced", flagCell(x.Forced))
	h.writeTag("value_date", x.Date)
	for _, key := range slices.Sorted(maps.Keys(x.Metadata)) {
		h.writeTag("metadata", key+"="+x.Metadata[key])
	}
	h.writeTag("actor_by", x.Actor.By)
	h.writeTag("actor_via", x.Actor.Via)
	for _, p := range x.Postings {
		fmt.Fprintf(h.out, "    %-40s  %14s%s\n", h.accounts.name(p.Account, p.Type), h.format.money(string(p.Currency))(p.Amount), commodity(p.Currency))
	}
}

var (
	// In a description, a semicolon would begin a comment with tags, and a bar would end the payee.
	descriptionEscapes = strings.NewReplacer(";", ",", "|", "/")
	// In the value of a tag, a comma would begin another tag.
	tagEscapes = strings.NewReplacer(",", `\x2c`)
)

func (h *Hledger) writeTag(name, value string) {
	if value != "" {
		fmt.Fprintf(h.out, "    ; %s: %s\n", name, tagEscapes.Replace(safetext.Escape(value)))
	}
}

// commodity returns what follows the number of an amount.
func commodity(c client.Currency) string {
	switch {
	case c == "":
		return ""
	case strings.ContainsAny(string(c), "0123456789"):
		return ` "` + string(c) + `"`
	}
	return " " + string(c)
}

// declareAccounts writes the directives that hledger's strict mode requires.
func (h *Hledger) declareAccounts(postings []client.Posting) {
	gap := "\n"
	for _, p := range postings {
		if name := h.accounts.name(p.Account, p.Type); h.accounts.declare(name) {
			fmt.Fprintf(h.out, "%saccount %s\n", gap, name)
			gap = ""
		}
	}
}

package payrun

// This file finds ids that were read in the wrong encoding. Releases up to 0.10.0 read all text that is
// not Unicode as Windows-1252, and --encoding still can. Saving such a file as UTF-8 changes its ids.

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/japanese"
	"golang.org/x/text/encoding/korean"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/traditionalchinese"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// codePages are the encodings in which spreadsheets save text for Windows, macOS and DOS.
var codePages = []encoding.Encoding{
	charmap.Windows874, charmap.Windows1250, charmap.Windows1251, charmap.Windows1253, charmap.Windows1254,
	charmap.Windows1255, charmap.Windows1256, charmap.Windows1257, charmap.Windows1258,
	japanese.ShiftJIS, korean.EUCKR, simplifiedchinese.GBK, traditionalchinese.Big5,
	charmap.Macintosh, charmap.MacintoshCyrillic, charmap.ISO8859_2, charmap.ISO8859_15, charmap.KOI8R,
	charmap.CodePage437, charmap.CodePage850, charmap.CodePage852, charmap.CodePage866,
}

// garblings returns what Windows-1252 makes of a text that was saved in another code page.
func garblings(text string) (all []string) {
	if !strings.ContainsFunc(text, func(r rune) bool { return r > unicode.MaxASCII }) {
		return nil
	}
	for _, page := range codePages {
		saved, unencodable := page.NewEncoder().String(text)
		read, _ := charmap.Windows1252.NewDecoder().String(saved) // it decodes every byte
		if unencodable == nil && read != text && !slices.Contains(all, read) {
			all = append(all, read)
		}
	}
	return all
}

// findGarbledIDs notes the lines whose ids are unused, but were used in a garbled form.
func (r *Run) findGarbledIDs(ctx context.Context, lines []*line, known []client.Known) error {
	if r.numbering != byFileID && r.started != bank.BatchIDs { // bank-wide ids are ASCII
		return nil
	}
	var owners []*line
	var texts []string
	var ids []client.ID
	for i, p := range lines {
		if bank.IsUsed(known[i]) {
			continue
		}
		for _, text := range garblings(p.ID) {
			owners = append(owners, p)
			texts = append(texts, text)
			ids = append(ids, r.columnID(text))
		}
	}
	found, err := r.bank.transfers.Probe(ctx, ids...)
	for i := range found {
		if bank.IsUsed(found[i]) {
			r.plan.garbled.Add(owners[i].Line, fmt.Sprintf("the id %s was sent as %s", human.Quote(owners[i].ID), human.Quote(texts[i])))
		}
	}
	return err
}

// garbledError returns the error for the lines in plan.garbled. ending completes its message.
func (r *Run) garbledError(ending string) error {
	return exit.Usagef("%s of %s got other ids when the file was read as Windows-1252%s", human.Plural(r.plan.garbled.Count, "line"), r.o.Name, ending).
		Hint("use the file as it was before you saved it as UTF-8, with --encoding windows-1252. Or give the listed lines the ids under which they were sent")
}

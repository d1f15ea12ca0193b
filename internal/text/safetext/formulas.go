package safetext

import (
	"strings"
	"unicode"
	"unicode/utf8"
)

// formulaSigns begin a formula. East Asian versions of Excel also accept the full-width forms.
const formulaSigns = "=+-@＝＋－＠"

// CSVCell is [Escape] for a cell of a CSV file. It also puts an apostrophe before text that a
// spreadsheet would read as a formula or a signed number.
//
// Where the list separator is a semicolon, Excel starts a new cell at each one, even inside quotes.
// A formula after a semicolon therefore gets an apostrophe too.
func CSVCell(text string) string {
	return editPieces(Escape(text), func(piece string, first bool) string {
		if isFormula(piece, first) {
			return "'" + piece
		}
		return piece
	})
}

// RemoveApostrophes restores a text of a rejected file of an earlier release, in which each formula got
// one more apostrophe than it had.
func RemoveApostrophes(text string) string {
	return editPieces(text, func(piece string, first bool) string {
		if isFormula(strings.TrimLeft(piece, "'"), first) {
			return strings.TrimPrefix(piece, "'")
		}
		return piece
	})
}

// editPieces replaces each part of a text that a spreadsheet may take for a cell.
func editPieces(text string, edit func(piece string, first bool) string) string {
	if !strings.Contains(text, ";") {
		return edit(text, true)
	}
	pieces := strings.Split(text, ";")
	for i := range pieces {
		pieces[i] = edit(pieces[i], i == 0)
	}
	return strings.Join(pieces, ";")
}

func isFormula(piece string, first bool) bool {
	if first {
		return beginsWithSign(piece)
	}
	// Without one of these characters a piece calls nothing, as in "refund; -5%".
	return beginsWithSign(strings.TrimLeft(piece, `" `)) && strings.ContainsAny(piece, "=＝(（|!")
}

func beginsWithSign(text string) bool {
	first, _ := utf8.DecodeRuneInString(strings.TrimLeftFunc(text, unicode.IsSpace))
	return first != utf8.RuneError && strings.ContainsRune(formulaSigns, first)
}

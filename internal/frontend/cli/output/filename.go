package output

import (
	"path/filepath"
	"slices"
	"strings"

	"raftbank/internal/frontend/cli/exit"
)

// formatExtensions are the file extensions that imply a format. Others, such as .txt, suit any
// format.
var formatExtensions = strings.Fields(".csv .tsv .xlsx .xls .xlsm .xlsb .ods .numbers .json .jsonl .xml .html .htm .pdf .zip .gz")

// IsWorkbookName reports whether a file name has the extension of a workbook.
func IsWorkbookName(name string) bool { return strings.EqualFold(filepath.Ext(name), ".xlsx") }

// CheckExtension returns a usage error if the file name in a flag implies a format that the command
// does not write. written lists the extensions of the formats that it does write.
func CheckExtension(flag, name string, written ...string) error {
	extension := strings.ToLower(filepath.Ext(name))
	if !slices.Contains(formatExtensions, extension) || slices.Contains(written, extension) {
		return nil
	}
	return exit.Usagef("%s cannot write a %s file: %s", flag, extension, name).Hint("use a name that ends in %s", strings.Join(written, " or "))
}

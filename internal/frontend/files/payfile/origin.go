package payfile

import (
	"regexp"
	"strings"
)

// originComment matches the first comment of a rejected file of any release, also after a spreadsheet
// has split it into cells.
var originComment = regexp.MustCompile(`^# \d[\d,]* transfers? from .*\brefused in batch (.+?)\.( No money was moved for them\.)?[\s,;|"]*$`)

// Origin is what the first comment of a rejected file says. It is zero for any other file.
type Origin struct {
	Batch string // the batch that refused the lines
}

func parseOrigin(comment string) Origin {
	match := originComment.FindStringSubmatch(comment)
	if match == nil {
		return Origin{}
	}
	return Origin{Batch: match[1]}
}

// unquoteComment restores a comment of a rejected file that was saved with quoted cells. It returns
// any other line unchanged, because quotes otherwise show that # begins a value.
func (t *table) unquoteComment(text string) string {
	if !strings.HasPrefix(text, `"# `) || strings.Contains(text, "\n") {
		return text
	}
	bare := strings.ReplaceAll(text, `"`, "")
	if t.remarks.origin.Batch == "" && !originComment.MatchString(bare) {
		return text
	}
	return bare
}

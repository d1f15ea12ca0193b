package requestlog

import (
	"os"
	"path/filepath"
	"strings"
)

// retainedFile returns the file beside f that keeps everything but successful payments, which soon
// push all else out of f. It returns nil if f does not rotate.
func retainedFile(f *File) *File {
	if info, err := os.Lstat(f.path); err == nil && !info.Mode().IsRegular() {
		return nil
	}
	extension := filepath.Ext(f.path)
	return &File{path: strings.TrimSuffix(f.path, extension) + "-retained" + extension, maxBytes: f.maxBytes}
}

// retain adds to s what the retained log keeps of an entry.
func retain(s *sink, e *Entry) {
	succeeded := e.Committed + e.Prepared
	switch {
	case !e.Payments:
		s.add(e)
	case e.Outcome == OK || e.Outcome == Prepared || e.Outcome == Answered && succeeded == e.Items:
	case succeeded > 0: // one refusal must not bring the details of a whole batch with it
		summary := *e
		summary.Details = nil
		s.add(&summary)
	default:
		s.add(e)
	}
}

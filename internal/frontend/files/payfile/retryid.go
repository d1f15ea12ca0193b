package payfile

// This file reads the column retry_id of a rejected file of releases 0.8.0 to 0.11.0. A line that lost
// its retry id could be paid twice, so the id is recognized by its own form: under any header or none,
// whatever --columns says.

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"raftbank/client"
)

const (
	// RetryHeader is the header of the column of retry ids.
	RetryHeader = "retry_id"
	// RetryNotice is the comment by which a file says that its lines have retry ids.
	RetryNotice = "# Keep the retry_id of each line. It ensures that the line is paid only once."

	retryPrefix = "rb-retry-"
)

var (
	retryPattern = regexp.MustCompile(retryPrefix + `(\w+)-(\d+)-\w+`)

	errDamagedRetryID = errors.New("the retry_id is damaged: restore it, or correct the line in the original file, and run that with its --batch and --retry")
)

// RetryID identifies a refused line in the whole bank. The zero value means that a line has none.
type RetryID struct {
	First   client.ID // the id under which the line was first refused
	Attempt int       // how many of the line's ids had been refused when the file was written
}

// IsZero reports whether the line has no retry id.
func (id RetryID) IsZero() bool { return id.Attempt == 0 }

// String returns the id with a checksum, as a rejected file has it.
func (id RetryID) String() string {
	text := fmt.Sprintf("%s%s-%d", retryPrefix, id.First, id.Attempt)
	sum := sha256.Sum256([]byte(text))
	return fmt.Sprintf("%s-%x", text, sum[:4])
}

// mentionsRetryID reports whether a line has a retry id, which may be damaged.
func mentionsRetryID(text string) bool { return strings.Contains(strings.ToLower(text), retryPrefix) }

// findRetryID returns the retry id in the text of a line, or zero if it has none.
func findRetryID(text string) (RetryID, error) {
	text = strings.ToLower(text)
	count := strings.Count(text, retryPrefix)
	if count == 0 {
		return RetryID{}, nil
	}
	if count > 1 {
		return RetryID{}, errors.New("the line has more than one retry_id")
	}
	match := retryPattern.FindStringSubmatch(text)
	if match == nil {
		return RetryID{}, errDamagedRetryID
	}
	// A part that cannot be parsed fails the comparison below.
	first, _ := client.ParseID(match[1])
	attempt, _ := strconv.ParseUint(match[2], 10, 16)
	id := RetryID{First: first, Attempt: int(attempt)}
	if !strings.EqualFold(id.String(), match[0]) {
		return RetryID{}, errDamagedRetryID
	}
	return id, nil
}

// assignRetryIDs finds the column of retry ids, so that it gets no other role. The header alone does
// not decide, because another system's export may have a retry_id of its own.
func (t *table) assignRetryIDs(l *layout, sample [][]cell) {
	for i := range l.columns {
		c := &l.columns[i]
		hasID := func(cells []cell) bool { return strings.HasPrefix(strings.ToLower(at(cells, i).text), retryPrefix) }
		announced := t.remarks.retryNotice && c.key() == RetryHeader
		required := c.role.isAccount() || c.role.isMoney()
		if t.kind == paymentKind && !required && (announced || slices.ContainsFunc(sample, hasID)) {
			l.unassign(c.role)
			l.assign(i, roleRetryID)
			c.chosen = true
			return
		}
	}
}

// retryIDs collects the retry ids of a file.
type retryIDs struct {
	firsts  unique
	without Problems // the transfers that have none

	unclaimed int  // see unclaimedRetryColumn
	foreign   bool // that column has a value that is no retry id
}

// unclaimedRetryColumn returns the column that has only the header of retry ids, or -1.
func (t *table) unclaimedRetryColumn() int {
	if t.layout == nil {
		return -1
	}
	return slices.IndexFunc(t.layout.columns, func(c column) bool { return !c.chosen && c.key() == RetryHeader })
}

// readRetryID sets the retry id of a transfer.
func (r *paymentReader) readRetryID(p *Payment, line row, cells []cell) (err error) {
	t := r.table
	if p.Retry, err = findRetryID(line.text); err != nil {
		return err
	}
	switch {
	case !p.Retry.IsZero() && t.isWiderThanHeader(cells):
		return errors.New("the line has more columns than the header above it, so it is from another rejected file: run the files separately, or join them without sorting")
	case !p.Retry.IsZero():
		r.Retries++
		t.failure = errors.Join(t.failure, r.retries.firsts.add(p.Retry.First.String(), p.Line))
		return t.failure
	case t.layout != nil && at(cells, t.layout.index[roleRetryID]).text != "":
		return errDamagedRetryID
	case at(cells, r.retries.unclaimed).text != "":
		r.retries.foreign = true
	}
	r.retries.without.Add(p.Line, "")
	return nil
}

// checkRetryIDs refuses copies of a line, and warns of lines that may have lost their retry ids. It
// fails only if a temporary file does.
func (r *paymentReader) checkRetryIDs() error {
	own := r.Retries > 0 || r.table.remarks.retryNotice
	expected := own || r.retries.unclaimed >= 0
	if without := r.retries.without; expected && without.Count > 0 {
		r.RetryWarning = fmt.Sprintf("the retry_id of a rejected file is missing from line %d (%d in all). "+
			"Such a line is a new payment, so a refused line could be paid twice. Restore its retry_id, and put new payments in a file of their own",
			without.First[0].Line, without.Count)
		if r.retries.foreign && !own && r.table.remarks.origin.Batch == "" {
			r.RetryWarning += ". If the column comes from another system, pass --columns ignore=" + columnLetter(r.retries.unclaimed)
		}
	}
	return r.retries.firsts.repeats(func(line, first int) {
		r.Problems.Add(line, fmt.Sprintf("the retry_id says that line %d is the same payment: delete one of the two", first))
	})
}

package proof

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unique"

	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"

	"raftbank/internal/storage/backup"
)

// Suffix ends the names of checkpoint files.
const Suffix = ".checkpoint"

// maxCheckpointBytes leaves room for ledger.MaxCurrencies lines.
const maxCheckpointBytes = 1 << 20

// checkpoint is what the operator has signed about one cluster at one backup.
type checkpoint struct {
	file  string
	bank  string
	shard int
	size  uint64
	root  tlog.Hash
	point string // the backup's name
	// terms has the signed settings (terms.go), as lines that each end in a newline. Most
	// checkpoints have the same text, so it is interned.
	terms unique.Handle[string]
}

// origin names a shard's log in its signed checkpoints. The string is not an import path, and must
// never change: the checkpoints that auditors keep would no longer verify.
func origin(bank string, shard int) string { return fmt.Sprintf("raftbank/%s/C%d", bank, shard) }

func (c *checkpoint) text() string {
	return fmt.Sprintf("%s\n%d\n%s\nbackup %s\n%s", origin(c.bank, c.shard), c.size, c.root, c.point, c.terms.Value())
}

func (c *checkpoint) lines() []string {
	return strings.Split(strings.TrimSuffix(c.terms.Value(), "\n"), "\n")
}

// checkpointText matches the text of a checkpoint. It requires the settings that every bank has, so
// that a signer cannot omit one in order to change it later.
var checkpointText = regexp.MustCompile(`^raftbank/([0-9a-f]{32})/C([1-9][0-9]{0,8})\n([1-9][0-9]{0,17})\n(.{44})\nbackup ([0-9TZ.-]+)\n(` +
	termOpening + ` .+\n` + termCurrency + ` .+\n` + termAccounts + ` .+\n` + termClusters + ` .+\n(?:(?:` + termSplit + `|` + termDecimals + `) .+\n)*)$`)

func parseCheckpoint(text string) (c checkpoint, err error) {
	m := checkpointText.FindStringSubmatch(text)
	if m == nil {
		return c, errors.New("is not in the format of raftbank's checkpoints, or a newer raftbank wrote it")
	}
	c = checkpoint{bank: strings.Clone(m[1]), point: strings.Clone(m[5]), terms: unique.Make(m[6])}
	c.shard, _ = strconv.Atoi(m[2]) // the pattern admits only numbers that fit
	c.size, _ = strconv.ParseUint(m[3], 10, 64)
	if c.root, err = tlog.ParseHash(m[4]); err != nil {
		return c, errors.New("has an invalid root hash")
	}
	return c, nil
}

// openCheckpoint checks the signature of a file. Its errors continue a sentence that names the file.
func openCheckpoint(data []byte, keys PublicKeys) (checkpoint, error) {
	n, err := note.Open(data, keys.known)
	if unverified, ok := errors.AsType[*note.UnverifiedNoteError](err); ok {
		by := unverified.Note.UnverifiedSigs[0]
		return checkpoint{}, fmt.Errorf("is signed by the unknown key %q", fmt.Sprintf("%s+%08x", by.Name, by.Hash))
	} else if err != nil {
		return checkpoint{}, fmt.Errorf("is damaged or was changed: %w", err)
	}
	return parseCheckpoint(n.Text)
}

// ErrNoCheckpoints says that there is nothing to compare a backup, or one of its clusters, with.
var ErrNoCheckpoints = errors.New("no checkpoint")

// Checkpoints are the files that an auditor has received.
type Checkpoints struct {
	valid   []checkpoint
	invalid []Problem
	ignored []string
}

// ReadCheckpoints reads all checkpoints of a store. Verify reports those that no key has signed.
// Errors: ErrNoCheckpoints; those of the store.
func ReadCheckpoints(ctx context.Context, from backup.Store, keys PublicKeys) (*Checkpoints, error) {
	names, err := from.List(ctx)
	if err != nil {
		return nil, err
	}
	slices.Sort(names)
	all := &Checkpoints{}
	for _, name := range names {
		if !strings.HasSuffix(name, Suffix) {
			all.ignored = append(all.ignored, name)
			continue
		}
		f, err := from.Open(ctx, name)
		if err != nil {
			return nil, err
		}
		data, err := io.ReadAll(io.LimitReader(f, maxCheckpointBytes))
		if err := errors.Join(err, f.Close(), ctx.Err()); err != nil {
			return nil, err
		}
		c, err := openCheckpoint(data, keys)
		c.file = name
		if err != nil {
			all.invalid = addProblem(all.invalid, Problem{Kind: KindInvalid, Message: fmt.Sprintf("%s %v", name, err)}, name)
		} else {
			all.valid = append(all.valid, c)
		}
	}
	if len(all.ignored) == len(names) {
		return nil, fmt.Errorf("%w in %s: no file there ends in %s", ErrNoCheckpoints, from, Suffix)
	}
	return all, nil
}

package prune

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/restore"
)

// Options say what a prune does.
type Options struct {
	Rule Rule
	Now  time.Time
	// Drop names the recipients that may lose their access to the store.
	Drop []string
	// DryRun makes all checks and returns the result, but changes nothing.
	DryRun bool
	// Progress, if not nil, returns the callback that receives the progress of a stage.
	Progress func(stage string) restore.Progress
}

func (o *Options) stage(name string) restore.Progress {
	if o.Progress == nil {
		return func(_, _ uint64) {}
	}
	return o.Progress(name)
}

// Result is what a prune has done, or would do.
type Result struct {
	// Newest is the backup whose erasures were applied.
	Newest  string   `json:"point"`
	Kept    int      `json:"kept"`
	Removed []string `json:"removed"` // backups, the oldest first
	// FilesBefore and FilesAfter count the files of rows, and FilesWritten the new or changed ones.
	FilesBefore  int `json:"files_before"`
	FilesAfter   int `json:"files_after"`
	FilesWritten int `json:"files_written"`
	// Blanked counts the stored rows whose text was removed.
	Blanked uint64 `json:"blanked_rows"`
	// Reencrypted counts the files that were rewritten only to change their recipients.
	Reencrypted int `json:"reencrypted_files,omitempty"`
	// DroppedRecipients could read files before the prune, and can read none after it.
	DroppedRecipients []string `json:"dropped_recipients,omitempty"`
}

// ErrUnsound says that a store was left unchanged because it is damaged or incomplete.
var ErrUnsound = errors.New("nothing was pruned")

// Run prunes a store. points must be the result of backup.Points for that store. Unless it is a dry
// run, call both backup.Points and Run within Exclusively. After an error, the result counts what
// was completed, and another run continues the work. Errors: LeftOutError; ErrUnsound; any error of
// the store or of ctx.
func Run(ctx context.Context, store backup.Store, points []backup.Point, o Options) (Result, error) {
	newest := &points[len(points)-1]
	result := Result{Newest: newest.Name(), Kept: len(points), Removed: []string{}}
	if err := checkRecipients(ctx, store, points, o.Drop); err != nil {
		return result, err
	}
	w, names, err := inspect(ctx, store, points, &o)
	if err != nil {
		return result, fmt.Errorf("%w: %w", ErrUnsound, err)
	}
	result.FilesBefore, result.FilesAfter = len(w.files), len(w.files)
	// The inspection takes long, and a backup may have added a recipient meanwhile.
	if err := checkRecipients(ctx, store, points, o.Drop); err != nil {
		return result, err
	}
	if !o.DryRun {
		if err := w.prepare(ctx); err != nil {
			return result, err
		}
	}
	keys, err := newReencrypter(ctx, store, o.DryRun)
	if err != nil {
		return result, err
	}
	if err := keys.announce(ctx); err != nil {
		return result, err
	}
	removed := o.Rule.expired(points, o.Now)
	if !o.DryRun {
		removed, err = removePoints(ctx, store, removed, names)
	}
	for _, p := range removed {
		keys.done[p.FileName()] = true
		result.Kept--
		result.Removed = append(result.Removed, p.Name())
	}
	if err != nil {
		return result, err
	}
	all, progress := groups(w.files), o.stage("rewriting")
	for i, g := range all {
		if !o.DryRun {
			if err := w.replace(ctx, g); err != nil {
				return result, err
			}
		}
		if w.mustWrite(g) {
			result.FilesWritten++
		}
		for _, f := range g.files {
			result.Blanked += w.stale(f)
			keys.done[f.Name] = true
		}
		keys.done[backup.FileOf(g.Range).Name] = w.mustWrite(g)
		result.FilesAfter -= len(g.files) - 1
		progress(uint64(i+1), uint64(len(all)))
	}
	if result.Reencrypted, err = keys.run(ctx, o.stage("re-encrypting")); err != nil {
		return result, err
	}
	result.DroppedRecipients = keys.dropped
	return result, nil
}

// inspect makes all checks that precede the first change. It also returns the store's sorted names.
func inspect(ctx context.Context, store backup.Store, points []backup.Point, o *Options) (*rewriter, []string, error) {
	names, err := store.List(ctx)
	if err != nil {
		return nil, nil, err
	}
	slices.Sort(names)
	if err := checkPoints(points, names); err != nil {
		return nil, nil, err
	}
	newest := &points[len(points)-1]
	if err := restore.Verify(ctx, store, newest, o.stage("verifying")); err != nil {
		return nil, nil, fmt.Errorf("backup %s failed verification: %w", newest.Name(), err)
	}
	w := &rewriter{store: store}
	if w.rows, err = backup.ListRows(ctx, store); err != nil {
		return nil, nil, err
	}
	w.survey, err = newSurvey(ctx, store, w.rows, o.Rule.kept(points, o.Now), o.stage("finding erased text"))
	return w, names, err
}

// checkPoints checks that the newest backup contains every other one, and that each is stored under
// its own name, so that removing one cannot remove another.
func checkPoints(points []backup.Point, names []string) error {
	newest, seen := &points[len(points)-1], map[string]bool{}
	for _, p := range points {
		if _, ok := slices.BinarySearch(names, p.FileName()); !ok || seen[p.Name()] {
			return fmt.Errorf("the file of backup %s was renamed, copied or removed: it must exist once, as %s", p.Name(), p.FileName())
		}
		seen[p.Name()] = true
		if p.Bank != newest.Bank {
			return fmt.Errorf("backups %s and %s are of different banks: keep each bank in its own location", p.Name(), newest.Name())
		}
		for _, s := range p.Shards {
			if now := newest.Shard(s.Shard); now == nil || now.Rows < s.Rows {
				return fmt.Errorf("backup %s has rows of C%d that the newest backup, %s, lacks", p.Name(), s.Shard, newest.Name())
			}
		}
	}
	return nil
}

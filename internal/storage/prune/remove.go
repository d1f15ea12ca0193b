package prune

import (
	"context"
	"slices"
	"strings"

	"golang.org/x/sync/errgroup"

	"raftbank/internal/storage/backup"
	"raftbank/internal/storage/proof"
)

// removePoints removes backups, each after any of its signed checkpoints that are among the sorted
// names. It returns those that it has removed, also after an error. The order of the backups does
// not matter, because a Rule keeps the same ones whichever of the others are gone.
func removePoints(ctx context.Context, store backup.Store, points []backup.Point, names []string) (removed []backup.Point, err error) {
	var lists [][]string
	for _, p := range points {
		lists = append(lists, append(checkpointsOf(&p, names), p.FileName()))
	}
	done, err := remove(ctx, store, lists)
	for i, p := range points {
		if done[i] {
			removed = append(removed, p)
		}
	}
	return removed, err
}

func checkpointsOf(p *backup.Point, names []string) (checkpoints []string) {
	prefix := p.Name() + ".C"
	for i, _ := slices.BinarySearch(names, prefix); i < len(names) && strings.HasPrefix(names[i], prefix); i++ {
		if strings.HasSuffix(names[i], proof.Suffix) {
			checkpoints = append(checkpoints, names[i])
		}
	}
	return checkpoints
}

// remove removes several lists of files at once, and the files of each list in order. It reports
// which lists it has completed. After an error it starts no removal, and waits for those in progress.
func remove(ctx context.Context, store backup.Store, lists [][]string) (done []bool, err error) {
	done = make([]bool, len(lists))
	removals, stopped := errgroup.WithContext(ctx)
	removals.SetLimit(backup.Requests)
	for i, list := range lists {
		removals.Go(func() error {
			for _, name := range list {
				if err := stopped.Err(); err != nil { // a backup.Dir ignores its context
					return err
				}
				if err := store.Remove(ctx, name); err != nil {
					return err
				}
			}
			done[i] = true
			return nil
		})
	}
	return done, removals.Wait()
}

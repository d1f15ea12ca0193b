package cli

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// Limits for abbreviated ids.
const (
	shortID   = 6    // trailing characters shown, unless more are needed to distinguish ids
	shortMin  = 4    // trailing characters that a user must type
	shownMost = 2000 // ids that are remembered
)

// shownIDs remembers recently printed ids, so that a user can refer to one by its suffix. A shell
// keeps them in memory. One-shot commands on a terminal share them through a file.
type shownIDs struct {
	ids  []string // the newest last
	file string   // "": none
}

// note remembers an id and returns its abbreviation, such as …4PMQBF.
func (s *shownIDs) note(id string) string {
	one := []string{id}
	s.shorten(one)
	return one[0]
}

// shorten remembers the ids in cells, and replaces them with suffixes that are long enough to be
// distinct.
func (s *shownIDs) shorten(cells []string) {
	whole := func(id string) bool { // a text id is never abbreviated
		_, err := client.ParseID(id)
		return err != nil
	}
	full := slices.DeleteFunc(slices.Clone(cells), whole)
	slices.Sort(full)
	full = slices.Compact(full)
	s.ids = append(s.ids, full...)
	s.ids = s.ids[max(0, len(s.ids)-shownMost):]
	keep := shortID
	for ; keep < 26; keep++ {
		ends := map[string]bool{}
		for _, id := range full {
			ends[id[max(0, len(id)-keep):]] = true
		}
		if len(ends) == len(full) {
			break
		}
	}
	for i, id := range cells {
		if len(id) > keep && !whole(id) {
			cells[i] = "…" + id[len(id)-keep:]
		}
	}
}

// find returns the remembered ids that have the suffix end.
func (s *shownIDs) find(end string) (ids []string) {
	shown := s.ids
	if text, err := os.ReadFile(s.file); err == nil {
		shown = append(strings.Fields(string(text)), shown...)
	}
	for _, id := range shown {
		if strings.HasSuffix(id, end) && !slices.Contains(ids, id) {
			ids = append(ids, id)
		}
	}
	return ids
}

// save stores the ids for the next command. Errors are ignored, because the user can still type a
// full id.
func (s *shownIDs) save() {
	if s.file == "" || len(s.ids) == 0 || os.MkdirAll(filepath.Dir(s.file), 0o700) != nil {
		return
	}
	_ = os.WriteFile(s.file, []byte(strings.Join(s.ids, "\n")+"\n"), 0o600)
}

// cacheFile returns a path in the user's cache directory, or "" if there is no such directory.
func cacheFile(name string) string {
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "raftbank", name)
}

// parseID parses a full id, or the suffix of a recently shown one: …4PMQBF or 4PMQBF.
func (a *App) parseID(word string) (client.ID, error) {
	id, err := client.ParseID(word)
	if err == nil {
		return id, nil
	}
	end, short := endOfID(word)
	if !short {
		return id, exit.Usagef("%v", err)
	}
	switch found := a.ids.find(end); len(found) {
	case 0:
		return id, exit.Usagef("%v. No recently shown id ends with %s", err, end)
	case 1:
		return client.ParseID(found[0])
	default:
		return id, exit.Usagef("ambiguous id: %s end with %s", human.Plural(len(found), "recently shown id"), end).
			Hint("type more of the id, for example %s", fmt.Sprint(found[0][10:]))
	}
}

// dotted reports whether word starts with an ellipsis, which marks it as the suffix of an id.
func dotted(word string) bool { return strings.HasPrefix(word, "…") || strings.HasPrefix(word, "..") }

// endOfID returns word in upper case without leading dots, and whether that can be an id's suffix.
func endOfID(word string) (end string, ok bool) {
	end = strings.ToUpper(strings.TrimLeft(word, "….")) // three dots are easier to type
	return end, len(end) >= shortMin && len(end) < 26 && strings.Trim(end, "0123456789ABCDEFGHJKMNPQRSTVWXYZ") == ""
}

// last returns the abbreviation of the most recently shown id, or "".
func (s *shownIDs) last() string {
	if len(s.ids) == 0 {
		return ""
	}
	return "…" + s.ids[len(s.ids)-1][26-shortID:]
}

package app

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/text/human"
)

// Limits for abbreviated ids.
const (
	shortID   = 6    // trailing characters shown, unless more are needed to distinguish ids
	shortMin  = 4    // trailing characters that a user must type
	shownMost = 2000 // ids that are remembered
)

// ShownIDs remembers recently printed ids, so that a user can refer to one by its suffix. A shell
// keeps them in memory. One-shot commands on a terminal share them through a file.
type ShownIDs struct {
	ids  []string // the newest last
	file string   // "": none
}

// Note remembers an id and returns its abbreviation, such as …4PMQBF.
func (s *ShownIDs) Note(id string) string {
	one := []string{id}
	s.Shorten(one)
	return one[0]
}

// Shorten remembers the ids in cells, and replaces them with suffixes that are long enough to be
// distinct.
func (s *ShownIDs) Shorten(cells []string) {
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
func (s *ShownIDs) find(end string) (ids []string) {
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

// Save stores the ids for the next command. Errors are ignored, because the user can still type a
// full id.
func (s *ShownIDs) Save() {
	if s.file == "" || len(s.ids) == 0 || os.MkdirAll(filepath.Dir(s.file), 0o700) != nil {
		return
	}
	_ = os.WriteFile(s.file, []byte(strings.Join(s.ids, "\n")+"\n"), 0o600)
}

// CacheFile returns a path in the user's cache directory, or "" if there is no such directory.
func CacheFile(name string) string {
	dir, err := os.UserCacheDir()
	if err != nil {
		return ""
	}
	return filepath.Join(dir, "raftbank", name)
}

// ParseID parses a full id, or the suffix of a recently shown one: …4PMQBF or 4PMQBF.
func (a *App) ParseID(word string) (client.ID, error) {
	id, err := client.ParseID(word)
	if err == nil {
		return id, nil
	}
	end, short := endOfID(word)
	if !short {
		return id, exit.Usagef("%v", err)
	}
	switch found := a.IDs.find(end); len(found) {
	case 0:
		return id, exit.Usagef("%v. No recently shown id ends with %s", err, end)
	case 1:
		return client.ParseID(found[0])
	default:
		return id, exit.Usagef("ambiguous id: %s end with %s", human.Plural(len(found), "recently shown id"), end).
			Hint("type more of the id, for example %s", fmt.Sprint(found[0][10:]))
	}
}

// Dotted reports whether word starts with an ellipsis, which marks it as the suffix of an id.
func Dotted(word string) bool { return strings.HasPrefix(word, "…") || strings.HasPrefix(word, "..") }

// endOfID returns word in upper case without leading dots, and whether that can be an id's suffix.
func endOfID(word string) (end string, ok bool) {
	end = strings.ToUpper(strings.TrimLeft(word, "….")) // three dots are easier to type
	return end, len(end) >= shortMin && len(end) < 26 && strings.Trim(end, "0123456789ABCDEFGHJKMNPQRSTVWXYZ") == ""
}

// Last returns the abbreviation of the most recently shown id, or "".
func (s *ShownIDs) Last() string {
	if len(s.ids) == 0 {
		return ""
	}
	return "…" + s.ids[len(s.ids)-1][26-shortID:]
}

// AttemptID parses the id of a new request. It may be a text id, or empty to let the client
// generate one. Only a word with leading dots is read as the suffix of a recently shown id: the new
// payment "4711" must not get the id of an old one that ends in 4711.
func (a *App) AttemptID(kind, word string) (bank.ID, error) {
	if word == "" {
		return bank.ID{}, nil
	}
	if _, err := client.ParseID(word); err == nil || Dotted(word) {
		key, err := a.ParseID(word)
		return bank.ID{Text: key.String(), Key: key}, err
	}
	key, err := client.TextID(kind, "", word)
	return bank.ID{Text: word, Key: key}, err
}

// KnownID parses the id of an existing transfer or hold. Unlike AttemptID, it accepts the suffix of
// a recently shown id without leading dots.
func (a *App) KnownID(kind, word string) (client.ID, error) {
	if word == "" {
		return client.ID{}, exit.Usagef("the id is empty")
	}
	// A word of digits only is more likely a text id than a suffix.
	if end, short := endOfID(word); short && strings.Trim(end, "0123456789") != "" && len(a.IDs.find(end)) > 0 {
		return a.ParseID(word)
	}
	id, err := a.AttemptID(kind, word)
	return id.Key, err
}

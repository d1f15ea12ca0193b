//go:build install

package install

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

// linkedFile matches the file of a relative link in Markdown.
var linkedFile = regexp.MustCompile(`\]\(([^):#]+)[)#]`)

// wantLinksIntact checks that the pages in a directory link only to files in it. lab/tidy has
// checked the anchors.
func wantLinksIntact(t *testing.T, dir string) {
	t.Helper()
	docs := os.DirFS(dir)
	links := 0
	err := fs.WalkDir(docs, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(name, ".md") {
			return err
		}
		page, err := fs.ReadFile(docs, name)
		for _, m := range linkedFile.FindAllStringSubmatch(string(page), -1) {
			links++
			if _, err := fs.Stat(docs, path.Join(path.Dir(name), m[1])); err != nil {
				t.Errorf("the package's %s links to %s, which it does not contain", name, m[1])
			}
		}
		return err
	})
	if err != nil || links == 0 {
		t.Errorf("checked %d links in the package's pages; error: %v", links, err)
	}
}

package overlay

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const source = `package p

func f(a int) int {
	if a > 0 { // positive
		// A comment.

		return 1
	}
	return 1
}
`

func TestApply(t *testing.T) {
	for _, test := range []struct{ name, mutations, file, want, wantErr string }{
		{name: "replace", mutations: "bug 3 x\nwhat: y\n@ p.go\n- if a  > 0 {\n+ if planted.On(planted.X) {", file: "p.go",
			want: "package p; import \"raftbank/lab/planted\"\n\nfunc f(a int) int {\n if planted.On(planted.X) {\n\t\t// A"},
		{name: "constant", mutations: "bug 3 x\nwhat: y\n@ new q.go\nplanted.On(planted.X)", file: constantsFile,
			want: "const X Bug = 3\n"},
		{name: "context across comments", mutations: "@ p.go\n  if a > 0 {\n- return 1\n+ return 2", file: "p.go",
			want: "\n return 2\n\t}\n\treturn 1\n"},
		{name: "insert before and after", mutations: "@ p.go\n+ a++\n  if a > 0 {\n+ a--", file: "p.go",
			want: " a++\n\tif a > 0 { // positive\n a--\n"},
		{name: "new file", mutations: "# A comment.\n@ new q.go\npackage p\n- text", file: "q.go", want: "package p\n- text"},
		{name: "no match", mutations: "\n@ p.go\n- if a < 0 {", wantErr: "p.txt:2: these lines must occur once in p.go, but occur 0 times"},
		{name: "two matches", mutations: "@ p.go\n- return 1", wantErr: "occur 2 times"},
		{name: "overlap", mutations: "@ p.go\n- if a > 0 {\n@ p.go\n- if a > 0 {", wantErr: "replaces the same line"},
		{name: "no anchor", mutations: "@ p.go\n+ a++", wantErr: "needs a context line"},
		{name: "missing file", mutations: "@ gone.go\n- a++", wantErr: "gone.go"},
		{name: "bad line", mutations: "@ p.go\nreturn 1", wantErr: "p.txt:2: expected"},
	} {
		t.Run(test.name, func(t *testing.T) {
			root := t.TempDir()
			if err := os.MkdirAll(filepath.Join(root, Mutations), 0o700); err != nil {
				t.Fatal(err)
			}
			for name, text := range map[string]string{"p.go": source, Mutations + "/p.txt": test.mutations} {
				if err := os.WriteFile(filepath.Join(root, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			files, err := Apply(root)
			if (err != nil) != (test.wantErr != "") || err != nil && !strings.Contains(err.Error(), test.wantErr) {
				t.Fatalf("got error %v, want %q", err, test.wantErr)
			}
			if !strings.Contains(files[test.file], test.want) {
				t.Errorf("got\n%s\nwant it to contain\n%s", files[test.file], test.want)
			}
		})
	}
}

package httpapi

import (
	"net/http/httptest"
	"os/exec"
	"strings"
	"testing"

	"raftbank/lab/clienttest"
)

// TestExamples runs the programs of examples/http, those whose interpreter is there.
func TestExamples(t *testing.T) {
	if testing.Short() {
		t.Skip("slow")
	}
	c := clienttest.Open(t)
	s := httptest.NewServer(newAPI(c))
	defer s.Close()
	for _, x := range []struct{ needs, program, file, want string }{
		{"curl", "sh", "pay.sh", `"amount":"-1"`},
		{"python3", "python3", "pay.py", "available "},
		{"node", "node", "pay.mjs", "available "},
	} {
		t.Run(x.file, func(t *testing.T) {
			if _, err := exec.LookPath(x.needs); err != nil {
				t.Skip(err)
			}
			out, err := exec.CommandContext(t.Context(), x.program, "../../../examples/http/"+x.file, s.URL).CombinedOutput()
			if err != nil || !strings.Contains(string(out), x.want) {
				t.Errorf("%v\n%s", err, out)
			}
		})
	}
}

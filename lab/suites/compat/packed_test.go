//go:build compat

package compat

import (
	"bytes"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
)

// packHistory sends transfers with long text until server 4 has packed its first history file. That
// takes half a million rows, so only a cluster of one server gets them.
func (b *bank) packHistory() {
	const transfer = `{"id":"1%025d","metadata":{"pad":%q},"parts":[{"from":"20","to":"18","amount":"1"}]}`
	n := 0
	b.await("server 4 has packed a history file", func() (bool, string) {
		counters := b.status().Shards[1].Servers[0].Counters
		if counters["history_files_packed"] > 0 {
			return true, ""
		}
		var lines []string
		for range 1000 {
			n++
			lines = append(lines, fmt.Sprintf(transfer, n, strings.Repeat(".", 1000)))
		}
		_, _, answer, err := request(http.MethodPost, "http://"+b.addr(0)+"/v1/batches", strings.Join(lines, "\n"))
		must(b.t, err)
		return false, fmt.Sprintf("%v %.500s", counters, answer)
	})
}

// checkPacked ends the test unless the first history file of server 4 is packed.
func (b *bank) checkPacked() {
	names, err := filepath.Glob(filepath.Join(b.dir, b.data, "4", "state*", "history-*.seg"))
	must(b.t, err)
	if len(names) == 0 {
		b.t.Fatal("server 4 has no history file")
	}
	content, err := os.ReadFile(names[0])
	must(b.t, err)
	if !bytes.HasPrefix(content, []byte("RBANKHPK")) {
		b.t.Fatalf("%s is not packed: it begins with %.8q", names[0], content)
	}
}

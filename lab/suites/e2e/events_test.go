//go:build e2e

package e2e

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"raftbank/client"
	"raftbank/internal/support/freeport"
	"raftbank/lab/fixtures/process"
)

var (
	eventCount  = flag.Int("events", 20_000, "transfers that TestEvents reads as events")
	eventBreaks = flag.Int("breaks", 12, "how often TestEvents breaks the stream; every fourth time a server or the client server ends")
)

// told is a transfer that has committed, and when its batch was sent.
type told struct {
	batch int
	cross bool
	seen  bool
}

// TestEvents reads the stream of events while it breaks again and again: no transfer is missing, and those of one cluster come in their order.
func TestEvents(t *testing.T) {
	b := newBank(t)
	port, err := freeport.Take(1)
	b.must(err)
	var door *process.Process
	open := func() {
		door, err = process.Start(binary, filepath.Join(b.Dir, "door.log"), nil, "client", "--serve", "--port", fmt.Sprint(port[0]), "--config", b.Config)
		b.must(err)
		_, err = process.Await(runBound, "the client server", func() (bool, string) {
			a, err := http.Get(fmt.Sprintf("http://localhost:%d/readyz", port[0]))
			if err != nil {
				return false, err.Error()
			}
			return a.StatusCode == 200, fmt.Sprint(a.Status, a.Body.Close())
		})
		b.must(err)
	}
	open()
	defer func() { door.Stop(syscall.SIGTERM) }()

	c, err := client.Open(t.Context(), b.Topology.Servers()[0].Addr)
	b.must(err)
	defer c.Close()
	all := map[string]*told{}
	const size = 5000
	for batch := 0; len(all) < *eventCount; batch++ {
		ts := make([]client.Transfer, size)
		for i := range ts { // there and back, so that nobody runs out of money
			from, to := client.Account(i%3*1000+1+i%1000), client.Account(i%3*1000+1+(i+7)%1000)
			if i%4 == 3 {
				to = (to+999)%3000 + 1
			}
			if batch%2 == 1 {
				from, to = to, from
			}
			ts[i] = client.Transfer{ID: client.NewID(), From: from, To: to, Amount: client.Units(1)}
		}
		results, _ := c.TransferBatch(t.Context(), ts) // each tells for itself
		for i := range results {
			if results[i].Outcome == client.Committed {
				all[ts[i].ID.String()] = &told{batch: batch, cross: i%4 == 3}
			}
		}
	}

	position, missing, newest, broken := "", len(all), map[string]int{}, 0
	for missing > 0 {
		after := missing - len(all)/(*eventBreaks+1)
		position, err = readEvents(t, port[0], position, func(e *event) bool {
			x := all[e.Transfer.Key]
			if x == nil || x.seen {
				return true
			}
			x.seen = true
			missing--
			cluster := e.Transfer.Parts[0].cluster()
			if !x.cross {
				if x.batch < newest[cluster] {
					t.Fatalf("%s: a transfer of batch %d comes after one of batch %d", cluster, x.batch, newest[cluster])
				}
				newest[cluster] = x.batch
			}
			return missing > 0 && (missing > after || broken == *eventBreaks)
		})
		if err != nil {
			t.Logf("%d left: %v", missing, err) // it goes on at the position
		}
		if missing == 0 || broken == *eventBreaks {
			continue
		}
		switch broken++; broken % 8 {
		case 4:
			leader, err := b.Leader(1, 0)
			b.must(err)
			b.must(b.Kill(leader))
			b.must(b.Start(leader))
		case 0:
			door.Kill()
			open()
		}
	}
	t.Logf("%d events, and the stream was broken %d times", len(all), broken)
}

// event is what the stream tells of a transfer.
type event struct {
	Transfer struct {
		Key   string
		Parts []eventPart
	}
}

type eventPart struct{ From string }

// cluster names the cluster of a founding account.
func (p eventPart) cluster() string {
	a, _ := client.ParseAccount(p.From)
	return fmt.Sprintf("C%d", (a-1)/1000+1)
}

// readEvents reads the stream from a position until each says that it is enough, and returns the position behind what was read.
func readEvents(t *testing.T, port int, position string, each func(*event) bool) (string, error) {
	r, err := http.NewRequestWithContext(t.Context(), "GET", fmt.Sprintf("http://localhost:%d/v1/events", port), nil)
	if err != nil {
		t.Fatal(err)
	}
	if position != "" {
		r.Header.Set("Last-Event-ID", position)
	}
	a, err := http.DefaultClient.Do(r)
	if err != nil {
		return position, err
	}
	defer a.Body.Close()
	if a.StatusCode != 200 {
		return position, fmt.Errorf("status %d", a.StatusCode)
	}
	lines, id := bufio.NewReader(a.Body), ""
	for {
		line, err := lines.ReadString('\n')
		if err != nil {
			return position, err
		}
		switch name, value, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": "); name {
		case "id":
			id = value
		case "data":
			var e event
			if err := json.Unmarshal([]byte(value), &e); err != nil {
				t.Fatalf("%v: %s", err, line)
			}
			if !each(&e) {
				return id, nil
			}
		case "": // the event is whole
			position = id
		}
	}
}

//go:build chaos && linux

package chaos

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/config"
)

const (
	// payerEnv has the JSON of a payerOrder. It turns the test binary into a payer.
	payerEnv     = "CHAOS_PAYER"
	payerWorkers = 8
	payerRest    = 10 * time.Millisecond // between two payments of a worker
)

// payerOrder tells a payer, which is a client in a process of its own, what to do.
type payerOrder struct {
	Config   string
	Journal  string
	Accounts []client.Account
	Seed     uint64
}

// payment is a line of a payer's journal. It is written before the transfer is sent, and again with
// its outcome.
type payment struct {
	ID       string
	From, To client.Account
	Amount   uint64
	Began    time.Time
	Outcome  client.Outcome `json:",omitempty"`
	Took     time.Duration  `json:",omitempty"`
}

func (p payment) transfer() client.Transfer {
	id, _ := client.ParseID(p.ID) // the payer printed it
	return client.Transfer{ID: id, From: p.From, To: p.To, Amount: client.Units(p.Amount)}
}

func TestMain(m *testing.M) {
	if order := os.Getenv(payerEnv); order != "" {
		if err := runPayer(order); err != nil {
			fmt.Println("payer:", err)
			os.Exit(1)
		}
		return
	}
	os.Exit(m.Run())
}

// runPayer pays until its standard input closes.
func runPayer(order string) error {
	var o payerOrder
	if err := json.Unmarshal([]byte(order), &o); err != nil {
		return err
	}
	t, _, err := config.Load(o.Config)
	if err != nil {
		return err
	}
	c, err := client.Open(clienthook.Topology(t), "")
	if err != nil {
		return err
	}
	journal, err := os.OpenFile(o.Journal, os.O_APPEND|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(context.Background())
	go func() {
		_, _ = io.Copy(io.Discard, os.Stdin)
		stop(nil)
	}()
	var workers sync.WaitGroup
	for i := range payerWorkers {
		random := rand.New(rand.NewPCG(o.Seed, uint64(i)))
		workers.Go(func() {
			for tick := time.Tick(payerRest); ctx.Err() == nil; <-tick {
				p := payment{ID: client.NewID().String(), Amount: 1 + random.Uint64N(4), Began: time.Now()}
				for p.From == p.To {
					p.From, p.To = o.Accounts[random.IntN(len(o.Accounts))], o.Accounts[random.IntN(len(o.Accounts))]
				}
				if err := pay(c, p, json.NewEncoder(journal)); err != nil {
					stop(err)
				}
			}
		})
	}
	workers.Wait()
	if err := context.Cause(ctx); err != context.Canceled {
		return err
	}
	return c.Close()
}

// pay sends a payment once, and records it before and after.
func pay(c *client.Client, p payment, journal *json.Encoder) error {
	if err := journal.Encode(p); err != nil {
		return err
	}
	r, err := c.Transfer(context.Background(), p.transfer())
	if r.Outcome == "" {
		return fmt.Errorf("transfer %s has no outcome: %w", p.ID, err)
	}
	p.Outcome, p.Took = r.Outcome, time.Since(p.Began)
	return journal.Encode(p)
}

// readJournal returns the last line about each payment. A kill can cut off the journal's last line.
func readJournal(name string) (all []payment, err error) {
	text, err := os.ReadFile(name)
	at := map[string]int{}
	for line := range strings.Lines(string(text)) {
		var p payment
		if !strings.HasSuffix(line, "\n") {
			break
		} else if err := json.Unmarshal([]byte(line), &p); err != nil {
			return nil, fmt.Errorf("%s: %w", name, err)
		}
		if i, ok := at[p.ID]; ok {
			all[i] = p
		} else {
			at[p.ID], all = len(all), append(all, p)
		}
	}
	return all, err
}

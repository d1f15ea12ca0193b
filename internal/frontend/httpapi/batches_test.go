package httpapi

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/lab/fixtures/clienttest"
)

func batchLine(id, from, to string) string {
	return fmt.Sprintf(`{"id":%q,"parts":[{"from":%q,"to":%q,"amount":"5"}]}`+"\n", id, from, to)
}

// outcomes sends a batch and returns the id, status, code and "applied" of each line.
func outcomes(t *testing.T, api *API, batch string) string {
	t.Helper()
	status, text, _ := send(t, api, request("POST", "/v1/batches", batch))
	if status != http.StatusOK {
		t.Fatalf("the batch got %d %s, want 200", status, text)
	}
	var all []string
	for line := range strings.Lines(text) {
		var l transferAnswer
		if err := json.Unmarshal([]byte(line), &l); err != nil {
			t.Fatal(err)
		}
		all = append(all, l.ID+" "+string(l.Status))
		if l.Problem != nil {
			all[len(all)-1] += " " + l.Problem.Code + " " + l.Problem.Applied
		}
	}
	return strings.Join(all, ", ")
}

func TestBatchWithMissingAccounts(t *testing.T) {
	c := clienttest.Open(t)
	api := newAPI(c)
	open := func(name string) client.Account {
		a, err := c.OpenAccount(t.Context(), client.Opening{Name: name, Currency: "EUR"})
		require.NoError(t, err)
		return a
	}
	ann := open("ann:eur")

	// Only the lines with a missing account are refused, also in a retry.
	batch := batchLine("a", "@world", "ann:eur") + batchLine("b", "@world", "bob:eur") + batchLine("c", "@nobody", "ann:eur") + batchLine("d", "@world", "ann:eur")
	for range 2 {
		require.Equal(t, "a committed, b aborted no_account no, c aborted no_account no, d committed", outcomes(t, api, batch))
	}

	// The refusal is final.
	bob := open("bob:eur")
	got := outcomes(t, api, batch)
	require.True(t, strings.HasPrefix(got, "a committed, b aborted "), "after the account was opened: %s", got)
	require.Equal(t, "a aborted id_conflict no", outcomes(t, api, batchLine("a", "@world", "eve:eur")), "an id that has paid")

	// An invalid name refuses the whole batch.
	_, text, p := send(t, api, request("POST", "/v1/batches", batchLine("e", "@world", "ann:eur")+"\n"+batchLine("f", "@world", "Ann")))
	require.NotNil(t, p, text)
	require.Equal(t, codeInvalid, p.Code)
	require.True(t, strings.HasPrefix(p.Detail, "no transfer was sent: line 3: "), p.Detail)

	// Only lines a and d have paid, once each.
	for account, want := range map[client.Account]string{ann: "10", bob: "0"} {
		b, err := c.Balance(t.Context(), account)
		require.NoError(t, err)
		require.Equal(t, want, b.Balance, "account %s", account)
	}
}

// A line with a missing account could still be paid by a retry, until the bank has recorded a
// refusal under its id.
func TestMissingAccountWhileAClusterIsDown(t *testing.T) {
	api := newAPI(cannotRefuse{newBank(t)})
	if got, want := outcomes(t, api, batchLine("a", "1", "nobody")+batchLine("b", "1", "2")), "a unknown outcome_unknown unknown, b committed"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestLimitsWhileReading: refusing a request takes little more memory than its body, whatever is
// in it. The bound counts everything that is allocated, so it does not depend on the collector.
func TestLimitsWhileReading(t *testing.T) {
	parts := func(bytes int) string { return `"parts":[` + strings.Repeat("{},", (bytes-100)/3) + "{}]}\n" }
	var keys strings.Builder
	for i := 0; keys.Len() < maxBodyBytes-100; i++ {
		fmt.Fprintf(&keys, `"%x":"",`, i)
	}
	api := newAPI(newBank(t))
	for _, x := range []struct{ method, path, body, detail string }{
		{"POST", "/v1/batches", `{"id":"a",` + parts(maxBatchBytes), "line 1: the transfer has"},
		{"POST", "/v1/batches", strings.Repeat(`{"id":"a",`+parts(maxBodyBytes), 10), "at most 16 parts"},
		{"POST", "/v1/batches", strings.Repeat(`{"metadata":{`+keys.String()+`"":""}}`+"\n", 10), "more than 256 fields"},
		{"POST", "/v1/batches", strings.Repeat(" ", 2*maxBatchBytes), "too large"},
		{"PUT", "/v1/transfers/a", "{" + parts(maxBodyBytes), "at most 16 parts"},
		{"PUT", "/v1/holds/h/captures/c", "{" + parts(maxBodyBytes), "at most 16 parts"},
	} {
		r, w := request(x.method, x.path, x.body), httptest.NewRecorder()
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		api.ServeHTTP(w, r)
		runtime.ReadMemStats(&after)
		took, most := int(after.TotalAlloc-before.TotalAlloc), min(len(x.body), maxBatchBytes)+1<<20
		if took > most || !strings.Contains(w.Body.String(), x.detail) {
			t.Errorf("%s %.30s: allocated %d bytes, want at most %d and %q: %.300s", x.path, x.body, took, most, x.detail, w.Body)
		}
	}
	part := `{"from":"ann:eur","to":"bob:eur","amount":"5"}` + strings.Repeat(" ", 100)
	if got := outcomes(t, api, `{"id":"a","parts":[`+strings.Repeat(part+",", client.MaxParts-1)+part+"]}"); got != "a committed" {
		t.Errorf("a transfer at the limit: %s; want it committed", got)
	}
}

// stalled is a caller that reads its response only when wait is closed.
type stalled struct {
	discardResponse
	wait chan struct{}
}

func (s stalled) Write(b []byte) (int, error) {
	<-s.wait
	return len(b), nil
}

func TestUnreadBatchAnswersAreBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		api, line := newAPI(instantBank{}), batchLine("a", "1", "2")
		post := func(w http.ResponseWriter) error {
			ctx := humago.NewContext(&huma.Operation{}, request("POST", "/v1/batches", line), w)
			answer, err := api.postBatch(context.WithValue(t.Context(), callerKey{}, bank.Unrestricted()), &batchRequest{ctx: ctx})
			if err == nil {
				answer.Body(ctx)
			}
			return err
		}
		exhaust(api.limits.responses)
		slow := stalled{wait: make(chan struct{})}
		var wg sync.WaitGroup
		wg.Go(func() { _ = post(slow) })
		synctest.Wait()
		if err := post(discardResponse{}); err == nil || problemOf(err).Code != codeBusy {
			t.Errorf("beyond the limit: %v; want code %s", err, codeBusy)
		}
		close(slow.wait)
		wg.Wait()
		if err := post(discardResponse{}); err != nil {
			t.Errorf("after the response was read: %v", err)
		}
	})
}

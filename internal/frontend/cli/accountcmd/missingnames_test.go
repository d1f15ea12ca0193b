package accountcmd_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/client"
	"raftbank/internal/client/clienthook"
	"raftbank/lab/fixtures/clienttest"
	"raftbank/lab/fixtures/clitest"
)

func TestJSONReportsMissingNames(t *testing.T) {
	// The local customer has received a payment from C2, and has a hold for that payer.
	m := clienttest.NewMarket(t)
	_, err := m.Client.Transfer(t.Context(), client.Transfer{From: m.Remote.Account, To: m.Local.Account, Amount: client.Units(100)})
	require.NoError(t, err)
	hold := client.Hold{ID: client.ID{1}, From: m.Local.Account, To: m.Remote.Account, Amount: client.Units(500), End: time.Now().Add(time.Hour)}
	_, err = m.Client.PlaceHold(t.Context(), hold)
	require.NoError(t, err)
	_, err = m.Client.Balance(t.Context(), m.Local.Account) // finishes the payment on C1
	require.NoError(t, err)

	// C2 goes down before the commands' client has cached its names.
	c, err := clitest.Open(t.Context(), clienthook.Hook{Topology: m.Topology}, m.ClientOptions())
	require.NoError(t, err)
	defer c.Close()
	m.Isolate(2)

	for _, x := range []struct {
		name, line string
		missing    []string
	}{
		{"a list that is streamed", "history " + m.Local.Name, []string{"C2"}},
		{"a result that is printed at once", "hold list " + m.Local.Name, []string{"C2"}},
		{"a result with all its names", "history " + m.Shop.Name, nil},
	} {
		t.Run(x.name, func(t *testing.T) {
			code, out, errs := clitest.Run(clitest.StaysOpen{Backend: c}, "", nil, strings.Fields(x.line+" -o json")...)
			require.Zero(t, code, errs)
			var result struct {
				NamesMissing []string `json:"names_missing"`
			}
			require.NoError(t, json.Unmarshal([]byte(out), &result))
			require.Equal(t, x.missing, result.NamesMissing, out)
		})
	}
}

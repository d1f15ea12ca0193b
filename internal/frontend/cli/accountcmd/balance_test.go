package accountcmd

import (
	"testing"

	"raftbank/internal/serverapi/opsapi"
)

func TestBalanceExplainsAReplicaThatDiffers(t *testing.T) {
	for want, replica := range map[string]opsapi.ReplicaBalance{
		"": {Server: 3, Up: true, Balance: "5", Behind: 2},
		"the strong read includes log entries not yet applied by server 3":          {Server: 3, Up: true, Balance: "10", Behind: 2},
		"the account changed between the strong read and the reads of the replicas": {Server: 3, Up: true, Balance: "4"},
	} {
		v := opsapi.Balance{Strong: true, Balance: "5", Replicas: []opsapi.ReplicaBalance{{Server: 1}, replica}}
		if got := explainReplicas(v); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

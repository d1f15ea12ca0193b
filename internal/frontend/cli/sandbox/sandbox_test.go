package sandbox

import (
	"reflect"
	"testing"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/core/shard"
)

func TestParseGroups(t *testing.T) {
	for _, c := range []struct {
		text string
		want [][]int
	}{
		{"1,2|3", [][]int{{1, 2}, {3}}},
		{"4|5,6", [][]int{{4}, {5, 6}}},
		{"1 , 2 | 3 | 9", [][]int{{1, 2}, {3}, {9}}},
	} {
		if got, err := parseGroups(c.text); err != nil || !reflect.DeepEqual(got, c.want) {
			t.Errorf("%q: %v %v, want %v", c.text, got, err, c.want)
		}
	}
	for _, bad := range []string{"", "1,2", "1|", "1|x", "1|1", "0|1", "-1|2", "|"} {
		if got, err := parseGroups(bad); err == nil {
			t.Errorf("%q: %v, want an error", bad, got)
		}
	}
}

func FuzzParseGroups(f *testing.F) {
	f.Add("1,2|3")
	f.Fuzz(func(t *testing.T, s string) {
		if groups, err := parseGroups(s); err == nil && len(groups) < 2 {
			t.Fatalf("%q: %v is not a partition", s, groups)
		}
	})
}

func TestLargestGroupUnderPartitions(t *testing.T) {
	b := &Bank{running: func(int) bool { return true }}
	b.topology.Store(shard.DefaultTopology())
	for _, c := range []struct {
		blocked map[int][]int
		most    int
	}{
		{nil, 3},
		{map[int][]int{1: {3}, 2: {3}, 3: {1, 2}}, 2},
		{map[int][]int{1: {2, 3}, 2: {1, 3}, 3: {1, 2}}, 1},
		{map[int][]int{4: {5}, 5: {4}}, 3},
	} {
		b.blocked = c.blocked
		if b.largestGroup(&b.Topology().Clusters[0]) != c.most {
			t.Errorf("%v: %d, want %d", c.blocked, b.largestGroup(&b.Topology().Clusters[0]), c.most)
		}
	}
}

func TestDescribeShards(t *testing.T) {
	e := client.TransferRecord{Shards: []api.ShardTransfer{
		{Cluster: "C1", Up: true, State: "prepared"},
		{Cluster: "C2", Up: true, State: "none"},
		{Cluster: "C3", Up: true, State: "aborted", Reason: "timed_out"},
		{Cluster: "C4", State: "unknown"},
	}}
	if got, want := describeShards(e), "C1 prepared, C3 aborted (timed out)"; got != want {
		t.Errorf("%q, want %q", got, want)
	}
	if !unfinished(e) {
		t.Error("a transfer that is prepared on C1 was reported as finished")
	}
}

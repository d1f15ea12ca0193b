package client

import (
	"reflect"
	"testing"

	"raftbank/internal/core/api"
)

// TestAnswersHaveTheServersFields: the public types are written out, so that their documentation shows every field. What a server
// sends must have a place in them, under the same name and of the same type.
func TestAnswersHaveTheServersFields(t *testing.T) {
	for _, c := range []struct{ server, client any }{
		{api.Entry{}, Entry{}}, {api.DatastoreQuery{}, DatastoreQuery{}}, {api.ServerDatastore{}, ServerDatastore{}},
		{api.Freshness{}, Freshness{}}, {api.History{}, History{}}, {api.HistoryLine{}, HistoryLine{}},
		{api.HashAt{}, HashAt{}}, {api.InDoubtTransfer{}, InDoubtTransfer{}}, {api.ReplaceReply{}, ReplaceReply{}},
		{api.ReplaceRequest{}, ReplaceRequest{}}, {api.ServerCheck{}, ServerCheck{}}, {api.ServerStatus{}, ServerStatus{}},
		{api.ShardAudit{}, ShardAudit{}}, {api.ShardTransfer{}, ShardTransfer{}},
	} {
		of := reflect.TypeOf(c.client)
		for _, f := range reflect.VisibleFields(reflect.TypeOf(c.server)) {
			own, ok := of.FieldByName(f.Name)
			if !ok || own.Tag != f.Tag || own.Type.Kind() != f.Type.Kind() || f.Type.PkgPath() == "" && f.Type.Kind() != reflect.Slice && own.Type != f.Type {
				t.Errorf("%s.%s is %s %s at the server, and %s %s in the client", of, f.Name, f.Type, f.Tag, own.Type, own.Tag)
			}
		}
	}
}

// TestSilent: a refusal explains more than a cluster that is down.
func TestSilent(t *testing.T) {
	bank := smallTopology()
	of := func(cluster int, err error) answers[int] {
		return answers[int]{&bank.Clusters[cluster], []answer[int]{{err: err}, {err: ErrUnavailable}}}
	}
	for _, x := range []struct {
		first, second error
		want          string
	}{
		{nil, nil, ""}, {nil, ErrUnavailable, CodeUnavailable}, {ErrUnavailable, ErrUnauthorised, CodeUnauthorised}, {nil, ErrUnauthorised, CodeUnauthorised},
	} {
		got := silent([]answers[int]{of(0, x.first), of(1, x.second)}, "status")
		if (got == nil) != (x.want == "") || got != nil && got.Code != x.want {
			t.Errorf("%v, %v: got %v, want %q", x.first, x.second, got, x.want)
		}
	}
}

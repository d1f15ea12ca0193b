package client

import (
	"reflect"
	"testing"

	"raftbank/internal/core/wire"
)

// TestAnswersHaveTheServersFields checks the two answers to which the client adds fields. They cannot
// embed the server's type, because that would break callers' struct literals.
func TestAnswersHaveTheServersFields(t *testing.T) {
	for server, client := range map[reflect.Type]reflect.Type{
		reflect.TypeFor[wire.StatementPage](): reflect.TypeFor[History](),
		reflect.TypeFor[wire.ServerCheck]():   reflect.TypeFor[ServerCheck](),
	} {
		for f := range server.Fields() {
			if own, _ := client.FieldByName(f.Name); own.Tag != f.Tag || own.Type != f.Type {
				t.Errorf("%s.%s is %s %s on the server, but %v %s in the client", client, f.Name, f.Type, f.Tag, own.Type, own.Tag)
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

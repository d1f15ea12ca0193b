package client

import (
	"maps"
	"slices"

	"raftbank/internal/client/conn"
)

// Obstacles has the errors of the silent clusters that said why they cannot answer, for example
// because their history is damaged. Its keys are the names of the clusters.
type Obstacles map[string]*Error

// Explain returns the reason that a cluster gave. If it gave none, Explain returns the cluster's name
// followed by silence, such as "did not respond".
func (o Obstacles) Explain(cluster, silence string) string {
	if e := o[cluster]; e != nil {
		return e.Message
	}
	return cluster + " " + silence
}

// NeedRepair reports whether a cluster cannot answer until its history is repaired.
func (o Obstacles) NeedRepair() bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(o)), func(e *Error) bool { return e.Cause == CauseDamaged })
}

// add records err if it has the cluster's own reason.
func (o *Obstacles) add(cluster string, err error) {
	e := conn.Obstacle(err)
	if e == nil {
		return
	}
	if *o == nil {
		*o = Obstacles{}
	}
	(*o)[cluster] = e
}

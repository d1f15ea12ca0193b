package shard

import "testing"

func TestEmpty(t *testing.T) {
	bank := DefaultTopology()
	bank.MakeEmpty()
	grown, err := bank.Grow(Split{Parent: 1, Child: 4, Servers: []Server{defaultServer(10, "127.0.0.1")}})
	if err != nil || bank.Validate() != nil || !bank.Empty() || !grown.Empty() || grown.Accounts() != "only named accounts" {
		t.Fatalf("%+v is not a valid empty bank before and after a split: %v, %v", bank, bank.Validate(), err)
	}
	placeholder, ok := grown.Placeholder(1)
	if _, child := grown.Placeholder(4); !ok || placeholder != 999_999_990_001 || child {
		t.Errorf("placeholder of C1: %d, %v; C4 has one: %v", placeholder, ok, child)
	}
	if !bank.Hides(placeholder, 0, "0") || !bank.Hides(World, 0, "0") ||
		bank.Hides(placeholder, 0, "5") || bank.Hides(World, 0, "-5") || bank.Hides(World, CurrencyOf("EUR"), "0") || bank.Hides(InSeries(1, 1), 0, "0") {
		t.Error("it hides other accounts than the unused ones")
	}
	for name, change := range map[string]func(*Topology){
		"opening balance":  func(t *Topology) { t.OpeningBalance = 1 },
		"a second account": func(t *Topology) { t.Clusters[2].Range.Last++ },
		"small numbers": func(t *Topology) {
			for i := range t.Clusters {
				t.Clusters[i].Range = Range{Account(i + 1), Account(i + 1)}
			}
		},
	} {
		other := DefaultTopology()
		other.MakeEmpty()
		change(other)
		if other.Empty() || other.Hides(World, 0, "0") {
			t.Errorf("a bank with %s counts as empty", name)
		}
	}
}

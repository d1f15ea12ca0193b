package planted

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
)

// read parses the files a.txt and b.txt.
func read(a, b string) (*Catalog, error) {
	return Read(fstest.MapFS{"a.txt": {Data: []byte(a)}, "b.txt": {Data: []byte(b)}})
}

const (
	earlyAck = "bug 7 early-ack\nwhat: too early\n"
	mutation = "@ p.go\n- a\n+ planted.On(planted.EarlyAck)\n"
)

func TestRead(t *testing.T) {
	c, err := read(earlyAck+"model: a.pml BUG_A\nprofile: 30 --splits\n"+mutation,
		"# A comment.\nbug 2 id-lost\nwhat: an id: lost\ntest: lab/sim TestID/lost\n@ new q.go\nplanted.On(planted.IDLost)")
	if err != nil {
		t.Fatal(err)
	}
	want := []Info{
		{Bug: 2, Name: "id-lost", What: "an id: lost", Test: Test{"lab/sim", "TestID/lost"}, Origin: Origin{"b.txt", 2}},
		{Bug: 7, Name: "early-ack", What: "too early", Model: "a.pml BUG_A", Profile: "30 --splits", Origin: Origin{"a.txt", 1}},
	}
	if !slices.Equal(c.Bugs, want) {
		t.Errorf("got %+v, want %+v", c.Bugs, want)
	}
	if !maps.Equal(c.Constants, map[string]Bug{"EarlyAck": 7, "IDLost": 2}) {
		t.Errorf("got the constants %v; want EarlyAck = 7 and IDLost = 2", c.Constants)
	}
}

func TestReadRefusesInvalidFiles(t *testing.T) {
	for _, test := range []struct{ a, b, want string }{
		{mutation, "", "a.txt:3: the bug planted.EarlyAck is not declared"},
		{earlyAck + "# planted.On(planted.EarlyAck)", "", "a.txt:1: early-ack has no mutation in this file"},
		{earlyAck, mutation, "a.txt:1: early-ack has no mutation in this file"},
		{earlyAck + mutation, "bug 8 early-ack\nwhat: x", "b.txt:1: the name early-ack is also used at a.txt:1"},
		{earlyAck + mutation, "bug 7 other\nwhat: x", "b.txt:1: the number 7 is also used at a.txt:1: give the new bug the number 8"},
		{"bug early-ack", "", `expected "bug NUMBER NAME"`},
		{"bug 0 early-ack", "", "invalid number 0"},
		{"bug 65536 early-ack", "", "invalid number 65536"},
		{"bug 7 early-ack\n" + mutation, "", `needs the field "what"`},
		{earlyAck + "seeds: 30", "", `unknown field "seeds"`},
		{earlyAck + "what: again", "", `the field "what" twice`},
		{earlyAck + "test: TestEarly", "", "invalid test"},
		{earlyAck + "\nprofile: 30", "", "a.txt:4: expected"},
		{mutation + earlyAck + "+ b", "", "a.txt:6: expected"},
		{"@ new q.go", "@ new q.go", "b.txt:1: q.go is added twice"},
	} {
		if _, err := read(test.a, test.b); err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%q and %q: got %v, want %q", test.a, test.b, err, test.want)
		}
	}
}

func TestWithProfile(t *testing.T) {
	const next = "bug 8 early-ack-too\nwhat: x\nprofile: 50\n" + mutation
	for before, want := range map[string]string{
		earlyAck + next: earlyAck + "profile: 70 --rot\n" + next,
		earlyAck + "profile: 30\ntest: p T\n" + next: earlyAck + "profile: 70 --rot\ntest: p T\n" + next,
		next: next,
	} {
		if got := WithProfile(before, "early-ack", "70 --rot"); got != want {
			t.Errorf("got\n%s\nwant\n%s", got, want)
		}
	}
}

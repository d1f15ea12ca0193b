package clientserver

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/certs"
)

// A renewed certificate is loaded only when its files are complete, valid and no longer changing.
// Until then, the previous certificate stays in use.
func TestCertificateRenewal(t *testing.T) {
	ca := certs.New(t)
	c, err := LoadCertificate(ca.CertFile, ca.KeyFile)
	if err != nil {
		t.Fatal(err)
	}
	first, next := c.leaf(), ca.Issue(2*time.Hour)
	var log bytes.Buffer
	check := func(asked bool) { c.check(&log, time.Now(), asked) }

	leafOnly := bytes.LastIndex(next.Chain, []byte("-----BEGIN"))
	for name, bad := range map[string]certs.Pair{
		"an empty file":           {Key: next.Key},
		"half a leaf":             {Chain: next.Chain[:leafOnly/2], Key: next.Key},
		"half a first line":       {Chain: next.Chain[:leafOnly+3], Key: next.Key},
		"half an intermediate":    {Chain: next.Chain[:len(next.Chain)-100], Key: next.Key},
		"half a key":              {Chain: next.Chain, Key: next.Key[:100]},
		"the key of another pair": {Chain: next.Chain, Key: ca.Issue(time.Hour).Key},
		"an expired certificate":  ca.Issue(-time.Hour),
	} {
		log.Reset()
		ca.Install(bad)
		check(true)
		check(false)
		if !c.leaf().Equal(first) || strings.Count(log.String(), "the previous one stays in use") != 1 {
			t.Fatalf("%s: serves the certificate %s, and logged %q; want the first certificate, and one line that says it stays in use", name, c, &log)
		}
	}

	// A chain that is written block by block looks complete in between.
	ca.Install(certs.Pair{Chain: next.Chain[:leafOnly], Key: next.Key})
	check(false)
	ca.Install(next)
	check(false)
	if !c.leaf().Equal(first) {
		t.Fatal("files that are still changing were loaded")
	}
	check(false)
	if !c.leaf().Equal(next.Leaf) || len(c.current.Load().Certificate) != 2 {
		t.Fatalf("the renewed chain was not loaded: %s", &log)
	}

	last := ca.Issue(3 * time.Hour)
	ca.Install(last)
	check(true)
	if !c.leaf().Equal(last.Leaf) {
		t.Error("a reload that was asked for did not happen at once")
	}
	log.Reset()
	for range 2 {
		c.check(&log, time.Now().Add(4*time.Hour), false)
	}
	if strings.Count(log.String(), "the certificate expired at") != 1 {
		t.Errorf("after the expiry: %q; want exactly one line that says that the certificate expired", &log)
	}
}

package wallettest

import (
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"raftbank/client"
)

var form = regexp.MustCompile(`action="(/\w+/([\w-]+))"><input type=hidden name=id value="([^"]+)"><input type=hidden name=drawn value="([^"]+)">`)

// Visit submits each form of the page at the URL shop twice, and checks the balance after each.
func Visit(t *testing.T, shop string) {
	page := func() string {
		r, err := http.Get(shop)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = r.Body.Close() }()
		text, err := io.ReadAll(r.Body)
		if err != nil || r.StatusCode != 200 {
			t.Fatalf("%d, %v: %s", r.StatusCode, err, text)
		}
		return string(text)
	}
	post := func(path, id, drawn string) (int, string) {
		r, err := http.PostForm(strings.TrimSuffix(shop, "/ann")+path, url.Values{"id": {id}, "drawn": {drawn}})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = r.Body.Close() }()
		text, _ := io.ReadAll(r.Body)
		return r.StatusCode, string(text)
	}
	for _, x := range []struct {
		do     string
		status int
		want   string
	}{
		{"", 200, "has 0 cents, 0 to spend"},
		{"top-up", 200, "has 5000 cents, 5000 to spend"},
		{"buy", 200, "has 3750 cents, 3750 to spend"},
		{"refund", 409, "has 3750 cents, 3750 to spend"}, // the fee has gone to the bank, and the shop has nothing else yet
		{"rent", 200, "has 3750 cents, 1750 to spend"},
		{"return", 200, "has 2950 cents, 2950 to spend"},
		{"refund", 200, "has 4200 cents, 4200 to spend"},
	} {
		for _, f := range form.FindAllStringSubmatch(page(), -1) {
			if f[2] != x.do {
				continue
			}
			for range 2 {
				if status, text := post(f[1], f[3], html.UnescapeString(f[4])); status != x.status {
					t.Errorf("%s: %d %s", x.do, status, text)
				}
			}
		}
		if text := page(); !strings.Contains(text, x.want) {
			t.Errorf("after %q want %q:\n%s", x.do, x.want, text)
		}
	}
	if status, text := post("/ann/refund", client.NewID().String(), ""); status != 409 {
		t.Errorf("money back for what was never paid: %d %s", status, text)
	}
}

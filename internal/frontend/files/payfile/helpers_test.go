package payfile

import (
	"context"
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var fromShop = Options{From: "shop:eur"}

func choosing(columns ...string) Options { return Options{Columns: columns} }

// describeRefusal returns the missing roles, the refused columns and the offers.
func describeRefusal(r *Refusal) string {
	text := "refusal:"
	for _, role := range r.Missing {
		text += " no clear " + role + "."
	}
	for _, c := range r.Columns {
		text += " " + c.Text + "."
	}
	for _, o := range r.Offers {
		text += " [" + strings.Join(o.Choices, ",") + "]"
	}
	return text
}

// followOffers checks that a file is refused for its columns, and returns how it is read with each
// offer. A file that begins with "name," has accounts.
func followOffers(t *testing.T, o Options, file string) (results []string) {
	t.Helper()
	read := describePayments
	var refusal *Refusal
	if strings.HasPrefix(file, "name,") {
		f, err := ReadAccounts(t.Context(), strings.NewReader(file), o)
		require.NoError(t, err, "%q", file)
		f.Close()
		read, refusal = imported, f.Refusal
	} else {
		f, err := ReadPayments(t.Context(), strings.NewReader(file), o)
		require.NoError(t, err, "%q", file)
		f.Close()
		refusal = f.Refusal
	}
	require.NotNil(t, refusal, "%q is accepted", file)
	for _, offer := range refusal.Offers {
		with := o
		with.Columns = slices.Concat(o.Columns, offer.Choices)
		results = append(results, read(strings.NewReader(file), with))
	}
	return results
}

// wantOffers takes rows that have a file, followed by its reading under each offer.
func wantOffers(t *testing.T, o Options, cases [][]string) {
	t.Helper()
	for _, c := range cases {
		require.Equal(t, strings.Join(c[1:], "\n"), strings.Join(followOffers(t, o, c[0]), "\n"), "%q", c[0])
	}
}

// imported reads a file of accounts, and returns its accounts or its first problem.
func imported(in io.Reader, o Options) string {
	var out []string
	f, err := ReadAccounts(context.Background(), in, o)
	if err != nil {
		return "error: " + err.Error()
	}
	defer f.Close()
	if f.Problems.Count > 0 {
		return "bad " + f.Problems.First[0].Error()
	}
	if f.Refusal != nil {
		return describeRefusal(f.Refusal)
	}
	for a := range f.All() {
		out = append(out, fmt.Sprint(a.Name, " ", a.Balance, " ", a.CreditLine, " ", a.State))
	}
	return strings.Join(out, "; ")
}

func wantRead(t *testing.T, o Options, cases [][2]string) {
	t.Helper()
	for _, c := range cases {
		if got := describePayments(strings.NewReader(c[0]), o); got != c[1] {
			t.Errorf("%q\n got %s\nwant %s", c[0], got, c[1])
		}
	}
}

// wantEach reads a file once for each of the texts, which replaces the * in the file, and checks
// the result.
func wantEach(t *testing.T, o Options, file, texts, want string) {
	t.Helper()
	read := describePayments
	if strings.HasPrefix(file, "name,") {
		read = imported
	}
	for text := range strings.SplitSeq(texts, "|") {
		content := strings.Replace(file, "*", text, 1)
		got := read(strings.NewReader(content), o)
		part, refused := strings.CutPrefix(want, "refused: ")
		if refused {
			require.Contains(t, got, part, "%q", content)
		} else {
			require.Equal(t, want, got, "%q", content)
		}
	}
}

package fields

import (
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"raftbank/lab/fixtures/skip"
)

// omission says that some outputs deliberately lack some fields. All but why are regular
// expressions. in and except match a place such as "GET /v1/holds csv, hold across clusters".
type omission struct{ fields, in, except, why string }

var omissions = []omission{
	{`Refund.(Owner|Allow)|HoldSeconds`, unsent, ``, "they are not data of the sender"},
	{`\.Conditions`, unsent, ``, "they reveal balances, so only the lookup of a payment has them; its own tests check that"},
	{`Refund.(CompanyParts|LeaveCompanyParts|Restricted)`, `.`, ``, "outputs have the resulting parts"},
	{`\.All|Hold.UpTo|Hold.For`, `.`, ``, "outputs have the resulting amount or expiry"},
	{`UserData|\.Code`, `.`, `GetTransfer|get-transfer {key} json`, "only Go can set them; metadata serves all interfaces"},
	{`Note.ID`, `GET /v1/\w+/{key}`, ``, "the response repeats the id or key that was asked for"},
	{`Refund.Payment`, `Go Refunds|GET /v1/transfers(/|\?q=){parent}|get-transfer {parent} json`, ``, "the refund is listed within its payment"},
	{`\.And|Amounts`, `(entries|history).* (csv|xlsx)`, ``, "a row of a statement has the account's net amount"},
	{`\.(From|To|Amounts?)`, `@fees`, ``, "a company account's statement has only its own parts"},
	{`Capture.Hold`, `{payee}|@fees|[Jj]ournal`, ``, "a hold is in its payer's statement, and not in the books"},
	{`Capture.ReleaseRest`, `.`, ``, "the hold shows that it has ended"},
	{`Hold.End`, `entries|[Hh]istory`, ``, "a statement's lines never change, but an expiry can"},
}

// unsent is the place that lacks a field if no operation sets it.
const unsent = "the requests in operations_test.go"

func TestMain(m *testing.M) {
	time.Local = time.UTC // a workbook has local times without their zone
	m.Run()
}

func TestEveryFieldReachesEveryOutput(t *testing.T) {
	skip.Slow(t)
	t.Setenv("TZ", "UTC") // commands check that it agrees with time.Local
	b := startBank(t)
	operations := slices.Concat(b.operate("within a cluster", 0), b.operate("across clusters", 1))
	b.awaitFinished()

	v := verdict{problems: map[string][]string{}, used: map[omission]bool{}, compiled: map[string]*regexp.Regexp{}}
	sent := map[string]bool{}
	for _, op := range operations {
		for name, want := range op.fields {
			sent[name] = sent[name] || want != nil
		}
		for _, out := range b.outputs(op) {
			records := recordsOf(op.key, out.content)
			if len(records) == 0 {
				t.Errorf("%s has no record of the %s", out.name, op.name)
			}
			for _, r := range records {
				r = append(r, out.implied...)
				for name, want := range op.fields {
					if want != nil {
						v.observe(name, out.name, op.name, r.contains(want, b.numbers))
					}
				}
			}
		}
	}
	for name := range sent {
		if !sent[name] {
			v.observe(name, unsent, "every operation", false)
		}
	}
	v.report(t)
}

// verdict compares what the outputs have with the omissions.
type verdict struct {
	problems map[string][]string // the operations that show each problem
	used     map[omission]bool
	compiled map[string]*regexp.Regexp
}

func (v *verdict) observe(field, output, operation string, present bool) {
	place := output + ", " + operation
	i := slices.IndexFunc(omissions, func(o omission) bool {
		return v.matches("("+o.fields+")$", field) && v.matches(o.in, place) && (o.except == "" || !v.matches(o.except, place))
	})
	problem := field + " is missing from " + output
	omitted := i >= 0
	if omitted {
		v.used[omissions[i]] = true
		problem = field + " is listed as omitted, but is in " + output
	}
	if present == omitted {
		v.problems[problem] = append(v.problems[problem], operation)
	}
}

func (v *verdict) report(t *testing.T) {
	for _, problem := range slices.Sorted(maps.Keys(v.problems)) {
		t.Errorf("%s (%s)", problem, strings.Join(slices.Compact(v.problems[problem]), "; "))
	}
	for _, o := range omissions {
		if !v.used[o] {
			t.Errorf("the omission of %s in %s applies to nothing; remove it", o.fields, o.in)
		}
	}
}

func (v *verdict) matches(pattern, text string) bool {
	if v.compiled[pattern] == nil {
		v.compiled[pattern] = regexp.MustCompile(pattern)
	}
	return v.compiled[pattern].MatchString(text)
}

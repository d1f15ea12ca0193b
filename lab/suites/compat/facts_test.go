//go:build compat

package compat

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// stable names the JSON fields whose values are the same in every run. Of all others only the type
// is recorded: they are times, log positions, leaders, or sentences for people.
var stable = strings.Fields(`
	aborted account accounts already_aborted already_committed amount applied available balance batch
	captured cluster code committed counterparty credit_line currency customers bank erased expected first_account
	from held hold id key kind last_account line name ok opening_balance outcome owner pending_in pending_out posted
	reason reference date rest result retry retryable rights shard skipped state status strong to total
	type unavailable unknown
	amounts claims closed closed_through closing_credit closing_debit credits debits effective_date
	net_income opening_credit opening_debit overdraw owed_to_customers proven refund_of refundable refunded
	company_amounts decrease forced increase initial max_balance overdrawn owed_gross
	refundable_with_company_parts requested shortfall year_from
	by label via`)

// unstable matches the paths of fields that have a stable name but vary all the same.
var unstable = regexp.MustCompile(`\.(steps|events|counters|hash|hashes|timeline|runs|kinds)\b|\.(servers|replicas|shards)\[\]\.applied$|^\.applied$`)

// byChance matches the paths of fields that may be absent in another run. A list can contain
// generated keys, and 0.7.0 gave a uuid to only one in eight of those.
var byChance = regexp.MustCompile(`\[\].*\.uuid$`)

// factsOf describes a command's output or a response body.
func factsOf(out string, o factOptions) []string {
	var values []any
	d := json.NewDecoder(strings.NewReader(out))
	d.UseNumber()
	for trimmed := strings.TrimSpace(out); strings.HasPrefix(trimmed, "{") && d.More(); {
		var v any
		if err := d.Decode(&v); err != nil {
			return []string{"invalid JSON"}
		}
		values = append(values, v)
	}
	header, _, _ := strings.Cut(strings.TrimPrefix(out, "\ufeff"), "\n") // HTTP exports have a byte order mark
	switch {
	case len(values) > 0:
		return jsonFacts(values, o)
	case strings.HasPrefix(out, "# HELP"):
		return matchFacts("metric ", metricName, out)
	case columnNames.MatchString(header):
		var facts []string
		for i, name := range strings.FieldsFunc(header, func(r rune) bool { return r == '\t' || r == ',' || r == '\r' }) {
			facts = append(facts, fmt.Sprintf("column %d %s", i+1, name))
		}
		return facts
	}
	return nil
}

type factOptions struct {
	exact     bool // also record the times and positions in statements: they are stored data
	typesOnly bool // record no values
}

var (
	metricName  = regexp.MustCompile(`(?m)^# TYPE (raftbank_\w+ \w+)$`)
	columnNames = regexp.MustCompile(`^[a-z0-9_.]+([\t,][a-z0-9_.]+)+\r?$`)
)

func matchFacts(prefix string, pattern *regexp.Regexp, text string) (facts []string) {
	for _, m := range pattern.FindAllStringSubmatch(text, -1) {
		facts = append(facts, prefix+m[1])
	}
	return facts
}

// jsonFacts returns one fact for each path and type, or for each path with all its values in order.
func jsonFacts(documents []any, o factOptions) []string {
	if routes, ok := documents[0].(map[string]any)["paths"].(map[string]any); ok {
		return routeFacts(routes)
	}
	types, values := map[string]bool{}, map[string][]string{}
	var walk func(path, name string, v any)
	walk = func(path, name string, v any) {
		if byChance.MatchString(path) {
			return
		}
		switch v := v.(type) {
		case map[string]any:
			types[path+" object"] = path != ""
			for key, field := range v {
				walk(path+"."+key, key, field)
			}
		case []any:
			types[path+" array"] = true
			for _, element := range v {
				walk(path+"[]", name, element)
			}
		default:
			types[path+" "+typeOf(v)] = true
			if !o.typesOnly && (slices.Contains(stable, name) && !unstable.MatchString(path) || o.exact && strings.HasPrefix(path, ".lines[]")) {
				text, _ := json.Marshal(v) // it was decoded from JSON
				values[path] = append(values[path], string(text))
			}
		}
	}
	for _, v := range documents {
		walk("", "", v)
	}
	maps.DeleteFunc(types, func(_ string, keep bool) bool { return !keep })
	facts := slices.Collect(maps.Keys(types))
	for path, list := range values {
		if len(documents) > 1 { // lines are printed as their answers arrive
			slices.Sort(list)
		}
		text := strings.Join(list, " ")
		if len(text) > 200 {
			text = fmt.Sprintf("%d values, SHA-256 %.8x", len(list), sha256.Sum256([]byte(text)))
		}
		facts = append(facts, path+" = "+text)
	}
	slices.Sort(facts)
	return facts
}

func typeOf(v any) string {
	switch v.(type) {
	case nil:
		return "null"
	case json.Number:
		return "number"
	}
	return fmt.Sprintf("%T", v)
}

// routeFacts lists the operations of an OpenAPI document, with their parameters.
func routeFacts(routes map[string]any) (facts []string) {
	for path, methods := range routes {
		for method, operation := range methods.(map[string]any) {
			route := "route " + strings.ToUpper(method) + " " + path
			facts = append(facts, fmt.Sprint(route, " is ", operation.(map[string]any)["operationId"]))
			parameters, _ := operation.(map[string]any)["parameters"].([]any)
			for _, p := range parameters {
				facts = append(facts, fmt.Sprint(route, " takes ", p.(map[string]any)["name"]))
			}
		}
	}
	slices.Sort(facts)
	return facts
}

// missing returns the facts of want that got lacks.
func missing(want, got []string) []string {
	return slices.DeleteFunc(slices.Clone(want), func(fact string) bool { return slices.Contains(got, fact) })
}

// TestFacts checks which changes to an answer count as breaking it.
func TestFacts(t *testing.T) {
	const answer = `{"balance":"6","term":1,"lines":[{"amount":"-4","row":2},{"amount":"10","row":0}]}`
	for _, c := range []struct {
		name, was, is string
		options       factOptions
		breaks        bool
	}{
		{name: "field added", was: answer, is: strings.Replace(answer, `{`, `{"new":1,`, 1)},
		{name: "volatile value", was: answer, is: strings.Replace(answer, `"term":1`, `"term":7`, 1)},
		{name: "field renamed", was: answer, is: strings.Replace(answer, `"term"`, `"epoch"`, 1), breaks: true},
		{name: "type changed", was: answer, is: strings.Replace(answer, `"term":1`, `"term":"1"`, 1), breaks: true},
		{name: "amount changed", was: answer, is: strings.Replace(answer, `"-4"`, `"4"`, 1), breaks: true},
		{name: "row of a new bank", was: answer, is: strings.Replace(answer, `"row":2`, `"row":3`, 1)},
		{name: "stored row", was: answer, is: strings.Replace(answer, `"row":2`, `"row":3`, 1), options: factOptions{exact: true}, breaks: true},
		{name: "generated key that looked like a UUID", was: `{"lines":[{"uuid":"a"}]}`, is: `{"lines":[{}]}`},
		{name: "UUID of a requested payment", was: `{"uuid":"a"}`, is: `{}`, breaks: true},
		{name: "column appended", was: "id\tfrom\n", is: "id\tfrom\tto\n"},
		{name: "column inserted", was: "id,from\n", is: "id,to,from\n", breaks: true},
		{name: "column of an export renamed", was: "\ufeffid,from\r\n", is: "\ufeffid,payer\r\n", breaks: true},
		{name: "metric removed", was: "# HELP\n# TYPE raftbank_up gauge\n", is: "# HELP\n", breaks: true},
	} {
		if lost := missing(factsOf(c.was, c.options), factsOf(c.is, c.options)); (len(lost) > 0) != c.breaks {
			t.Errorf("%s: lost facts %q, want any: %v", c.name, lost, c.breaks)
		}
	}
}

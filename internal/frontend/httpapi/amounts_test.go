package httpapi

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// textFields are the names of the strings that are not amounts, although their schemas allow
// digits.
var textFields = strings.Fields(`account accounts addr after behind cannot_tell cause changed closed_through
	closing_through cluster code counterparty detail fee_accounts field first_account from hash hint history_damage
	file_damage hold id index_damage kind label last_account log_damage message more_captures name next not_posted note outside_accounts payers
	pattern peer_host phase problems reason reason_account reference resume scrub_failure silent time_zone title to today
	version written_by Actor.by Actor.via TransferInTransit.posted ServerStatus.config_error
	names_missing needs not_found conflict stored_date stored_reference unnamed uuid waits_for`)

func TestEveryAmountIsMarkedAndNoOtherString(t *testing.T) {
	schemas := servedDocument(t).at("components", "schemas")
	for schema := range schemas {
		for name := range schemas.at(schema, "properties") {
			s := schemas.at(schema, "properties", name)
			for _, key := range []string{"items", "additionalProperties"} {
				if element := s.at(key); element != nil {
					s = element
				}
			}
			field := schema + "." + name
			isText := slices.Contains(textFields, name) || slices.Contains(textFields, field)
			want := allowsDigits(s) && !isText
			if got := s[amountMark] == true; got != want {
				t.Errorf("%s has %s: %t; add it to amountsWithoutPattern or to textFields", field, amountMark, got)
			}
		}
	}
}

// allowsDigits reports whether a schema allows a string that looks like an amount.
func allowsDigits(s object) bool {
	if s["type"] != "string" || s["format"] != nil || s["x-extensible-enum"] != nil {
		return false
	}
	pattern, _ := s["pattern"].(string)
	return regexp.MustCompile(pattern).MatchString("1250")
}

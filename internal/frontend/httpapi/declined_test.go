package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"raftbank/client"
	"raftbank/internal/core/shard"
)

// ownerOn returns an owner's name whose accounts are on the first or the second of two clusters.
func ownerOn(prefix string, second bool) string {
	for n := 0; ; n++ {
		if name := fmt.Sprint(prefix, n); shard.SeriesOf(name) > 3000 && second || shard.SeriesOf(name) < 1000 && !second {
			return name
		}
	}
}

func TestOwnerDoesNotLearnWhyAnotherPartyCouldNotPay(t *testing.T) {
	c, _ := upgradedBank(t)
	api, shop := newAPI(c), ownerOn("shop", false)
	near, far, frozen := ownerOn("near", false), ownerOn("far", true), ownerOn("frozen", true)
	for _, name := range []string{shop, near, far, frozen} {
		expect(t, api, "PUT /v1/accounts/"+name+` {"currency":"EUR","credit_line":"100"}`, 200)
	}
	expect(t, api, "PATCH /v1/accounts/"+frozen+` {"version":0,"state":"frozen"}`, 200)
	own := apiForOwner(c, shop)
	send := func(id, other string, shopPays, otherPays int, reason string) string {
		expect(t, api, fmt.Sprintf(`PUT /v1/transfers/%s {"parts":[{"from":%q,"to":"@fees","amount":"%d"},{"from":%q,"to":"@fees","amount":"%d"}]}`,
			id, shop, shopPays, other, otherPays), 422, reason)
		expect(t, api, "GET /v1/transfers/"+id, 200, `"reason":"`+reason+`"`)
		key, _ := client.TransferID(id)
		return "/v1/transfers/" + key.String()
	}
	const declined = `"reason":"declined"`
	expect(t, own, "GET "+send("a", near, 1, 101, "insufficient_funds"), 200, declined, "!insufficient")
	path := send("b", far, 1, 101, "insufficient_funds")
	expect(t, own, "GET "+path, 200, declined, "!insufficient")
	expect(t, apiForOwner(c, far), "GET "+path, 200, `"reason":"insufficient_funds"`)
	expect(t, own, "GET "+send("c", frozen, 1, 1, "no_debits"), 200, declined, "!no_debits") // otherwise "declined" would reveal a lack of funds
	path = send("d", near, 101, 1, "insufficient_funds")
	expect(t, own, "GET "+path, 200, `"reason":"insufficient_funds"`)
	expect(t, apiForOwner(c, near), "GET "+path, 200, declined)

	// A back end can send a transfer under an owner's id, which the owner can then cancel or reuse.
	id, _ := client.TextID("transfer", shop, "e")
	send(id.String(), far, 1, 101, "insufficient_funds")
	expect(t, own, "GET /v1/transfers/e", 200, declined)
	expect(t, own, "DELETE /v1/transfers/e", 200, declined)
	parts := `"parts":[{"from":"` + shop + `","to":"nobody","amount":"1"}]`
	expect(t, own, "PUT /v1/transfers/e {"+parts+"}", 422, "!insufficient")
	expect(t, own, `POST /v1/batches {"transfers":[{"id":"e",`+parts+`}]}`, 200, "!insufficient")
	expect(t, own, "PUT /v1/transfers/e {"+strings.Replace(parts, "nobody", near, 1)+"}", 409, "!insufficient")

	statement := "GET /v1/accounts/" + shop + "/entries"
	expect(t, api, statement, 200, "insufficient_funds")
	expect(t, own, statement, 200, declined, "!insufficient", "!no_debits")
	for _, line := range []string{statement + "?format=csv", "GET /v1/events/page?types=committed,hold_placed,hold_ended", "GET /v1/accounts/" + shop + "/holds"} {
		expect(t, own, line, 200, "!insufficient", "!no_debits")
	}

	// The sender of a payment is still told that the payee does not accept it.
	expect(t, own, "PUT /v1/transfers/f {"+strings.Replace(parts, "nobody", frozen, 1)+"}", 422, "no_credits")
	expect(t, own, "GET /v1/transfers/f", 200, `"reason":"no_credits"`)
}

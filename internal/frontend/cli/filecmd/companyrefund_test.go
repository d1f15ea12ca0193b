package filecmd_test

import "testing"

func TestReverseBetweenCompanyAccounts(t *testing.T) {
	run := companyBank(t, false)
	run("transfer @world @fees 95 --currency EUR --id a --effective-date 2024-03-05", "", 0, "")
	run("refund a 5 --effective-date 2024-03-04", "", 0, "warning: the refund counts on 2024-03-04, which is before its payment on 2024-03-05")
	run("reverse a -o json", "", 0, `"amount":"9000"`)
	run("reverse a -o table", "", 3, "already been refunded in full")
	run("get-transfer a -o json", "", 0, `"refunded":["9500"]`)

	run("transfer 1 @fees 5 + @fees @world 2 --id b", "", 0, "")
	run("reverse b", "", 3, "--company-parts=false")
	run("refund b all --id undo-b -o json", "", 3, `"reason":"amount_ambiguous"`)
	run("reverse b --id undo-b --company-parts=false", "", 0, "")
	run("reverse b --id undo-b", "", 0, "has left out the parts")
	run("get-transfer b -o table", "", 0, "with --company-parts: 0, 2")
	run("reverse b --company-parts -o json", "", 0, `"from":"@world"`)
}

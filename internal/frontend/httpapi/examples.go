package httpapi

// example is an operation's tag, and one request body with its response. The examples of
// parameters are in their struct tags.
type example struct{ tag, request, response string }

// Pieces that several examples share.
const (
	exampleAccount = `"account":"412000000000001","name":"user-42:eur","currency":"EUR","held":"0","pending_in":"0","pending_out":"0","state":"open"`
	exampleParts   = `"parts":[{"from":"user-42:eur","to":"shop:eur","amount":"1250","currency":"EUR"}]`
	examplePayment = `"id":"order-4711:1","key":"5D2M7Q0XW3T9H4RZK8B6N1VCEA","status":"committed",` + exampleParts
	exampleText    = `"reference":"Order 4711","metadata":{"channel":"web"}`
	exampleStep    = `"committed_at":"2026-05-03T12:00:00Z","steps":[{"time":"2026-05-03T12:00:00Z","cluster":"C2","row":17,"index":31,"position":0,"term":1,` +
		`"kind":"intra","id":"5D2M7Q0XW3T9H4RZK8B6N1VCEA","from":"412000000000001","to":"530000000000001","amount":"1250","currency":"EUR","outcome":"committed"}]`
	exampleHold = `"id":"booking-12","key":"2H6YB9S4FJ0P7WQ3D8KXT5M1GR","from":"user-42:eur","to":"hotel:eur","currency":"EUR","amount":"8000",` +
		`"reserved":"0","expires_at":"2026-05-10T12:00:00Z"`
	exampleActiveHold = `{` + exampleHold + `,"status":"held","captured":"0","rest":"8000","reference":"Room 12"}`
	examplePosition   = `8f3a1c5e9b7d40268f3a1c5e9b7d4026.4.18.2`
	exampleEvent      = `{"id":"evt_3F8K1V6ZC0M4T9XQ2B7HWN5DRA","type":"committed","time":"2026-05-03T12:00:00Z","after":"` + examplePosition + `","transfer":{` + examplePayment + `,"committed_at":"2026-05-03T12:00:00Z",` + exampleText + `}}`
	exampleClosing    = `{"account":"412000000000001","name":"user-42:eur","currency":"EUR","balance":"8750","credit_line":"0","state":"open"}`
	exampleVAT        = `{"account":"9000000000000004","name":"@vat","type":"liability","refundable":true,"payout":false}`
	exampleChart      = `"accounts":[` + exampleVAT + `],"time_zone":"Europe/Berlin","time_zone_fixed":true,"today":"2026-05-03"`
	exampleClose      = `{"time":"2026-05-03T12:00:00Z","action":"closed","date":"2026-04-30"}`
	exampleClosed     = `{` + exampleChart + `,"closed_through":"2026-04-30","changes":[` + exampleClose + `]}`
	exampleMoment     = `"time_zone":"Europe/Berlin","known_at":"2026-05-03T12:00:00Z","closed":true`
	examplePeriod     = `"from":"2026-04-01","to":"2026-04-30",` + exampleMoment
	exampleWallet     = `"type":"liability","currency":"EUR","opening_debit":"0","opening_credit":"10000","debits":"1250","credits":"0","closing_debit":"0","closing_credit":"8750"`
	exampleNoLines    = `{"lines":[],"total":"0"}`
	exampleTotals     = `"totals":[{"currency":"EUR","customers":"10000","bank":"-10000"}]`
)

// examples has every operation, by its id.
var examples = map[string]example{
	"openAccount": {"accounts", `{"currency":"EUR"}`,
		`{` + exampleAccount + `,"balance":"0","available":"0","credit_line":"0","version":0,"server":4,"applied":12}`},
	"changeAccount": {"accounts", `{"version":0,"credit_line":"5000"}`,
		`{` + exampleAccount + `,"balance":"8750","available":"13750","credit_line":"5000","version":1,"server":4,"applied":35}`},
	"getAccount": {"accounts", "",
		`{` + exampleAccount + `,"balance":"8750","available":"8750","credit_line":"0","version":0,"server":4,"applied":31}`},
	"eraseAccountMetadata": {"accounts", "",
		`{` + exampleAccount + `,"balance":"8750","available":"8750","credit_line":"0","version":2,"server":4,"applied":36}`},
	"eraseAccounts":    {"accounts", `{"accounts":["user-42:eur","user-57:eur"]}`, `{"erased":23,"related":1,"account_metadata":true}`},
	"eraseAccountText": {"accounts", "", `{"account":"412000000000001","erased":14,"related":1,"account_metadata":true}`},
	"listAccountChanges": {"accounts", "",
		`{"account":"412000000000001","changes":[{"version":1,"time":"2026-05-04T09:30:00Z","credit_line":"5000","state":"open","changed":["credit_line"]},` +
			`{"version":0,"time":"2026-05-03T11:00:00Z","credit_line":"0","state":"open","changed":[]}]}`},
	"getCurrency": {"accounts", "", `{"currency":"EUR","decimal_places":2,"withdrawn":false}`},
	"listAccounts": {"accounts", "",
		`{"accounts":[{` + exampleAccount + `,"balance":"8750","available":"8750","credit_line":"0","version":0}],"next":"user-42:eur"}`},
	"listEntries": {"accounts", "",
		`{"account":"412000000000001","entries":[{"time":"2026-05-03T12:00:00Z","id":"order-4711:1","counterparty":"shop:eur","amount":"-1250",` +
			`"result":"posted","balance":"8750","available":"8750",` + exampleText + `,"index":31,"term":1,"row":17}]}`},

	"transfer":          {"transfers", `{` + exampleParts + `,` + exampleText + `}`, `{` + examplePayment + `,` + exampleText + `}`},
	"getTransfer":       {"transfers", "", `{` + examplePayment + `,"refunded":["0"],"refundable":["1250"],"refund_limit":{"field":"amount","currency":"EUR","whole":"1250","left":"1250"},` + exampleText + `,` + exampleStep + `}`},
	"cancelTransfer":    {"transfers", "", `{"id":"order-4711:1","key":"5D2M7Q0XW3T9H4RZK8B6N1VCEA","status":"aborted","reason":"cancelled"}`},
	"eraseTransferText": {"transfers", "", `{` + examplePayment + `,` + exampleStep + `}`},
	"refund": {"transfers", `{"amount":"250","reference":"damaged book"}`,
		`{"id":"order-4711:refund-1","key":"3F8K1WQ6ZD0N5XB7T2HM9C4RJV","status":"committed","refund_of":"5D2M7Q0XW3T9H4RZK8B6N1VCEA",` +
			`"parts":[{"from":"shop:eur","to":"user-42:eur","amount":"250","currency":"EUR"}],"reference":"damaged book"}`},
	"batch": {"transfers",
		`{"transfers":[{"id":"order-4711:1",` + exampleParts + `},{"id":"order-4712:1","parts":[{"from":"user-42:eur","to":"shop:eur","amount":"99900"}]}]}`,
		`{"results":[{` + examplePayment + `},{"id":"order-4712:1","key":"7A1C9XK4M2E8Q5ZT0W6HB3RNDF","status":"aborted","reason":"insufficient_funds",` +
			`"parts":[{"from":"user-42:eur","to":"shop:eur","amount":"99900"}],"problem":{"title":"Insufficient funds","status":422,` +
			`"code":"insufficient_funds","applied":"no","retry":"new_id","id":"order-4712:1","account":"user-42:eur","available":"8750"}}]}`},

	"hold": {"holds", `{"from":"user-42:eur","to":"hotel:eur","amount":"8000","expires_at":"2026-05-10T12:00:00Z","reference":"Room 12"}`, exampleActiveHold},
	"capture": {"holds", `{"amount":"6200","release_rest":true}`,
		`{"id":"booking-12:1","key":"0T4N8RB2VX6K1JC9G5WZ3QH7YM","status":"committed","hold":"2H6YB9S4FJ0P7WQ3D8KXT5M1GR",` +
			`"parts":[{"from":"user-42:eur","to":"hotel:eur","amount":"6200","currency":"EUR"}]}`},
	"adjustHold": {"holds", `{"increase":"1500"}`,
		`{"id":"booking-12:minibar","key":"5R2M7TC9XA4K0HD6F8WZ1QJ3YN","hold":"2H6YB9S4FJ0P7WQ3D8KXT5M1GR","increase":"1500","currency":"EUR","adjusted_at":"2026-05-04T18:30:00Z"}`},
	"cancelHold":        {"holds", "", `{` + exampleHold + `,"status":"ended","captured":"0","rest":"8000","reference":"Room 12"}`},
	"releaseHold":       {"holds", "", `{` + exampleHold + `,"status":"ended","captured":"6200","rest":"1800","reference":"Room 12"}`},
	"getHold":           {"holds", "", exampleActiveHold},
	"eraseHoldText":     {"holds", "", `{` + exampleHold + `,"status":"ended","captured":"6200","rest":"1800"}`},
	"extendHold":        {"holds", `{"expires_at":"2026-05-10T12:00:00Z"}`, exampleActiveHold},
	"listIncomingHolds": {"holds", "", `{"holds":[` + exampleActiveHold + `]}`},
	"listHolds":         {"holds", "", `{"holds":[` + exampleActiveHold + `]}`},

	"searchTransfers": {"transfers", "", `{"transfers":[{` + examplePayment + `,"committed_at":"2026-05-03T12:00:00Z",` + exampleText + `}]}`},
	"searchHolds":     {"holds", "", `{"holds":[` + exampleActiveHold + `]}`},
	"getTotals": {"transfers", "", `{"time_zone":"Europe/Berlin","totals":[{"date":"2026-05-03","start":"2026-05-03T00:00:00+02:00","currency":"EUR",` +
		`"payments":12,"refunds":1,"paid":"23243","refunded":"1250","volume":"21993","fees":"414","top_ups":"5000","payouts":"0"}]}`},

	"getDatedBalance": {"accounts", "",
		`{"account":"412000000000001","name":"user-42:eur","effective_date":"2026-04-30",` + exampleMoment + `,"currency":"EUR","balance":"8750"}`},
	"getBooks":             {"books", "", exampleClosed},
	"openCompanyAccount":   {"books", `{"name":"@vat","type":"liability"}`, exampleVAT},
	"changeCompanyAccount": {"books", `{"type":"liability"}`, exampleVAT},
	"setTimeZone":          {"books", `{"time_zone":"Europe/Berlin"}`, `{` + exampleChart + `,"changes":[]}`},
	"closePeriod":          {"books", `{"through":"2026-04-30"}`, exampleClosed},
	"reopenPeriod": {"books", `{"from":"2026-04-01"}`,
		`{` + exampleChart + `,"closed_through":"2026-03-31","changes":[` + exampleClose + `,{"time":"2026-05-03T13:00:00Z","action":"reopened","date":"2026-04-01"}]}`},
	"getTrialBalance": {"books", "", `{` + examplePeriod + `,"currencies":[{"currency":"EUR","lines":[` +
		`{"name":"@world","kind":"company","type":"asset","currency":"EUR","opening_debit":"10000","opening_credit":"0","debits":"0","credits":"0","closing_debit":"10000","closing_credit":"0"},` +
		`{"name":"*:eur","kind":"group",` + exampleWallet + `},` +
		`{"name":"@sales","kind":"company","type":"revenue","currency":"EUR","opening_debit":"0","opening_credit":"0","debits":"0","credits":"1250","closing_debit":"0","closing_credit":"1250"}],` +
		`"total":{"opening_debit":"10000","opening_credit":"10000","debits":"1250","credits":"1250","closing_debit":"10000","closing_credit":"10000"}}]}`},
	"getIncomeStatement": {"books", "", `{` + examplePeriod + `,"currencies":[{"currency":"EUR",` +
		`"revenue":{"lines":[{"name":"@sales","kind":"company","amount":"1250"}],"total":"1250"},"expenses":` + exampleNoLines + `,"net_income":"1250"}]}`},
	"getBalanceSheet": {"books", "", `{"to":"2026-04-30",` + exampleMoment + `,"currencies":[{"currency":"EUR",` +
		`"assets":{"lines":[{"name":"@world","kind":"company","amount":"10000"}],"total":"10000"},` +
		`"liabilities":{"lines":[{"name":"*:eur","kind":"group","amount":"8750"}],"total":"8750"},` +
		`"equity":{"lines":[{"name":"retained earnings","kind":"earnings","amount":"1250"}],"total":"1250"},` +
		`"unclassified":` + exampleNoLines + `,"claims":"10000","owed_to_customers":"8750"}]}`},
	"listGroupAccounts": {"books", "", `{` + examplePeriod + `,"lines":[{"name":"user-42:eur","kind":"customer",` + exampleWallet + `}]}`},
	"listJournal": {"books", "", `{` + examplePeriod + `,"payments":[{"id":"order-4711:1","key":"5D2M7Q0XW3T9H4RZK8B6N1VCEA",` +
		`"effective_date":"2026-04-30","committed_at":"2026-05-02T09:00:00Z","reference":"Order 4711","postings":[` +
		`{"account":"user-42:eur","type":"liability","amount":"1250","currency":"EUR"},{"account":"@sales","type":"revenue","amount":"-1250","currency":"EUR"}]}]}`},

	"listEvents": {"events", "", `{"events":[` + exampleEvent + `],"next":"` + examplePosition + `"}`},
	"getEvents":  {"streams", "", "id: " + examplePosition + "\ndata: " + exampleEvent + "\n\n"},

	"audit": {"audits", "", `{"ok":true,"epoch":7,"total":"10000","expected":"10000","posted":"10000","in_flight":"0",` + exampleTotals + `,` +
		`"accounts":3,"unfinished":0,"retries":0,"duration_us":2100,` +
		`"shards":[{"shard":1,"cluster":"C1","server":1,"accounts":3,` + exampleTotals + `,"unfinished":0,"cut_index":40,"cut_rows":22,` +
		`"total":"10000","opened":"10000","posted":"10000","in":"0","out":"0"}]}`},
	"getPastAudit": {"audits", "", `{"ok":true,"at":"2026-05-03T23:59:59.999999999Z","accounts":3,` +
		`"totals":[{"currency":"EUR","accounts":3,"customers":"10000","bank":"-10000","in_transit":"0"}],"in_transit":[],` +
		`"shards":[{"shard":1,"cluster":"C1","totals":[{"currency":"EUR","accounts":3,"customers":"10000","bank":"-10000"}]}]}`},
	"listPastBalances":    {"audits", "", `{"accounts":[` + exampleClosing + `],"next":"bank"}`},
	"listClosingBalances": {"audits", "", `{"accounts":[` + exampleClosing + `],"next":"1.7.1"}`},
	"getClosing":          {"streams", "", exampleClosing + "\n"},

	"listClusters": {"status", "", `{"placement_version":2,"clusters":[{"shard":1,"cluster":"C1","accounts":500,"transfers_per_second":120.5,"disk_bytes":52428800},` +
		`{"shard":2,"cluster":"C2","parent":1,"accounts":500,"transfers_per_second":94.7,"disk_bytes":50331648}]}`},
	"getStatus": {"status", "", `{"any_server_may_stop":false,"problems":[],"placement_version":1,"shards":[{"shard":1,"cluster":"C1","first_account":"1","last_account":"1000","leader":1,` +
		`"servers":[{"server":1,"addr":"127.0.0.1:9001","shard":1,"role":"leader","leader":1,"term":1,"commit":40,"applied":40,"prepared":0,"hash":"9c41e07b5a2d6f13","up":true}]}]}`},
}

package tidy

// jsonOutput is a section of json-fields.md.
type jsonOutput struct {
	title    string // the commands
	typeName string // what they print, as "DIRECTORY.TYPE"
	note     string // what the types do not say
}

// unprintedTypes are the JSON types of package api that are only requests.
var unprintedTypes = []string{"DatastoreQuery", "ReplaceRequest"}

const cliDir = "internal/frontend/cli"

// jsonOutputs says what each command prints with -o json. A type is described where it first appears.
var jsonOutputs = []jsonOutput{
	{"transfer, refund, reverse, resolve, cancel", "report.Transfer", "After `insufficient_funds`, `available` is what the payer had. A step's `actor` is `client` or a cluster, and its `text` describes it. " +
		"`hold`, `hold adjust` and `hold capture` print the same. For the key of a hold, " +
		"`resolve`, `cancel` and `get-transfer` give the `outcome` `held` or `ended`, and `detail` says how much was captured."},
	{"get-transfer", cliDir + "/paycmd.transferRecord", "The `state` of a shard that did not answer is `unknown`."},
	{"hold list", "report.Holds", ""},
	{"hold show, extend, release, cancel", "report.Hold", ""},
	{"account open, show, set", "report.Account", ""},
	{"account open, show, set that fails", "report.AccountRefusal", ""},
	{"account list", "report.Accounts", ""},
	{"account open, show, set for a company account", "report.CompanyAccount", ""},
	{"account changes", "report.AccountChanges", ""},
	{"balance", "opsapi.Balance", "For a company account, also with `--at`, there is only `accounts`, with one element per currency, " +
		"in which all amounts but `balance` are empty."},
	{"balance --at", "report.BalanceThen", "If `credit_line` is absent, the server does not know it yet, and `available` counts the current one. The same holds for a line of `history`."},
	{"balance --effective-date", "report.DatedBalances", ""},
	{"history", "client.History", "`next` keeps the period, `--cluster` and `--currency`."},
	{"find", "report.Found", "`id` is what other commands accept, and `sent_id` is present even if the id has an owner."},
	{"totals", "report.Totals", ""},
	{"events", "report.Events", "With `--follow`, each line is one such value. The last line has no events, and says where to continue."},
	{"erase", "report.Erased", ""},
	{"file-transfer", "report.FileTransfer", "With `jsonl`, each transfer is printed as by `transfer`, with its `line` and `line_id`, and the summary comes last."},
	{"reverse --file", "report.FileReversal", "A line's `id` is that of its payment, its `amount` is what is left to pay back, and its `effective_date` is that of the reversal. " +
		"With `jsonl`, all lines that were not reversed are printed before the summary."},
	{"account import", "report.Import", ""},
	{"books, books zone, close, reopen", "client.Chart", ""},
	{"books trial-balance", "client.TrialBalance", ""},
	{"books group", "report.Group", ""},
	{"books income-statement", "client.IncomeStatement", ""},
	{"books balance-sheet", "client.BalanceSheet", ""},
	{"books journal", "report.Journal", ""},
	{"start", cliDir + "/runcmd.startReport", "This is printed once, when the bank is ready."},
	{"start --temporary", cliDir + "/runcmd.temporaryReport", ""},
	{"init", "report.Init", ""},
	{"config", "report.Config", ""},
	{"token create", "report.Token", "With `--save-to`, nothing is printed. Neither does `token renew` print anything."},
	{"token list, revoke", "report.Tokens", "A token that was created elsewhere and is revoked by its id has only `id` and `state`. " +
		"Revoking a name lists the tokens that this machine knows."},
	{"key change", "report.KeyChange", ""},
	{"in-doubt", "opsapi.InDoubt", ""},
	{"status", "opsapi.Status", "A server's `version` is that of its program. [Metrics](metrics.md#counters) explains the `counters`."},
	{"abandon", "report.Abandoned", ""},
	{"replace", "opsapi.ReplaceReply", "This is printed once the server has reached the phase `promoted`."},
	{"replace --host", "report.Replaced", ""},
	{"add-servers", "report.AddedServers", ""},
	{"upgrade", "opsapi.Upgrade", "`next` says what to do next."},
	{"grow", "report.Clusters", ""},
	{"grow CLUSTER, grow --cancel", "report.Grow", ""},
	{"audit", "api.Audit", ""},
	{"audit --at", "api.PastAudit", ""},
	{"check conservation", "opsapi.Check", ""},
	{"check ids", "opsapi.IDCheck", ""},
	{"check storage", "opsapi.StorageCheck", ""},
	{"repair", "opsapi.Repair", ""},
	{"backup", "report.Backup", ""},
	{"backup list", "report.Backups", ""},
	{"backup prune", "internal/storage/prune.Result", "`dropped_recipients` are the keys that can no longer read the backups. There is also `dry_run`. `backup redact` prints only `point`, `rows` and `blanked_rows`."},
	{"backup keygen", "report.SigningKey", ""},
	{"backup verify", "report.Verified", "A problem's `kind` is `changed`, `shorter`, `forked`, `setting`, `unknown_bank` or `invalid_checkpoint`. Rows are counted from 0."},
	{"restore", "report.Restored", ""},
	{"datastore", "opsapi.Datastore", "Rows below `next` were not examined. A cluster that came from a split also has its parent's earlier rows. A `split` or `handover` row has the parent in `from` " +
		"and the child in `to`. The row that links a refund to its payment has `refund_of` and no accounts. " +
		"A vote or hold that a split moved leaves rows with the outcome `moved`. Rows of the kinds `actor` and `revoke` record an actor's names and a revocation."},
	{"performance", "report.Performances", ""},
	{"bench", "report.Bench", "A value that was not measured is null. `versions` has `raftbank`, `servers`, `go`, `revision` and `modified`."},
	{"version", "report.Version", ""},
}

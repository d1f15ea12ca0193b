package httpapi

// Patterns of the OpenAPI document, in the syntax that ECMAScript and RE2 share. They describe what
// the handlers check with better error messages.
const (
	nameText     = `([a-z0-9][a-z0-9._-]*(:[a-z0-9._-]+)+|([0-9][0-9._-]*)?[a-z][a-z0-9._-]*)`
	accountText  = `@?` + nameText + `|[0-9]{1,20}`
	currencyText = `[A-Z][A-Z0-9]{0,3}`
	nameForm     = `^` + nameText + `$`
	accountForm  = `^(` + accountText + `)$`
	ownerForm    = `^([0-9][0-9._-]{0,61}|([0-9][0-9._-]*)?[a-z][a-z0-9._-]*)$`
	base64Form   = `^[A-Za-z0-9_-]*$`
	currencyForm = `^(` + currencyText + `)?$` // founding accounts can have no currency
	positiveForm = `^[1-9][0-9]*$`
	unsignedForm = `^(0|[1-9][0-9]*)$`
	signedForm   = `^-?(0|[1-9][0-9]*)$`
	dayText      = `[0-9]{4}-((0[1-9]|1[0-2])-(0[1-9]|[12][0-9])|(0[13-9]|1[0-2])-30|(0[13578]|1[02])-31)`
	dayForm      = `^` + dayText + `$`
	dateForm     = `^(` + dayText + `)?$`
	companyForm  = `^@[a-z][a-z0-9._-]*(:[a-z0-9._-]+)*$`
	groupText    = `[a-z0-9*][a-z0-9.:_*-]*`
	keyForm      = `^[0-9A-HJKMNP-TV-Z]{26}$`
)

// fieldRule is what the document says about a JSON field, in addition to its struct tags.
type fieldRule struct {
	doc     string // the description, used if the field has no doc tag
	pattern string
	values  *valueSet
}

// lookUpField returns the rule for a field of a schema.
func lookUpField(schema, name string) fieldRule {
	if rule, ok := fieldRules[schema+"."+name]; ok {
		return rule
	}
	return fieldRules[name]
}

// parameterPatterns has the patterns of parameters, by "operation.name" or by name alone.
var parameterPatterns = map[string]string{
	"id":                        idForm,
	"adjustment":                idForm,
	"capture":                   idForm,
	"refund":                    idForm,
	"account":                   accountForm,
	"amount":                    positiveForm,
	"net":                       positiveForm,
	"openAccount.account":       nameForm,
	"from":                      accountForm, // unless it is a time
	"changeCompanyAccount.name": companyForm,
	"groups":                    `^` + groupText + `(,` + groupText + `)*$`,
	"getTotals.owner":           ownerForm,
	"searchTransfers.owner":     ownerForm,
	"searchTransfers.after":     base64Form,
	"searchHolds.owner":         ownerForm,
	"searchHolds.after":         base64Form,
}

// fieldRules has the fields by "Schema.name", or by name alone for all other schemas. A new type
// that uses the usual names gets their descriptions, patterns and values.
var fieldRules = map[string]fieldRule{
	"account":             {doc: "The account number."},
	"name":                {doc: "The account name. Founding accounts have none."},
	"currency":            {doc: "The currency code, such as EUR.", pattern: currencyForm},
	"state":               {values: accountStates},
	"version":             {doc: "Increases with each change of the credit line, maximum balance, state or metadata."},
	"changed":             {doc: "What this version changed: any of credit_line, max_balance, state and metadata. It is empty for the opening."},
	"ended_by":            {values: holdEnds},
	"AccountChange.time":  {doc: "When the change was made, by the bank's clock."},
	"ChangedAccount.time": {doc: "When the change was made, by the bank's clock."},
	"ErasedText.kind":     {doc: "Whose text was erased: transfer (which includes captures and refunds), hold, or account. For an account, the metadata was removed or replaced."},
	"ErasedText.key":      {doc: "The key of the transfer or hold.", pattern: keyForm},
	"Event.id":            {pattern: `^evt_[0-9A-HJKMNP-TV-Z]{26}$`},
	"amount":              {pattern: positiveForm},
	"increase":            {pattern: positiveForm},
	"decrease":            {pattern: positiveForm},
	"balance":             {doc: "Posted credits minus posted debits, in minor units.", pattern: signedForm},
	"available":           {doc: "What the account can spend: balance - held - pending_out + credit_line.", pattern: signedForm},
	"held":                {doc: "The amount set aside by active holds.", pattern: unsignedForm},
	"pending_in":          {doc: "The amount of incoming cross-cluster transfers that are in progress.", pattern: unsignedForm},
	"pending_out":         {doc: "The amount reserved by outgoing cross-cluster transfers that are in progress.", pattern: unsignedForm},
	"max_balance":         {doc: "The balance above which payments to the account are refused, in minor units. Forced payments and refunds from other owners are exempt. If it is absent, there is no maximum.", pattern: unsignedForm},
	"credit_line":         {doc: "How far the balance may go below zero, in minor units.", pattern: unsignedForm},
	"from":                {doc: "The name or number of the payer's account.", pattern: accountForm},
	"to":                  {doc: "The name or number of the payee's account.", pattern: accountForm},
	"key":                 {pattern: keyForm},
	"uuid":                {doc: "The key in the spelling of a UUID, in lower case and with dashes, unless a text id is stored. If you send UUIDs as ids, match this field. With an owner's token, match id instead."},
	"refund_of":           {doc: "For a refund, the key of the payment. GET /v1/transfers/{id} accepts it.", pattern: keyForm},
	"parts":               {doc: "The movements of money. They are applied atomically: all or none."},
	"reference":           {doc: "Free text shown in statements, such as an order number."},
	"date":                {doc: "The value date, as YYYY-MM-DD. It is stored but does not affect when the money moves.", pattern: dateForm},
	"effective_date":      {doc: "The day in whose books the payment counts, as YYYY-MM-DD. Funds are still checked when it commits. Setting it requires the right accounts.", pattern: dateForm},
	"overdraw":            {doc: "If true, the payer's funds are not checked, as for a chargeback. Setting it requires the right accounts."},
	"force":               {doc: "If true, funds, freezes and maximum balances are not checked, as for a card clearing. Setting it requires the right accounts."},
	"conditions":          {doc: "Up to 4 conditions on the accounts of one owner who takes part in the payment. Unless all of them hold, it is refused with condition_failed. A retry must repeat them. They cannot be combined with the transfer of all."},
	"min":                 {doc: "The lowest balance, in minor units. It may be negative.", pattern: signedForm},
	"max":                 {doc: "The highest balance, in minor units. It may be negative.", pattern: signedForm},
	"actor":               {doc: "Who made the change. It is absent for the bank's own acts, in an open bank, for changes from before format level 5, for a token with an owner, and in the response to a payment or an adjustment."},
	"forced":              {doc: "True if it was sent with force, which skips the checks of funds, freezes and maximum balances."},
	"reason":              {values: abortReasons},
	"expires_at":          {doc: "When the uncaptured amount becomes available again."},
	"cluster":             {doc: "The cluster's name, such as C1."},
	"shard":               {doc: "The cluster's number."},
	"server":              {doc: "The server's number."},
	"term":                {doc: "The Raft term."},
	"index":               {doc: "The index of the entry in the cluster's Raft log."},
	"row":                 {doc: "The number of the row in the cluster's history, from 0."},
	"leader":              {doc: "The number of the cluster's leader, or null if none is known."},
	"totals":              {doc: "The totals by currency."},
	"unfinished":          {doc: "How many cross-cluster transfers were in progress at the time of the audit. The totals include them."},

	"Condition.account":    {pattern: accountForm},
	"RefundRequest.amount": {pattern: `^([1-9][0-9]*|all)$`},
	"Money.amount":         {doc: "The amount in minor units.", pattern: unsignedForm},
	"TransferPart.amount":  {pattern: `^([1-9][0-9]*|all)$`},
	"BatchTransfer.id":     {pattern: idForm},
	"CaptureRequest.to":    {pattern: `^(` + accountText + `)?$`},
	"Transfer.status":      {values: transferStates},
	"RefundRequest.total":  {pattern: `^[1-9][0-9]*$`},
	"RefundLimit.whole":    {pattern: unsignedForm},
	"RefundLimit.left":     {pattern: unsignedForm},
	"RefundSummary.status": {values: transferStates},
	"Hold.status":          {values: holdStates},
	"Hold.from":            {doc: "The payer's account. It is empty if the id was used up before the hold reached its cluster.", pattern: `^(` + accountText + `)?$`},
	"Hold.to":              {doc: "The payee's account. It is empty if from is.", pattern: `^(` + accountText + `)?$`},
	"Hold.amount":          {pattern: unsignedForm},
	"Hold.requested":       {pattern: positiveForm},
	"Hold.initial":         {pattern: positiveForm},
	"Adjustment.hold":      {pattern: keyForm},
	"Hold.captured":        {pattern: unsignedForm},
	"Hold.reserved":        {pattern: unsignedForm},
	"Hold.rest":            {pattern: unsignedForm},
	"Event.type":           {values: eventTypes},
	"Event.transfer":       {doc: "The transfer that committed."},
	"Problem.code":         {values: problemCodes},
	"Problem.applied":      {values: appliedAnswers},
	"Problem.retry":        {values: retryAnswers},

	"StatementEntry.id":           {doc: "The id of the transfer or hold, or its key if another owner sent it. The opening has none."},
	"StatementEntry.hold":         {doc: "For a capture or an adjustment, in the payer's statement: the key of the hold.", pattern: keyForm},
	"StatementEntry.counterparty": {doc: "The other account."},
	"StatementEntry.amount":       {doc: "The amount in minor units, negative if the account pays.", pattern: signedForm},
	"StatementEntry.result":       {values: entryResults},
	"StatementEntry.balance":      {doc: "The balance after this entry.", pattern: signedForm},
	"StatementEntry.available":    {doc: "The available amount after this entry. It is unlimited for a company account, and empty in a statement by effective date.", pattern: `^(-?(0|[1-9][0-9]*)|unlimited)?$`},

	"TransferStep.time":       {doc: "When the row was written, by the bank's clock."},
	"TransferStep.id":         {doc: "The transfer's key. It is empty in a row that only stores text."},
	"TransferStep.from":       {doc: "The number of the payer's account. It is empty if the row moves no money."},
	"TransferStep.to":         {doc: "The number of the payee's account. It is empty if the row moves no money."},
	"TransferStep.amount":     {doc: "The amount in minor units. It is empty if the row moves no money."},
	"TransferStep.kind":       {values: stepKinds},
	"TransferStep.outcome":    {values: stepOutcomes},
	"TransferStep.position":   {doc: "The position of the row within its log entry."},
	"TransferStep.written_by": {doc: "Present if the cluster inherited the row in a split: the name of the cluster that wrote it."},
	"TransferStep.later":      {doc: "True if the row continues the transfer of the row before it."},
	"TransferStep.epoch":      {doc: "The number of the last audit before the row."},

	"time_zone":         {doc: "The time zone of the days."},
	"currencies":        {doc: "The report of each currency."},
	"opening_debit":     {doc: "The balance before the period, if the account had paid more than it had received.", pattern: unsignedForm},
	"opening_credit":    {doc: "The balance before the period, if the account had received more than it had paid.", pattern: unsignedForm},
	"debits":            {pattern: unsignedForm},
	"credits":           {pattern: unsignedForm},
	"closing_debit":     {doc: "The balance after the period, if it is a debit.", pattern: unsignedForm},
	"closing_credit":    {doc: "The balance after the period, if it is a credit.", pattern: unsignedForm},
	"net_income":        {pattern: signedForm},
	"claims":            {pattern: signedForm},
	"owed_to_customers": {pattern: signedForm},
	"owed_gross":        {pattern: unsignedForm},
	"overdrawn":         {pattern: unsignedForm},
	"year_from":         {pattern: dayForm},

	"CompanyAccount.name":              {doc: "The account's name, which begins with @."},
	"CompanyAccount.type":              {values: accountTypes},
	"ChangeAccountRequest.max_balance": {pattern: `^(0|[1-9][0-9]*|none)$`},
	"OpenCompanyAccountRequest.name":   {pattern: companyForm},
	"OpenCompanyAccountRequest.type":   {doc: "Where reports show the account.", values: chosenTypes},
	"ChangeCompanyAccountRequest.type": {doc: "Where reports show the account.", values: chosenTypes},
	"ClosePeriodRequest.through":       {pattern: dayForm},
	"ReopenPeriodRequest.from":         {pattern: dayForm},
	"PeriodChange.action":              {values: periodActions},
	"AccountGroup.type":                {values: groupTypes},
	"GroupChange.type":                 {values: groupTypes},
	"SetGroupRequest.type":             {values: groupTypes},
	"TypeChange.previous":              {values: accountTypes},
	"TypeChange.type":                  {values: accountTypes},

	"TrialBalance.from":    {pattern: dayForm},
	"TrialBalance.to":      {pattern: dayForm},
	"IncomeStatement.from": {pattern: dayForm},
	"IncomeStatement.to":   {pattern: dayForm},
	"BalanceSheet.from":    {pattern: dayForm},
	"BalanceSheet.to":      {pattern: dayForm},
	"GroupPage.from":       {pattern: dayForm},
	"GroupPage.to":         {pattern: dayForm},
	"JournalPage.from":     {pattern: dayForm},
	"JournalPage.to":       {pattern: dayForm},

	"TrialBalanceLine.name":            {doc: "The name of the account or group."},
	"TrialBalanceLine.kind":            {values: lineKinds},
	"TrialBalanceLine.type":            {values: accountTypes},
	"IncomeStatementCurrency.revenue":  {doc: "What the revenue accounts received, minus what they paid back."},
	"IncomeStatementCurrency.expenses": {doc: "What the expense accounts paid, minus what they got back."},
	"BalanceSheetCurrency.assets":      {doc: "What the company has."},
	"BalanceSheetCurrency.liabilities": {doc: "What it owes, also to its customers."},
	"ReportSection.lines":              {doc: "The accounts and groups."},
	"ReportSection.total":              {doc: "The sum of the lines, without the subtotals.", pattern: signedForm},
	"ReportLine.name":                  {doc: "The name of the account or group."},
	"ReportLine.kind":                  {values: lineKinds},
	"ReportLine.amount":                {doc: "In minor units. It is positive on the type's usual side: for an asset with money in it, a debt, revenue that was earned, and a cost.", pattern: signedForm},
	"JournalPage.payments":             {doc: "The payments, in the order in which the bank recorded them."},
	"JournalPayment.key":               {doc: "The bank's identifier of the payment. GET /v1/transfers/{id} accepts it.", pattern: keyForm},
	"JournalPayment.committed_at":      {doc: "When the payment committed, by the bank's clocks."},
	"Posting.type":                     {values: accountTypes},
	"Posting.amount":                   {pattern: signedForm},

	"Audit.ok":          {doc: "True if the books balance in every currency."},
	"Audit.epoch":       {doc: "The audit's number, with which its closing balances are read."},
	"Audit.total":       {doc: "What the customers hold in the currency of the founding accounts.", pattern: signedForm},
	"Audit.expected":    {doc: "What the customers should hold in that currency, according to the company accounts.", pattern: signedForm},
	"Audit.posted":      {doc: "The share of total that is posted to accounts.", pattern: signedForm},
	"Audit.in_flight":   {doc: "total - posted: the money that was moving between clusters.", pattern: signedForm},
	"Audit.accounts":    {doc: "How many accounts were added up."},
	"Audit.retries":     {doc: "How many attempts had to be repeated."},
	"Audit.duration_us": {doc: "How long the audit took, in microseconds."},
	"Audit.shards":      {doc: "The share of each cluster."},
	"Audit.error":       {doc: "Present if the books do not balance."},

	"ClusterAudit.accounts":             {doc: "How many accounts the cluster has."},
	"ClusterAudit.accounts_by_currency": {doc: "How many accounts the cluster has in each currency. The empty key is the bank's unnamed currency."},
	"ClusterAudit.cut_index":            {doc: "The index in the cluster's Raft log at which the audit was taken."},
	"ClusterAudit.book_time_ns":         {doc: "The time that the cluster gives new entries, in Unix nanoseconds. Backups record it."},
	"ClusterAudit.inherited_rows":       {doc: "How many of cut_rows the cluster has in common with the one from which it was split."},
	"ClusterAudit.cut_rows":             {doc: "How many rows the cluster's history had at that index."},

	"EventWait.cluster":   {doc: "The cluster whose events wait."},
	"EventWait.waits_for": {doc: "The silent cluster."},
	"EventWait.needs":     {doc: "name: the name of an account, which allow_unnamed does without. details: something else, such as the hold of a capture."},

	"provisional":          {doc: "True if the time in at is not final, so the result can still change: it has not passed on the cluster, or a payment from before it is unfinished."},
	"PastTotal.accounts":   {doc: "How many customer accounts existed in this currency."},
	"PastTotal.customers":  {doc: "The sum of the customers' balances.", pattern: signedForm},
	"PastTotal.bank":       {doc: "The sum of the company accounts.", pattern: signedForm},
	"PastTotal.in_transit": {doc: "What had left one account and not arrived in the other; negative for the reverse. Absent for a single cluster.", pattern: signedForm},
	"opening_balance":      {pattern: signedForm},
	"closing_balance":      {pattern: signedForm},

	"CurrencyTotal.customers": {doc: "The sum of the customers' balances.", pattern: signedForm},
	"CurrencyTotal.bank":      {doc: "The sum of the company accounts. Over all clusters, customers + bank is zero.", pattern: signedForm},
	"CurrencyTotal.in":        {doc: "The credits in customers that were in progress between clusters.", pattern: signedForm},
	"CurrencyTotal.out":       {doc: "The debits in customers that were in progress between clusters.", pattern: signedForm},

	"PeriodTotal.date":     {doc: "The day, as YYYY-MM-DD.", pattern: dateForm},
	"PeriodTotal.start":    {doc: "The start of the period, in the requested time zone."},
	"PeriodTotal.payments": {doc: "How many payments paid includes."},
	"PeriodTotal.refunds":  {doc: "How many refunds refunded includes."},
	"PeriodTotal.paid":     {doc: "What customers paid to other customers. For an owner, what it received from them.", pattern: unsignedForm},
	"PeriodTotal.refunded": {doc: "What refunds returned of such payments.", pattern: unsignedForm},
	"PeriodTotal.volume":   {doc: "paid - refunded.", pattern: signedForm},
	"PeriodTotal.fees":     {doc: "What customers, or the owner, paid to @fees, minus what it returned.", pattern: signedForm},
	"PeriodTotal.top_ups":  {doc: "What customers, or the owner, received from @world.", pattern: unsignedForm},
	"PeriodTotal.payouts":  {doc: "What customers, or the owner, paid to @world.", pattern: unsignedForm},

	"PeriodTotal.to_company":   {doc: "What customers, or the owner, paid to company accounts other than @fx."},
	"PeriodTotal.from_company": {doc: "What they received from those accounts, refunds included."},
	"TypeTotals.asset":         {pattern: unsignedForm},
	"TypeTotals.liability":     {pattern: unsignedForm},
	"TypeTotals.equity":        {pattern: unsignedForm},
	"TypeTotals.revenue":       {pattern: unsignedForm},
	"TypeTotals.expense":       {pattern: unsignedForm},
	"TypeTotals.unclassified":  {pattern: unsignedForm},

	"BankStatus.shards":           {doc: "The clusters."},
	"BankStatus.error":            {doc: "Present if no server of some cluster responded."},
	"ClusterStatus.first_account": {doc: "The number of the cluster's first founding account, or 0 if it has none."},
	"parent":                      {doc: "The number of the cluster from which this one was split. Absent for a founding cluster."},
	"placement_version":           {doc: "The version of the table that assigns accounts to clusters. It starts at 1, and each split raises it by 1."},
	"BankStatus.split":            {doc: "Present while a cluster is being split."},
	"ClusterStatus.last_account":  {doc: "The number of the cluster's last founding account, or 0 if it has none."},
	"ClusterStatus.servers":       {doc: "The cluster's servers."},

	"ServerStatus.addr":              {doc: "The server's host and port."},
	"ServerStatus.role":              {values: serverRoles},
	"ServerStatus.commit":            {doc: "The index of the last log entry that the server knows to be committed."},
	"ServerStatus.applied":           {doc: "The index of the last log entry that the server has applied."},
	"ServerStatus.prepared":          {doc: "How many cross-cluster transfers are in progress."},
	"ServerStatus.hash":              {doc: "The hash of the server's state at applied."},
	"ServerStatus.up":                {doc: "True if the server responds and is ready."},
	"ServerStatus.note":              {doc: "Why the server is not serving."},
	"ServerStatus.version":           {doc: "The version of the server's program."},
	"ServerStatus.time_ahead_ns":     {doc: "How far the cluster's time is ahead of its servers' clocks, in nanoseconds. Only a leader reports it, and only above 5 seconds."},
	"ServerStatus.clock_jump_ns":     {doc: "A jump of the server's wall clock that it has not followed yet, in nanoseconds. It is negative for a jump back."},
	"ServerStatus.backup_ns":         {doc: "When the bank's last backup was taken, in Unix nanoseconds."},
	"ServerStatus.level":             {doc: "The format level of the cluster's data."},
	"ServerStatus.decimals_recorded": {doc: "True if the cluster has recorded the decimal places of its currencies. Absent below format level 2."},
	"ServerStatus.max_level":         {doc: "The highest format level that the server's program supports."},
	"ServerStatus.counters":          {doc: "Counters since the process started, by name."},
	"ServerStatus.placement_version": {doc: "The version of the server's placement table."},
	"ServerStatus.accounts":          {doc: "How many customer accounts the cluster has."},
	"ServerStatus.transfers":         {doc: "How many committed transfers the server has applied since the process started."},
	"ServerStatus.disk_bytes":        {doc: "The size of the server's data directory."},
	"ServerStatus.split":             {doc: "The unfinished split, as this server knows it."},

	"Forecast.cannot_tell":                 {doc: "Why there is no estimate: the sample is too small or incomplete, or could not be read."},
	"Forecast.sample":                      {doc: "How many of the newest payments were read."},
	"Forecast.since":                       {doc: "The commit time of the oldest of them."},
	"Forecast.cross_share":                 {doc: "The share of them that crosses clusters now, from 0 to 1."},
	"Forecast.splits":                      {doc: "One estimate for each cluster that can be split."},
	"Forecast.all":                         {doc: "The estimate for splitting each of several clusters once."},
	"SplitForecast.cluster":                {doc: "The cluster that is split."},
	"SplitForecast.cross_share":            {doc: "The share of payments that would cross clusters, from 0 to 1."},
	"SplitForecast.capacity":               {doc: "The payments a second that the bank could carry, as a multiple of what it can carry now."},
	"ClusterCapacity.accounts":             {doc: "How many customer accounts the cluster has."},
	"ClusterCapacity.transfers_per_second": {doc: "Committed transfers per second. A cross-cluster transfer counts on each of its clusters."},
	"ClusterCapacity.disk_bytes":           {doc: "The size of the largest data directory of the cluster's servers."},

	"SplitStatus.parent":    {doc: "The number of the cluster that is split."},
	"SplitStatus.child":     {doc: "The number of the new cluster."},
	"SplitStatus.stage":     {values: splitStages},
	"SplitStatus.learners":  {doc: "The servers of the new cluster."},
	"LearnerStatus.addr":    {doc: "The server's host and port."},
	"LearnerStatus.phase":   {doc: "How far the server is. Absent if that is not known.", values: learnerPhases},
	"LearnerStatus.percent": {doc: "How much the server has of the checkpoint while it is streaming, and then of the log."},
	"LearnerStatus.behind":  {doc: "How many log entries the server lacks."},
	"LearnerStatus.note":    {doc: "Why the server makes no progress."},

	"BankError.code":      {doc: "The kind of failure, such as unavailable or violation."},
	"BankError.message":   {doc: "A description for people. The wording can change."},
	"BankError.phase":     {doc: "The step that failed."},
	"BankError.retryable": {doc: "True if the same request may succeed later."},
	"BankError.hint":      {doc: "A command that an operator can run next."},
	"BankError.id":        {doc: "The key of the transfer concerned."},
}

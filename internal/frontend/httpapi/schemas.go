package httpapi

import (
	"cmp"
	"math"
	"reflect"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"raftbank/api"
	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/serverapi/errcode"
	"raftbank/internal/serverapi/opsapi"
)

const schemaPrefix = "#/components/schemas/"

// schemaNames has the name and the description of each Go type in the OpenAPI document. The name
// becomes a class in callers' programs: a request body ends in Request, and a page in Page.
var schemaNames = map[reflect.Type]struct{ name, doc string }{
	reflect.TypeFor[opening]():                {"OpenAccountRequest", "The settings of a new account."},
	reflect.TypeFor[settings]():               {"ChangeAccountRequest", "The settings to change. Omitted settings keep their values."},
	reflect.TypeFor[accountAnswer]():          {"Account", "An account with its balances and settings."},
	reflect.TypeFor[client.AccountInfo]():     {"AccountSummary", "An account in a list."},
	reflect.TypeFor[accountsAnswer]():         {"AccountPage", "A page of accounts."},
	reflect.TypeFor[client.Actor]():           {"Actor", "Who made a change."},
	reflect.TypeFor[client.AccountChange]():   {"AccountChange", "One version of an account's settings. Version 0 is the opening."},
	reflect.TypeFor[changesAnswer]():          {"AccountChangePage", "A page of an account's changes."},
	reflect.TypeFor[client.ChangedAccount]():  {"ChangedAccount", "An account with the version that an event created."},
	reflect.TypeFor[erasedAnswer]():           {"AccountErasure", "What the erasure of all text about an account has covered."},
	reflect.TypeFor[erasureRequest]():         {"ErasureRequest", "The accounts whose text to erase."},
	reflect.TypeFor[erasureAnswer]():          {"Erasure", "What the erasure of all text about several accounts has covered."},
	reflect.TypeFor[client.ErasedText]():      {"ErasedText", "The transfer, hold or account whose text was erased."},
	reflect.TypeFor[client.EventWait]():       {"EventWait", "Why the events of a working cluster are delayed."},
	reflect.TypeFor[currencyAnswer]():         {"Currency", "How the bank writes the amounts of a currency."},
	reflect.TypeFor[bank.Entry]():             {"StatementEntry", "One change of an account."},
	reflect.TypeFor[bank.Statement]():         {"StatementPage", "A page of an account's statement."},
	reflect.TypeFor[order]():                  {"TransferRequest", "A transfer to send."},
	reflect.TypeFor[bank.Part]():              {"TransferPart", "One movement of money within a transfer."},
	reflect.TypeFor[bank.Condition]():         {"Condition", "Bounds on an account's balance just before a payment. It needs min or max. Equal bounds require that balance."},
	reflect.TypeFor[bank.StoredCondition]():   {"StoredCondition", "A condition with which a payment was sent."},
	reflect.TypeFor[transferAnswer]():         {"Transfer", "A transfer and its outcome."},
	reflect.TypeFor[bank.OtherPayment]():      {"OtherPayment", "A further payment under an ambiguous id."},
	reflect.TypeFor[client.Money]():           {"Money", "An amount in minor units of a currency."},
	reflect.TypeFor[bank.Step]():              {"TransferStep", "One row that a cluster has recorded about a transfer."},
	reflect.TypeFor[refundOrder]():            {"RefundRequest", "A refund of a payment. It has exactly one of amount, total, amounts and all."},
	reflect.TypeFor[bank.RefundLimit]():       {"RefundLimit", "What can be refunded of a payment, as one figure."},
	reflect.TypeFor[bank.RefundSummary]():     {"RefundSummary", "A refund in the list of its payment."},
	reflect.TypeFor[transfersAnswer]():        {"TransferPage", "A page of the transfers that a search has found."},
	reflect.TypeFor[foundHoldsAnswer]():       {"HoldSearchPage", "A page of the holds that a search has found."},
	reflect.TypeFor[bank.Summary]():           {"TransferSummary", "Who pays how much, or would if the transfer committed. Parts between two company accounts count only if it has no others."},
	reflect.TypeFor[bank.OwnerShare]():        {"OwnerShare", "How a transfer changes one owner's balances, in minor units of its summary's currency."},
	reflect.TypeFor[totalsAnswer]():           {"PaymentTotals", "The totals of the payments of some days."},
	reflect.TypeFor[client.PeriodTotal]():     {"PeriodTotal", "The totals of one period in one currency, in minor units."},
	reflect.TypeFor[batchDocument]():          {"BatchRequest", "Independent transfers to send together."},
	reflect.TypeFor[line]():                   {"BatchTransfer", "A transfer in a batch."},
	reflect.TypeFor[batchResults]():           {"BatchResult", "The outcomes of the transfers of a batch."},
	reflect.TypeFor[holdOrder]():              {"HoldRequest", "A hold to place."},
	reflect.TypeFor[captureOrder]():           {"CaptureRequest", "A payment from a hold."},
	reflect.TypeFor[adjustmentOrder]():        {"AdjustmentRequest", "A change of a hold's amount. It has exactly one of increase and decrease."},
	reflect.TypeFor[bank.Adjustment]():        {"Adjustment", "An accepted change of a hold's amount."},
	reflect.TypeFor[holdExtension]():          {"HoldExtensionRequest", "A later expiry for a hold."},
	reflect.TypeFor[bank.Hold]():              {"Hold", "Money that is set aside for a payee."},
	reflect.TypeFor[holdsAnswer]():            {"HoldPage", "A page of holds."},
	reflect.TypeFor[bank.Event]():             {"Event", "Something that happened in the bank."},
	reflect.TypeFor[bank.Events]():            {"EventPage", "A page of the event feed."},
	reflect.TypeFor[client.Chart]():           {"Chart", "The company's accounts, and the state of its periods."},
	reflect.TypeFor[client.CompanyAccount]():  {"CompanyAccount", "One of the company accounts. It takes every currency, and has no limit."},
	reflect.TypeFor[client.TypeTotals]():      {"TypeTotals", "Amounts in minor units, by the present types of company accounts."},
	reflect.TypeFor[client.TypeChange]():      {"TypeChange", "A change of a company account's type."},
	reflect.TypeFor[client.PeriodChange]():    {"PeriodChange", "A close through a day, or a reopening from one."},
	reflect.TypeFor[companyOpening]():         {"OpenCompanyAccountRequest", "A company account to open."},
	reflect.TypeFor[companySettings]():        {"ChangeCompanyAccountRequest", "The new settings of a company account. At least one is required."},
	reflect.TypeFor[client.AccountGroup]():    {"AccountGroup", "A group of customers' accounts that the chart stores."},
	reflect.TypeFor[client.GroupChange]():     {"GroupChange", "A change of the chart's groups."},
	reflect.TypeFor[groupSettings]():          {"SetGroupRequest", "The type of a group of customers' accounts."},
	reflect.TypeFor[zoneSetting]():            {"TimeZoneRequest", "The bank's time zone."},
	reflect.TypeFor[periodClosing]():          {"ClosePeriodRequest", "A period to lock."},
	reflect.TypeFor[periodReopening]():        {"ReopenPeriodRequest", "A period to unlock."},
	reflect.TypeFor[datedBalanceAnswer]():     {"DatedBalance", "An account's balance at the end of a day, by effective date."},
	reflect.TypeFor[client.TrialBalance]():    {"TrialBalance", "Every account's movements in a period, and its balances before and after."},
	reflect.TypeFor[client.TrialCurrency]():   {"TrialBalanceCurrency", "The trial balance of one currency."},
	reflect.TypeFor[client.TrialLine]():       {"TrialBalanceLine", "An account or a group of accounts, with amounts in minor units."},
	reflect.TypeFor[client.TrialSums]():       {"TrialBalanceTotal", "The sums of the columns of a trial balance, in minor units."},
	reflect.TypeFor[client.IncomeStatement](): {"IncomeStatement", "What the company earned and spent in a period."},
	reflect.TypeFor[client.IncomeCurrency]():  {"IncomeStatementCurrency", "The income statement of one currency."},
	reflect.TypeFor[client.BalanceSheet]():    {"BalanceSheet", "What the company has and owes at the end of a day."},
	reflect.TypeFor[client.BalanceCurrency](): {"BalanceSheetCurrency", "The balance sheet of one currency."},
	reflect.TypeFor[client.ReportSection]():   {"ReportSection", "The lines of one type of account, and their total."},
	reflect.TypeFor[client.ReportLine]():      {"ReportLine", "An account or a group with one amount."},
	reflect.TypeFor[client.GroupPage]():       {"GroupPage", "A page of the accounts in a group."},
	reflect.TypeFor[client.JournalPage]():     {"JournalPage", "A page of the journal."},
	reflect.TypeFor[client.JournalPayment]():  {"JournalPayment", "A committed payment with its postings."},
	reflect.TypeFor[client.Posting]():         {"Posting", "One side of one part of a payment."},
	reflect.TypeFor[client.Audit]():           {"Audit", "The totals of all accounts at one consistent point in time."},
	reflect.TypeFor[api.ShardAudit]():         {"ClusterAudit", "One cluster's share of an audit."},
	reflect.TypeFor[api.Total]():              {"CurrencyTotal", "The sum of all balances in one currency."},
	reflect.TypeFor[pastAuditAnswer]():        {"PastAudit", "The totals of all accounts at a past time."},
	reflect.TypeFor[api.PastShard]():          {"ClusterPastAudit", "One cluster's share of the audit of a past time."},
	reflect.TypeFor[api.PastTotal]():          {"PastTotal", "The sum of all balances in one currency at a past time."},
	reflect.TypeFor[inTransit]():              {"TransferInTransit", "A transfer that only some of its clusters had posted."},
	reflect.TypeFor[closedAccount]():          {"ClosingBalance", "An account's balance at the time of an audit."},
	reflect.TypeFor[closingAnswer]():          {"ClosingBalancePage", "A page of the closing balances of an audit."},
	reflect.TypeFor[statusAnswer]():           {"BankStatus", "The state of all clusters and servers."},
	reflect.TypeFor[opsapi.ShardStatus]():     {"ClusterStatus", "The state of one cluster."},
	reflect.TypeFor[opsapi.ServerStatus]():    {"ServerStatus", "The state of one server."},
	reflect.TypeFor[opsapi.StorageStatus]():   {"StorageStatus", "Damage to one server's data, and the progress of its scrub."},
	reflect.TypeFor[opsapi.RowRange]():        {"RowRange", "Consecutive rows of a cluster's history."},
	reflect.TypeFor[opsapi.BrokenLink]():      {"BrokenLink", "One server cannot connect to another."},
	reflect.TypeFor[opsapi.InDoubtTransfer](): {"TransferInDoubt", "A transfer between clusters that is prepared and not finished."},
	reflect.TypeFor[clustersAnswer]():         {"ClusterList", "The load and size of all clusters."},
	reflect.TypeFor[opsapi.ClusterCapacity](): {"ClusterCapacity", "The load and size of one cluster."},
	reflect.TypeFor[client.Forecast]():        {"Forecast", "What a split would give, assuming payments in batches and new machines for the new cluster."},
	reflect.TypeFor[api.SplitForecast]():      {"SplitForecast", "The whole bank after a split."},
	reflect.TypeFor[opsapi.SplitStatus]():     {"SplitStatus", "A split that is under way: a new cluster takes over half of a cluster's accounts."},
	reflect.TypeFor[api.LearnerStatus]():      {"LearnerStatus", "The progress of a new cluster's server, which copies the data of the cluster that is split."},
	reflect.TypeFor[client.Error]():           {"BankError", "Why a status is incomplete, or why an audit has failed."},
	reflect.TypeFor[Problem]():                {"Problem", "An error (RFC 9457)."},
}

// schemaName is the library's hook for the names of schemas.
func schemaName(t reflect.Type, hint string) string {
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	return cmp.Or(schemaNames[t].name, huma.DefaultSchemaNamer(t, hint))
}

// valueSet is a list of string values. The document has it as a schema, from which generators make
// constants. Requests refer to that schema. In a response the field is a plain string that lists
// the values as x-extensible-enum, because generated enums reject values that are added later.
type valueSet struct {
	name, doc string
	values    []string
	final     bool // no value will ever be added, so responses refer to the schema too
}

// The value sets.
var (
	accountStates  = &valueSet{name: "AccountState", doc: "What an account allows.", values: strings.Fields("open no_debits no_credits frozen closed")}
	transferStates = &valueSet{name: "TransferStatus", doc: "The outcome of a transfer.", values: strings.Fields("committed aborted in-doubt unknown")}
	holdStates     = &valueSet{name: "HoldStatus", doc: "Whether a hold is active.", values: strings.Fields("held ended declined cancelled")}
	abortReasons   = &valueSet{name: "AbortReason", doc: "Why a transfer was aborted.", values: append(refusals(), codeIDConflict, string(client.ReasonDeclined))}
	entryResults   = &valueSet{name: "StatementEntryResult", doc: "What a statement entry did.", values: strings.Fields("opening posted reserved announced released held hold_ended hold_adjusted hold_lowered")}
	stepKinds      = &valueSet{name: "TransferStepKind", doc: "What a cluster recorded.", values: strings.Fields("intra prepare commit abort tombstone erase moved")}
	stepOutcomes   = &valueSet{name: "TransferStepOutcome", doc: "A cluster's vote or decision.", values: strings.Fields("committed yes no aborted moved")}
	eventTypes     = &valueSet{name: "EventType", doc: "What an event reports.", values: strings.Fields("committed hold_placed hold_extended hold_ended account_opened account_changed text_erased hold_adjusted")}
	holdEnds       = &valueSet{name: "HoldEnd", doc: "Why a hold ended.", values: strings.Fields("captured released expired")}
	accountTypes   = &valueSet{name: "AccountType", doc: "Where reports show an account.", values: strings.Fields("asset liability equity revenue expense unclassified")}
	chosenTypes    = &valueSet{name: "CompanyAccountType", doc: "A type that a company account can be given.", values: strings.Fields("asset liability equity revenue expense")}
	lineKinds      = &valueSet{name: "ReportLineKind", doc: "What a line of a report stands for.", values: strings.Fields("company group customer in_transit earnings year_earnings subtotal overdrawn overpaid")}
	groupTypes     = &valueSet{name: "GroupType", doc: "Where reports show a group of customers' accounts.", values: strings.Fields("asset liability")}
	periodActions  = &valueSet{name: "PeriodAction", doc: "What was done to a period.", values: strings.Fields("closed reopened")}
	serverRoles    = &valueSet{name: "ServerRole", doc: "A server's role in its cluster.", values: strings.Fields("leader follower candidate learner unknown")}
	splitStages    = &valueSet{name: "SplitStage", doc: "How far a split is.", values: strings.Fields("planned copying handover cancelled")}
	learnerPhases  = &valueSet{name: "LearnerPhase", doc: "How far a new server is.", values: strings.Fields("waiting streaming learner caught_up promoted")}
	problemCodes   = &valueSet{name: "ProblemCode", doc: "Identifies an error.", values: errcode.Codes()}
	appliedAnswers = &valueSet{name: "ProblemApplied", doc: "Whether a failed request moved money.", values: []string{errcode.AppliedNo, errcode.AppliedYes, errcode.AppliedUnknown}, final: true}
	retryAnswers   = &valueSet{name: "ProblemRetry", doc: "What to do after an error.", values: []string{errcode.RetrySame, errcode.RetryNew, errcode.RetryNo}, final: true}
)

// describeSchemas completes the schemas that the library has derived from the Go types.
func describeSchemas(registry huma.Registry) {
	all := registry.Map()
	for t, named := range schemaNames {
		s := registry.Schema(t, false, "")
		s.Description = named.doc
		request := s.AdditionalProperties == false
		for name, p := range s.Properties {
			f := lookUpField(named.name, name)
			p.Description = cmp.Or(p.Description, f.doc)
			p.Pattern = cmp.Or(f.pattern, p.Pattern)
			if f.pattern != "" {
				p.MinLength = nil // the pattern decides
			}
			if name == "amounts" { // a field's rule describes the list, not its items
				p.Items.Pattern, p.Items.MaxLength = unsignedForm, new(39)
			}
			if named.name == "ErasureRequest" {
				p.Items.Pattern, p.Items.MaxLength = accountForm, new(64)
			}
			p.Nullable = p.Nullable && !request // decode refuses null
			describeInteger(p)
			markAmount(named.name+"."+name, p)
			switch {
			case name == "metadata" && p.Type == huma.TypeObject:
				s.Properties[name] = &huma.Schema{Ref: schemaPrefix + "Metadata"}
			case f.values != nil:
				s.Properties[name] = f.values.describe(all, p, request)
			}
		}
	}
	all["Metadata"] = &huma.Schema{Type: huma.TypeObject, AdditionalProperties: &huma.Schema{Type: huma.TypeString},
		Description: "Your own string keys and values. The metadata of an account may take up to 1,024 bytes as JSON; for a transfer or hold, that limit includes the id, reference and date."}
}

// describe adds the set to the schemas, and returns the schema of a field that has these values.
func (v *valueSet) describe(all map[string]*huma.Schema, field *huma.Schema, request bool) *huma.Schema {
	set := &huma.Schema{Type: huma.TypeString, Description: v.doc}
	for _, value := range v.values {
		set.Enum = append(set.Enum, value)
	}
	all[v.name] = set
	if request || v.final {
		return &huma.Schema{Ref: schemaPrefix + v.name, Description: field.Description}
	}
	// The library drops a schema to which nothing refers.
	known := map[string]any{"x-extensible-enum": v.values, "x-known-values": &huma.Schema{Ref: schemaPrefix + v.name}}
	return &huma.Schema{Type: huma.TypeString, Extensions: known,
		Description: cmp.Or(field.Description, v.doc) + " Known values (" + v.name + "): " + strings.Join(v.values, ", ") + ". Later versions may add values."}
}

// describeInteger corrects the library's formats: a uint32 does not fit into an int32, and a small
// number such as a limit should not need a 64-bit type.
func describeInteger(s *huma.Schema) {
	switch {
	case s.Type != huma.TypeInteger:
	case s.Maximum != nil && *s.Maximum <= math.MaxInt32:
		s.Format = "int32"
	case s.Format == "int32" && s.Minimum != nil:
		s.Format, s.Maximum = "int64", new(float64(math.MaxUint32))
	}
}

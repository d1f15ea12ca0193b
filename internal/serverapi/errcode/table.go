package errcode

import (
	"maps"
	"slices"
)

// Recorded says whether an answer uses up the id of its request.
type Recorded uint8

// Values of Recorded.
const (
	RecordedNo      Recorded = iota // the answer is not a final refusal, or it follows from the request alone
	RecordedYes                     // by the ledger, or with a tombstone if the client finds the cause
	RecordedInRange                 // likewise, except for an account number that the bank can never have
)

// Values of Row.Applied.
const (
	AppliedNo      = "no"      // it has not moved money, and never will
	AppliedYes     = "yes"     // the id has moved money
	AppliedUnknown = "unknown" // this request or an earlier copy may have been applied
)

// Values of Row.Retry.
const (
	RetrySame = "same_id" // send the same request again, with the same id
	RetryNew  = "new_id"  // the id is used up, so the request never commits
	RetryNo   = "no"      // the same request will fail again
)

// Row is what all answers with one code have in common.
type Row struct {
	Recorded Recorded
	Applied  string
	Retry    string
	Status   int // the HTTP status code
	Title    string
}

// Of returns the row of an HTTP error code or a refusal reason, or the zero Row.
func Of[Code ~string](code Code) Row { return table[string(code)] }

// Codes returns every code, sorted.
func Codes() []string { return slices.Sorted(maps.Keys(table)) }

// Known reports whether the table has the code.
func (r Row) Known() bool { return r.Status != 0 }

// Final reports whether the answer promises that the request never commits under its id.
func (r Row) Final() bool { return r.Retry == RetryNew }

// UsesUpID reports whether the answer may be given only once the bank has recorded the id.
func (r Row) UsesUpID() bool { return r.Recorded != RecordedNo }

// MayBeUnrecorded reports whether the answer is a final refusal that can leave its id unused.
func (r Row) MayBeUnrecorded() bool { return r.Final() && r.Recorded != RecordedYes }

// Overtaken returns the row for a refused change without an id, of which an earlier copy may have
// been applied before another change replaced it.
func (r Row) Overtaken() Row {
	return Row{RecordedNo, AppliedUnknown, RetryNo, r.Status, r.Title}
}

var table = map[string]Row{
	"insufficient_funds": {RecordedYes, AppliedNo, RetryNew, 422, "Insufficient funds"},
	"account_closed":     {RecordedYes, AppliedNo, RetryNew, 422, "An account is closed"},
	"overflow":           {RecordedYes, AppliedNo, RetryNew, 422, "The payee's balance would exceed the maximum"},
	"cancelled":          {RecordedYes, AppliedNo, RetryNew, 422, "The payment was called off"},
	"timed_out":          {RecordedYes, AppliedNo, RetryNew, 422, "The transfer timed out and was aborted"},
	"bad_currency":       {RecordedYes, AppliedNo, RetryNew, 422, "An account has a different currency"},
	"no_debits":          {RecordedYes, AppliedNo, RetryNew, 422, "The account does not allow outgoing payments"},
	"max_balance":        {RecordedYes, AppliedNo, RetryNew, 422, "The payee would exceed its maximum balance"},
	"condition_failed":   {RecordedYes, AppliedNo, RetryNew, 422, "A balance did not meet the payment's condition"},
	"no_credits":         {RecordedYes, AppliedNo, RetryNew, 422, "The account does not allow incoming payments"},
	"too_many_shards":    {RecordedYes, AppliedNo, RetryNew, 422, "A transfer over more than two clusters needs a finished upgrade"},
	"payers_apart":       {RecordedYes, AppliedNo, RetryNew, 422, "A transfer with payers on several clusters needs a finished upgrade"},
	"full":               {RecordedYes, AppliedNo, RetryNew, 422, "The limit on active holds or accounts is reached"},
	"no_hold":            {RecordedYes, AppliedNo, RetryNew, 422, "The hold has ended or does not exist"},
	"hold_exceeded":      {RecordedYes, AppliedNo, RetryNew, 422, "The capture exceeds the amount still held"},
	"no_payment":         {RecordedYes, AppliedNo, RetryNew, 422, "The payment does not exist or has not committed"},
	"not_refundable":     {RecordedYes, AppliedNo, RetryNew, 422, "The transfer cannot be refunded"},
	"refund_exceeded":    {RecordedYes, AppliedNo, RetryNew, 422, "The refund exceeds what is left of the payment"},
	"partial_exchange":   {RecordedYes, AppliedNo, RetryNew, 422, "A payment in several currencies can only be refunded whole"},
	"too_many_refunds":   {RecordedYes, AppliedNo, RetryNew, 422, "The limit on partial refunds of the payment is reached"},
	"period_locked":      {RecordedYes, AppliedNo, RetryNew, 422, "The effective date is in a closed period"},
	"bad_refund":         {RecordedYes, AppliedNo, RetryNew, 422, "The refund does not match the payment"},
	"no_account":         {RecordedInRange, AppliedNo, RetryNew, 422, "An account does not exist"},
	"same_account":       {RecordedNo, AppliedNo, RetryNew, 422, "An account cannot pay itself"},
	"bad_amount":         {RecordedNo, AppliedNo, RetryNew, 422, "Invalid amount"},
	"bad_parts":          {RecordedNo, AppliedNo, RetryNew, 422, "The parts cannot be combined in one transfer"},

	"invalid_request":        {RecordedNo, AppliedNo, RetryNo, 400, "Invalid request"},
	"unauthorized":           {RecordedNo, AppliedUnknown, RetryNo, 401, "A valid token is required"},
	"forbidden":              {RecordedNo, AppliedUnknown, RetryNo, 403, "Not allowed"},
	"no_such_path":           {RecordedNo, AppliedNo, RetryNo, 404, "Path not found"},
	"account_not_found":      {RecordedNo, AppliedNo, RetryNo, 404, "Account not found"},
	"hold_not_found":         {RecordedNo, AppliedUnknown, RetryNo, 404, "Hold not found"},
	"currency_not_found":     {RecordedNo, AppliedNo, RetryNo, 404, "Currency not found"},
	"transfer_not_found":     {RecordedNo, AppliedUnknown, RetryNo, 404, "Transfer not found"},
	"audit_not_found":        {RecordedNo, AppliedNo, RetryNo, 404, "Audit not found"},
	"method_not_allowed":     {RecordedNo, AppliedNo, RetryNo, 405, "Method not allowed"},
	"not_acceptable":         {RecordedNo, AppliedNo, RetryNo, 406, "No acceptable media type"},
	"request_too_slow":       {RecordedNo, AppliedUnknown, RetrySame, 408, "The request did not arrive in time"},
	"id_conflict":            {RecordedNo, AppliedNo, RetryNo, 409, "The id was already used for a different transfer"},
	"hold_ambiguous":         {RecordedNo, AppliedUnknown, RetryNo, 409, "More than one hold has this id"},
	"payment_ambiguous":      {RecordedNo, AppliedUnknown, RetryNo, 409, "More than one payment has this id"},
	"amount_ambiguous":       {RecordedNo, AppliedUnknown, RetryNo, 409, "The amount of the refund has several readings"},
	"committed":              {RecordedNo, AppliedYes, RetryNo, 409, "The transfer has already committed"},
	"reference_differs":      {RecordedNo, AppliedYes, RetryNo, 409, "The id has already paid with another reference or date"},
	"hold_not_placed":        {RecordedNo, AppliedUnknown, RetrySame, 409, "The hold has not been placed yet"},
	"other_settings":         {RecordedNo, AppliedNo, RetryNo, 409, "The existing settings or their version are different"},
	"not_empty":              {RecordedNo, AppliedNo, RetryNo, 409, "The account is not empty"},
	"other_bank":             {RecordedNo, AppliedNo, RetryNo, 410, "The event position belongs to another bank, or follows lost events"},
	"precondition_failed":    {RecordedNo, AppliedUnknown, RetryNo, 412, "The If-Match condition is not met"},
	"request_too_large":      {RecordedNo, AppliedNo, RetryNo, 413, "The request is too large"},
	"unsupported_media_type": {RecordedNo, AppliedNo, RetryNo, 415, "Unsupported content type"},
	"too_many_requests":      {RecordedNo, AppliedUnknown, RetrySame, 429, "Too many concurrent requests"},
	"headers_too_large":      {RecordedNo, AppliedUnknown, RetryNo, 431, "The request headers are too large"},
	"internal":               {RecordedNo, AppliedUnknown, RetrySame, 500, "Internal server error"},
	"violation":              {RecordedNo, AppliedUnknown, RetryNo, 500, "A consistency check failed"},
	"configurations_differ":  {RecordedNo, AppliedUnknown, RetrySame, 503, "This server's configuration does not match the bank's"},
	"unavailable":            {RecordedNo, AppliedUnknown, RetrySame, 503, "The service is unavailable"},
	"outcome_unknown":        {RecordedNo, AppliedUnknown, RetrySame, 504, "The outcome is not known yet"},
}

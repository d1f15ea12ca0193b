package report

import (
	"time"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/serverapi/opsapi"
	"raftbank/internal/storage/proof"
)

// Step is one event in the trace of a transfer.
type Step struct {
	AtUs  int64  `json:"at_us"` // since the client began
	Actor string `json:"actor"` // "client", "C1"
	Text  string `json:"text"`
	Kind  string `json:"kind,omitempty"`  // sent, voted_yes, voted_no or refused; absent for other steps
	Times int    `json:"times,omitempty"` // how often the step was repeated, the last time at AtUs
}

// Part is one movement of money. From and To are the names of the accounts, if they have any.
type Part struct {
	From     string `json:"from"`
	To       string `json:"to"`
	Amount   string `json:"amount"`
	Currency string `json:"currency,omitempty"`
}

// Transfer is the outcome of one transfer.
type Transfer struct {
	ID        string         `json:"id"`
	SentID    string         `json:"sent_id,omitempty"` // the user's own id, from which ID is derived
	From      string         `json:"from"`
	To        string         `json:"to"`
	Amount    string         `json:"amount"`
	Currency  string         `json:"currency,omitempty"`
	Parts     []Part         `json:"parts,omitempty"`   // of a transfer with several
	Total     []client.Money `json:"total,omitempty"`   // for a committed payment with several parts, what its accounts pay net, by currency
	Kind      client.Kind    `json:"kind"`              // intra within a cluster, cross between clusters, or refused by the client
	Outcome   client.Outcome `json:"outcome,omitempty"` // absent if there is none; Error then says why
	Reason    client.Reason  `json:"reason,omitempty"`
	Detail    string         `json:"detail,omitempty"` // the reason as a sentence with its numbers
	Available string         `json:"available,omitempty"`
	AlreadyNs int64          `json:"already_ns,omitempty"` // when an earlier command decided the transfer
	LatencyUs int64          `json:"latency_us"`
	Steps     []Step         `json:"steps,omitempty"`
	Error     *client.Error  `json:"error,omitempty"`
	Requested string         `json:"requested,omitempty"` // what a hold or its decrease asked for, if less was applied
	All       bool           `json:"all,omitempty"`       // true for a transfer of everything available, whose Amount is "all" unless it committed
	// CommittedAt is the commit time, by the bank's clocks.
	CommittedAt time.Time `json:"committed_at,omitzero"`
	// RefundOf is the id of the payment that a refund pays back. Refundable is what is left of it, if
	// the refund was refused for exceeding that.
	RefundOf           string          `json:"refund_of,omitempty"`
	Refundable         string          `json:"refundable,omitempty"`           // after refund_exceeded, what is left of the payment
	NotRefunded        []Part          `json:"not_refunded,omitempty"`         // without --company-parts, what is left of the parts between two company accounts
	CompanyAmounts     []client.Amount `json:"company_amounts,omitempty"`      // the amounts by part that pay back only this refund's share of those parts
	DatedBeforePayment string          `json:"dated_before_payment,omitempty"` // the payment's day, if the refund's effective date is earlier
	TextDiffers        bool            `json:"text_differs,omitempty"`         // true for a retry with other text than is stored
	Stored             *client.Note    `json:"stored,omitempty"`               // the text that counts in that case
	// EffectiveDate and Overdraw are as in client.Transfer.
	EffectiveDate string `json:"effective_date,omitempty"`
	Overdraw      bool   `json:"overdraw,omitempty"`
	Forced        bool   `json:"forced,omitempty"` // it was sent with force
}

// LatencyUs summarises latencies in microseconds.
type LatencyUs struct {
	Mean float64 `json:"mean"`
	P50  int64   `json:"p50"`
	P95  int64   `json:"p95"`
	P99  int64   `json:"p99"`
	P999 int64   `json:"p999"`
	Max  int64   `json:"max"`
}

// FileTransfer summarises a file of transfers.
type FileTransfer struct {
	Batch       string         `json:"batch"`
	Total       int            `json:"total"`     // lines
	Committed   int            `json:"committed"` // by this run
	Aborted     map[string]int `json:"aborted"`   // by this run
	Unavailable int            `json:"unavailable"`
	Unknown     int            `json:"unknown"`
	NotSent     int            `json:"not_sent,omitempty"` // because the run was interrupted
	// Paid has the sums of the lines that this run committed. It is absent if a concurrent run sent
	// some, because a line that both sent at once may count in both.
	Paid             []CurrencyTotal `json:"paid,omitempty"`              // by this run; absent if another ran concurrently
	BatchPaid        []CurrencyTotal `json:"batch_paid,omitempty"`        // by all runs, if there were others
	AlreadyCommitted int             `json:"already_committed,omitempty"` // by earlier or concurrent runs of the batch
	AlreadyAborted   int             `json:"already_aborted,omitempty"`

	ServerLines int               `json:"server_lines,omitempty"` // skipped lines of a course file that fail servers
	ElapsedMs   int64             `json:"elapsed_ms"`
	TPS         float64           `json:"tps"`
	LatencyUs   LatencyUs         `json:"latency_us,omitzero"` // absent: nothing was measured
	Kinds       []KindPerformance `json:"kinds,omitempty"`
	Unknowns    []string          `json:"unknown_ids,omitempty"`   // the first 1,000
	BadLines    []string          `json:"bad_lines,omitempty"`     // the first 1,000
	Refused     []string          `json:"refused_lines,omitempty"` // the first 1,000
	Error       *client.Error     `json:"error,omitempty"`

	Reading
	QueryLines int      `json:"query_lines,omitempty"`      // skipped balance queries of a course file
	Unfinished []string `json:"unfinished_lines,omitempty"` // the first 1,000 that are unavailable or unknown
	// With --dry-run.
	DryRun  bool              `json:"dry_run,omitempty"`
	Preview []PlannedTransfer `json:"preview,omitempty"` // the first ten lines of a dry run
	Totals  []CurrencyTotal   `json:"totals,omitempty"`  // of the lines that would be sent
}

// KindPerformance has the metrics of one kind of request.
type KindPerformance struct {
	Kind        string         `json:"kind"`
	Committed   int            `json:"committed"`
	Aborted     map[string]int `json:"aborted"`
	Unavailable int            `json:"unavailable"`
	Unknown     int            `json:"unknown"`
	TPS         float64        `json:"tps"`
	LatencyUs   LatencyUs      `json:"latency_us,omitzero"` // absent: nothing was measured
}

// Performance is what a client server has measured since its start or the last reset.
type Performance struct {
	Client    string            `json:"client"` // address of the client server, or "session"
	Loop      string            `json:"loop"`   // closed if each transfer waits for the previous answer, otherwise open
	SinceMs   int64             `json:"since_ms"`
	Kinds     []KindPerformance `json:"kinds"`
	Total     KindPerformance   `json:"total"`
	BusyMs    int64             `json:"busy_ms"` // time with a transfer in flight, on which throughput is based
	Error     *client.Error     `json:"error,omitempty"`
	Reachable bool              `json:"reachable"`
}

// Performances is what the running client servers have measured.
type Performances struct {
	Clients []Performance `json:"clients"`
	Error   *client.Error `json:"error,omitempty"`
}

// Version identifies the build of this program.
type Version struct {
	Version  string `json:"version"`
	Go       string `json:"go"`
	Platform string `json:"platform"` // operating system and processor
	Revision string `json:"revision,omitempty"`
}

// ConfigCluster is one cluster of the effective configuration.
type ConfigCluster struct {
	Shard   int                  `json:"shard"`
	Cluster string               `json:"cluster"`
	First   string               `json:"first_account"`
	Last    string               `json:"last_account"`
	Servers []client.SplitServer `json:"servers"`
}

// Config is the effective configuration.
type Config struct {
	OpeningBalance string          `json:"opening_balance"`
	Total          string          `json:"total"` // of the founding accounts' opening balances
	Clusters       []ConfigCluster `json:"clusters"`
	Label          string          `json:"label,omitempty"`
}

// Init describes the bank that init has created, and how to start its servers.
type Init struct {
	Bank     string        `json:"bank"` // its id
	KeyFile  string        `json:"key_file"`
	Machines []InitMachine `json:"machines,omitempty"` // each gets a copy of the files
	Servers  []InitServer  `json:"servers,omitempty"`  // instead of Machines, for one machine
}

// InitMachine is one machine of a new bank.
type InitMachine struct {
	Host    string `json:"host"`
	Servers []int  `json:"servers"`
}

// InitServer is one server of a new bank.
type InitServer struct {
	Server  int    `json:"server"`
	Addr    string `json:"addr"`
	Command string `json:"command"` // starts it
}

// Abandoned lists absent servers that their clusters have removed.
type Abandoned struct {
	Servers []int `json:"servers"`
}

// Replaced describes a replaced machine whose servers have all rejoined their clusters.
type Replaced struct {
	Host    string                `json:"host"`
	Servers []opsapi.ReplaceReply `json:"servers"`
}

// Token describes an access token. Only the command that creates it prints the token itself.
type Token struct {
	Token  string   `json:"token,omitempty"` // only when it is created
	Name   string   `json:"name"`
	Rights []string `json:"rights"`
	Owner  string   `json:"owner,omitempty"` // the token is restricted to this owner's accounts
	From   string   `json:"from"`            // RFC 3339
	Until  string   `json:"until"`
	ID     string   `json:"id"`
	// State is good, expired or revoked. The command that makes a token leaves it out.
	State string `json:"state,omitempty"`

	PaysFrom string `json:"pays_from,omitempty"` // the one account from which it pays
	UpTo     string `json:"up_to,omitempty"`     // the limit of one such transfer, such as 20.00 EUR
}

// Tokens lists tokens that were created on the machine with the key file.
type Tokens struct {
	Tokens []Token `json:"tokens"`
	// Cutoff is set when a name is revoked: the name's tokens that are created before it are revoked.
	Cutoff string `json:"cutoff,omitempty"`
}

// KeyChange is the progress of a rotation of the bank's key.
type KeyChange struct {
	KeyFile string `json:"key_file"`
	Step    int    `json:"step"`   // 1: a new key is accepted; 2: it signs; 3: the old one is gone
	Silent  []int  `json:"silent"` // servers that did not answer, and need the file before they start
	// NewPin is the new key's TLS fingerprint, which client servers present from step 2 on.
	NewPin string `json:"new_pin"`
}

// Account is the current state of an account.
type Account struct {
	client.AccountBalance
	Metadata    *client.Metadata `json:"metadata,omitempty"`
	Provisional bool             `json:"provisional,omitempty"` // after a change: the amounts are not final
	WaitsFor    string           `json:"waits_for,omitempty"`   // the cluster that keeps a transfer in doubt
	Error       *client.Error    `json:"error,omitempty"`
}

// AccountRefusal is what a command on an account prints if it fails.
type AccountRefusal struct {
	opsapi.Balance
	Reason client.Reason `json:"reason,omitempty"` // if the bank has refused it
}

// Accounts is a page of accounts.
type Accounts struct {
	Accounts    []client.AccountInfo `json:"accounts"`
	Next        string               `json:"next,omitempty"`        // the name after which the next page begins
	NotFound    []string             `json:"not_found,omitzero"`    // with --names: those that no account has
	Provisional bool                 `json:"provisional,omitempty"` // of a company account with --at: that time is not final
	Error       *client.Error        `json:"error,omitempty"`
}

// Import is the result of importing a file of accounts and balances.
type Import struct {
	Accounts  int           `json:"accounts"` // how many exist now
	Deposits  int           `json:"deposits"` // including those of earlier runs, even if they were reversed
	New       int           `json:"new"`      // deposits by this run
	ElapsedMs int64         `json:"elapsed_ms"`
	Error     *client.Error `json:"error,omitempty"`

	Reading
	BadLines []string `json:"bad_lines,omitempty"` // the first 1,000; nothing was sent
	// With --dry-run.
	DryRun  bool             `json:"dry_run,omitempty"`
	Preview []PlannedAccount `json:"preview,omitempty"` // the first ten lines of a dry run
	Totals  []CurrencyTotal  `json:"totals,omitempty"`  // of the balances
}

// ListedHold is a hold in a list or an event.
type ListedHold struct {
	client.HoldInfo
	UUID string `json:"uuid,omitempty"` // the key as a UUID, unless a text id is stored
}

// Hold is money that is set aside.
type Hold struct {
	ListedHold
	Adjustments     []bank.Adjustment `json:"adjustments,omitempty"`
	MoreAdjustments bool              `json:"more_adjustments,omitempty"`
	Error           *client.Error     `json:"error,omitempty"`
}

// Erased counts the operations whose text was erased.
type Erased struct {
	Erased          int           `json:"erased"`                     // the number of ids, or of the accounts' operations
	Related         int           `json:"related,omitempty"`          // further captures and refunds
	AccountMetadata bool          `json:"account_metadata,omitempty"` // true if any of the accounts had metadata
	Error           *client.Error `json:"error,omitempty"`
}

// Holds is a page of an account's holds.
type Holds struct {
	Account string        `json:"account"`
	Holds   []ListedHold  `json:"holds"`
	Next    uint64        `json:"next,omitempty"` // ask for holds before this row next
	Error   *client.Error `json:"error,omitempty"`
}

// BalanceThen is an account's balance at a past time.
type BalanceThen struct {
	Account   string `json:"account"`
	At        string `json:"at"`
	Currency  string `json:"currency,omitempty"`
	Balance   string `json:"balance"`
	Available string `json:"available"`
	// CreditLine and State are absent if the server does not know them yet.
	CreditLine string `json:"credit_line,omitempty"`
	MaxBalance string `json:"max_balance,omitempty"`
	State      string `json:"state,omitempty"`
	Held       string `json:"held,omitempty"`
	// Provisional says that the time is not final, so the result can still change.
	Provisional bool          `json:"provisional,omitempty"`
	Error       *client.Error `json:"error,omitempty"`
}

// Backup is a backup that was taken.
type Backup struct {
	opsapi.Backup
	ElapsedMs int64         `json:"elapsed_ms"`
	Error     *client.Error `json:"error,omitempty"`
}

// Backups lists the backups in one location.
type Backups struct {
	Dir    string        `json:"dir"`
	Points []BackupPoint `json:"points"`
	Error  *client.Error `json:"error,omitempty"`
}

// BackupPoint is one entry of Backups.
type BackupPoint struct {
	Point    string    `json:"point"` // its name
	Time     time.Time `json:"time"`  // of the cut
	Bank     string    `json:"bank"`
	Cut      uint32    `json:"cut"`
	Rows     uint64    `json:"rows"`
	DataEnds []DataEnd `json:"data_ends,omitempty"` // only for a backup of surviving data
}

// DataEnd says where a cluster's surviving data ends.
type DataEnd struct {
	Shard int       `json:"shard"`
	Time  time.Time `json:"time"` // of its newest row
}

// Verified is the result of verifying a backup.
type Verified struct {
	Point     string        `json:"point"`
	OK        bool          `json:"ok"`
	Rows      uint64        `json:"rows"`
	ElapsedMs int64         `json:"elapsed_ms"`
	History   *proof.Report `json:"history,omitempty"` // only with --checkpoints
	// Warnings has the first 1,000 of WarningCount. They do not affect OK.
	Warnings     []Warning     `json:"warnings,omitempty"`
	WarningCount int           `json:"warning_count,omitempty"`
	Error        *client.Error `json:"error,omitempty"`
}

// Warning is a restore.Warning. Importing that package would add the storage engine to every user of this one.
type Warning struct {
	Kind    string `json:"kind"` // reused_id, excess_refund, book_time or decimals
	ID      string `json:"id"`   // the reused id, the payment's id, or the currency
	Message string `json:"message"`
}

// SigningKey is a new key pair for signing backups.
type SigningKey struct {
	File       string        `json:"key_file"`
	PublicFile string        `json:"public_key_file"`
	Public     string        `json:"public_key"`
	Error      *client.Error `json:"error,omitempty"`
}

// Restored describes a bank that was restored from a backup.
type Restored struct {
	Point      string        `json:"point"`
	Bank       string        `json:"bank"`                     // the new one's id
	Closed     string        `json:"closed_through,omitempty"` // the last day of its closed periods
	ResendFrom time.Time     `json:"resend_from,omitzero"`     // the earliest end of a cluster's surviving data
	To         string        `json:"to"`
	ElapsedMs  int64         `json:"elapsed_ms"`
	Overdue    []OverdueHold `json:"overdue_holds"`
	Expiring   []OverdueHold `json:"expiring_holds"`        // their expiry is within the bank's first 24 hours
	Marked     []string      `json:"marked_dirs,omitempty"` // the old data directories that now refuse to start
	Error      *client.Error `json:"error,omitempty"`
}

// OverdueHold is a restore.OverdueHold.
type OverdueHold struct {
	Key       string    `json:"key"`
	From      string    `json:"from"`
	Rest      string    `json:"rest"`
	Currency  string    `json:"currency,omitempty"`
	ExpiresAt time.Time `json:"expires_at"`
}

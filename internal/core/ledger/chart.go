package ledger

import (
	"encoding/binary"
	"slices"

	"raftbank/internal/core/shard"
	"raftbank/internal/support/codec"
)

// The chart is what all shards must agree on about the company's books: its accounts, their types,
// the groups of customers' accounts, the time zone and the period lock. It is the result of a list of
// ChartEntry values. The first shard decides their order, and clients copy them to the other shards, so
// that each shard has a prefix of the first one's list (docs/internals/protocol/books.md, "The chart").

// AccountType says where reports show a company account. The numbers are part of the log format.
type AccountType uint8

// Types of accounts.
const (
	TypeUnclassified AccountType = iota // an account of the configuration that has not been given a type
	TypeAsset
	TypeLiability
	TypeEquity
	TypeRevenue
	TypeExpense
)

var accountTypeNames = [...]string{"unclassified", "asset", "liability", "equity", "revenue", "expense"}

// String returns the type's public name.
func (t AccountType) String() string { return accountTypeNames[t] }

// ParseAccountType reads the name of a type that an account can be given.
func ParseAccountType(name string) (t AccountType, ok bool) {
	t = AccountType(max(0, slices.Index(accountTypeNames[:], name)))
	return t, t.assignable()
}

func (t AccountType) assignable() bool { return TypeAsset <= t && t <= TypeExpense }

// ChartKind says what a ChartEntry does. The numbers are part of the log format.
type ChartKind uint8

// Kinds of entries.
const (
	ChartOpen   ChartKind = 1 // Account, the next free number, gets the name Text and a Type
	ChartType   ChartKind = 2 // Account gets another Type
	ChartZone   ChartKind = 3 // Text is the bank's time zone
	ChartLock   ChartKind = 4 // payments dated up to Day are refused from here on
	ChartReopen ChartKind = 5 // the lock moves back to Day, which may be 0
	// ChartConfirm says that every shard has the earlier entries, and has finished the transfers that
	// it had prepared before them.
	ChartConfirm ChartKind = 6
	ChartOffset  ChartKind = 7 // Text has an offset of the time zone (chartoffsets.go)

	ChartNoRefund    ChartKind = 8 // the right refund may not pay from Account, whatever its type
	ChartAllowRefund ChartKind = 9 // undoes ChartNoRefund

	ChartPayout   ChartKind = 10 // Account is a payout account, whatever its type
	ChartNoPayout ChartKind = 11 // undoes ChartPayout

	ChartGroup   ChartKind = 12 // the customers' accounts that match the pattern Text are a group with a Type
	ChartNoGroup ChartKind = 13 // undoes ChartGroup
)

// MaxChartEntries bounds the entries of each list of a chart.
const MaxChartEntries = 1 << 16

// ChartEntry is one change of the chart. Fields that its kind does not use are zero.
type ChartEntry struct {
	Kind    ChartKind
	Account shard.Account
	Type    AccountType
	Day     Day
	Text    string // at most maxChartText bytes
}

const maxChartText = 1 + shard.MaxName

// AppendTo encodes kind 1, account 8, type 1, day 2, length of the text 1, text.
func (e ChartEntry) AppendTo(b []byte) []byte {
	b = binary.LittleEndian.AppendUint64(append(b, byte(e.Kind)), uint64(e.Account))
	b = binary.LittleEndian.AppendUint16(append(b, byte(e.Type)), uint16(e.Day))
	return append(append(b, byte(len(e.Text))), e.Text...)
}

func readChartEntry(r *codec.Reader) ChartEntry {
	e := ChartEntry{Kind: ChartKind(r.Byte()), Account: shard.Account(r.Uint64()), Type: AccountType(r.Byte()), Day: Day(r.Uint16())}
	e.Text = string(r.Bytes(uint64(r.Byte())))
	return e
}

// Change returns the change that adds the entry to a shard's chart. index is its position in its
// list, from 0.
func (e ChartEntry) Change(index int) Change {
	return e.AppendTo(binary.LittleEndian.AppendUint32([]byte{byte(ChangeChart)}, uint32(index)))
}

// ChartEntry is the inverse of ChartEntry.Change. ok is false for any other change, or a malformed
// one.
func (c Change) ChartEntry() (e ChartEntry, index int, ok bool) {
	r := codec.NewReader(c)
	if ChangeKind(r.Byte()) != ChangeChart {
		return e, 0, false
	}
	index = int(min(r.Uint32(), MaxChartEntries))
	e = readChartEntry(r)
	return e, index, r.End() == nil
}

// CompanyAccount describes a company account in the chart.
type CompanyAccount struct {
	Number shard.Account
	Name   string
	Type   AccountType
	// NoRefund is set by ChartNoRefund. A change of the type keeps it.
	NoRefund bool
	// Payout is set by ChartPayout. A change of the type keeps it.
	Payout bool
}

// TakesPayouts reports whether money that is paid to the account leaves the company or its currency,
// so that the payment is not a fee.
func (a *CompanyAccount) TakesPayouts() bool { return a.Payout || a.AlwaysTakesPayouts() }

// AlwaysTakesPayouts reports whether the account takes payouts even without the setting Payout.
func (a *CompanyAccount) AlwaysTakesPayouts() bool {
	outside := a.Number == shard.World || a.Number == shard.Exchange || a.Type == TypeAsset
	return outside || a.NoRefund && a.Type != TypeRevenue
}

// CanBeRefundable reports whether the account's number and type allow refunds from it. It ignores
// NoRefund. An asset represents money outside the bank, so a refund from it would create money. An
// account without a type is excluded too, because it may be an asset.
func (a *CompanyAccount) CanBeRefundable() bool {
	return a.Number != shard.World && a.Number != shard.Exchange && a.Type != TypeAsset && a.Type != TypeUnclassified
}

// Chart is the state that results from a sequence of ChartEntry values. Apart from Actors and
// mainBefore, only Add changes it.
type Chart struct {
	Entries        []ChartEntry // the MainList
	Offsets        RecordedOffsets
	RefundSettings []ChartEntry // the RefundList
	PayoutSettings []ChartEntry // the PayoutList
	GroupEntries   []ChartEntry // the GroupList
	Groups         shard.ChartGroups
	// Accounts are all of the company accounts, in the order of their numbers. The first Usable
	// ones are known to exist on every shard.
	Accounts []CompanyAccount
	Usable   int
	Zone     string // "": UTC
	// ZoneFixed is set by a ChartZone entry or by the first ChartLock. The zone cannot change
	// afterwards, because that would move payments between days.
	ZoneFixed bool
	// Locked is the last day for which dated payments are refused. Closed is the last day whose
	// amounts are known to be final. Closed is never later than Locked.
	Locked, Closed Day
	// Actors has the actors of each list's entries. Only the first shard's are authoritative: on
	// the other shards, Via is the client that copied the entry.
	Actors ChartActors

	numbers map[string]shard.Account // of Accounts, by name
	// mainBefore is set only by LongestChart. It has, for each entry of the GroupList, how many
	// entries of the MainList are not later than it.
	mainBefore []int
}

// NewChart returns a chart that has no entries yet. configured is the list bank_accounts with which
// the bank was founded.
func NewChart(configured []string) *Chart {
	c := &Chart{numbers: map[string]shard.Account{}}
	for i, name := range (&shard.Topology{BankAccounts: configured}).BankNames() {
		c.open(CompanyAccount{Number: shard.World + shard.Account(i), Name: name})
	}
	c.Account(shard.World).Type = TypeAsset
	c.Account(shard.Fees).Type = TypeRevenue
	c.Account(shard.Exchange).Type = TypeAsset
	c.Usable = len(c.Accounts)
	return c
}

// ReadChart returns the chart of encoded entries. ok is false if they are not valid.
func ReadChart(configured []string, encoded []byte) (c *Chart, ok bool) {
	c = NewChart(configured)
	for r := codec.NewReader(encoded); r.Len() > 0; {
		if e := readChartEntry(r); r.Err() != nil || c.Add(e) != ReasonNone {
			return nil, false
		}
	}
	return c, true
}

// Account returns the account with a number, or nil.
func (c *Chart) Account(a shard.Account) *CompanyAccount {
	if i := a - shard.World; i < shard.Account(len(c.Accounts)) { // below World, i wraps to a large number
		return &c.Accounts[i]
	}
	return nil
}

// Named returns the account with a name, or nil.
func (c *Chart) Named(name string) *CompanyAccount { return c.Account(c.numbers[name]) }

func (c *Chart) open(a CompanyAccount) {
	c.Accounts = append(c.Accounts, a)
	c.numbers[a.Name] = a.Number
}

// NextNumber returns the number of the next account to be opened.
func (c *Chart) NextNumber() shard.Account { return shard.World + shard.Account(len(c.Accounts)) }

// Refundable reports whether a token with the right "refund" may debit a company account.
func (c *Chart) Refundable(a shard.Account) bool {
	own := c.Account(a)
	return own != nil && own.CanBeRefundable() && !own.NoRefund
}

// Refusal returns why an entry cannot be the next one, or ReasonNone.
func (c *Chart) Refusal(e ChartEntry) Reason {
	valid := false
	switch e.Kind {
	case ChartOpen:
		if !c.NextNumber().OfBank() {
			return ReasonFull
		}
		valid = e.Account == c.NextNumber() && e.Type.assignable() && e.Day == 0 && shard.IsBankName(e.Text) && c.Named(e.Text) == nil
	case ChartType:
		valid = c.Account(e.Account) != nil && e.Type.assignable() && e.Day == 0 && e.Text == ""
	case ChartZone:
		valid = !c.ZoneFixed && isZoneName(e.Text) && e == ChartEntry{Kind: e.Kind, Text: e.Text}
	case ChartLock:
		valid = e.Day > c.Locked && e == ChartEntry{Kind: e.Kind, Day: e.Day}
	case ChartReopen:
		valid = e.Day < c.Locked && e == ChartEntry{Kind: e.Kind, Day: e.Day}
	case ChartConfirm:
		valid = e == ChartEntry{Kind: e.Kind}
	case ChartNoRefund, ChartAllowRefund, ChartPayout, ChartNoPayout:
		valid = c.Account(e.Account) != nil && e == ChartEntry{Kind: e.Kind, Account: e.Account}
	case ChartGroup, ChartNoGroup:
		return c.groupRefusal(e)
	case ChartOffset:
		if c.Zone != "" {
			return c.Offsets.refusal(e)
		}
	}
	switch {
	case !valid:
		return ReasonSettings
	case len(c.List(e.Kind.List())) == MaxChartEntries:
		return ReasonFull
	}
	return ReasonNone
}

// isZoneName checks only the form of a name, because replicas can have different zone data.
func isZoneName(name string) bool {
	return name != "" && len(name) <= maxChartText && !slices.ContainsFunc([]byte(name), func(b byte) bool { return b <= ' ' || b > '~' })
}

// Add adds the next entry, or returns its Refusal.
func (c *Chart) Add(e ChartEntry) Reason {
	if reason := c.Refusal(e); reason != ReasonNone {
		return reason
	}
	list := c.list(e.Kind.List())
	*list = append(*list, e)
	switch e.Kind {
	case ChartOpen:
		c.open(CompanyAccount{Number: e.Account, Name: e.Text, Type: e.Type})
	case ChartType:
		c.Account(e.Account).Type = e.Type
	case ChartZone:
		c.Zone, c.ZoneFixed = e.Text, true
	case ChartLock:
		c.Locked, c.ZoneFixed = e.Day, true
	case ChartReopen:
		c.Locked, c.Closed = e.Day, min(c.Closed, e.Day)
	case ChartConfirm:
		c.Usable, c.Closed = len(c.Accounts), c.Locked
	case ChartOffset:
		c.Offsets.add(e)
	case ChartNoRefund, ChartAllowRefund:
		c.Account(e.Account).NoRefund = e.Kind == ChartNoRefund
	case ChartPayout, ChartNoPayout:
		c.Account(e.Account).Payout = e.Kind == ChartPayout
	case ChartGroup:
		c.Groups = c.Groups.With(shard.ChartGroup{Pattern: e.Text, Asset: e.Type == TypeAsset})
	case ChartNoGroup:
		c.Groups = c.Groups.Without(e.Text)
	}
	return ReasonNone
}

package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"raftbank/internal/client/conn"
	"raftbank/internal/client/namecache"
	"raftbank/internal/client/ownership"
	"raftbank/internal/client/session"
	"raftbank/internal/core/ledger"
	"raftbank/internal/core/shard"
	"raftbank/internal/core/wire"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/query"
	"raftbank/internal/support/missingnames"
)

func parseState(s AccountState, phase string) (ledger.AccountState, error) {
	state, ok := ledger.ParseAccountState(string(s))
	if !ok {
		return 0, &Error{Code: CodeUsage, Phase: phase, Message: fmt.Sprintf("invalid account state %.100q: must be open, no_debits, no_credits, frozen or closed", s)}
	}
	return state, nil
}

// Opening describes an account to open.
type Opening struct {
	// Name has 1 to 64 characters: lower-case letters, digits and . _ -, with colons between
	// segments, as in user-42:eur. The text before the first colon is the owner. All accounts of an
	// owner are on one cluster. A name that begins with a digit must contain a letter or a colon.
	Name string
	// Currency cannot be changed later. Only a bank with play money opens an account without one.
	Currency   Currency
	CreditLine Amount // how far the balance may go below zero
	// Metadata is stored as version 1 of a new account. It is ignored if the account exists.
	Metadata *Metadata
	// MaxBalance, if set, makes the bank refuse payments that would take the balance above it, with
	// ErrMaxBalance. Forced payments and refunds from other owners are exempt.
	MaxBalance *Amount
}

// OpenAccount opens an account and returns its number. If the account already exists with the same
// settings, it returns that account, so the call is safe to repeat. The first account in a currency
// records the currency's decimal places (see DecimalPlaces), for which the first cluster must be
// available.
//
// Errors: ErrClosed; ErrOtherSettings if the account exists with different settings;
// ErrUnavailable, with CauseMemoryFull if the cluster has no memory for a new account; a usage
// error for an invalid name or limit, for a missing currency, or if [decimals] in the configuration
// contradicts the bank.
func (c *Client) OpenAccount(ctx context.Context, o Opening) (Account, error) {
	accounts, err := c.OpenAccounts(ctx, o)
	if len(accounts) == 0 {
		return 0, err
	}
	return accounts[0], err
}

// opensAtOnce is how many accounts one request opens.
const opensAtOnce = 512

// OpenAccounts is OpenAccount for several accounts. It is not atomic: after an error some of them
// may have been opened, so repeat the call with the same arguments.
//
// Errors: as those of OpenAccount, for the first account that failed. Its number in the result is
// 0, or that of the existing account with different settings.
func (c *Client) OpenAccounts(ctx context.Context, openings ...Opening) ([]Account, error) {
	return withCurrentTable(c, func(c *Client) ([]Account, error) { return c.openAccounts(ctx, openings...) })
}

func (c *Client) openAccounts(ctx context.Context, openings ...Opening) ([]Account, error) {
	byShard, changes, codes := map[shard.ID][]int{}, make([]ledger.Change, len(openings)), make([]Currency, len(openings))
	for i, o := range openings {
		if strings.HasPrefix(o.Name, "@") {
			return nil, &Error{Code: CodeUsage, Phase: "open", Message: fmt.Sprintf("%.100s is the name of a company account, which is opened with a type and without a currency", o.Name)}
		}
		if err := shard.CheckName(o.Name); err != nil {
			return nil, &Error{Code: CodeUsage, Phase: "open", Message: err.Error()}
		}
		metadata, err := metadataText(o.Metadata)
		if err != nil {
			return nil, err
		}
		if err := checkRange("credit line", o.CreditLine, "open"); err != nil {
			return nil, err
		}
		limit, err := capOf(o.MaxBalance, "open")
		if err != nil {
			return nil, err
		}
		changes[i] = ledger.Opening{Name: o.Name, Currency: shard.CurrencyOf(o.Currency), CreditLine: ledger.Amount(o.CreditLine), Metadata: metadata, Cap: limit}.Change()
		home := c.homeOf(o.Name)
		byShard[home], codes[i] = append(byShard[home], i), o.Currency
	}
	if err := c.checkCurrencies(ctx, openings); err != nil {
		return nil, err
	}
	entries, err := c.currencies().Prepare(ctx, codes)
	if err != nil {
		return nil, err
	}
	accounts, errs := make([]Account, len(openings)), make([]error, len(openings))
	var wg sync.WaitGroup
	for home, places := range byShard {
		wg.Go(func() {
			for some := range slices.Chunk(places, opensAtOnce) {
				if err := c.currencies().Record(ctx, home, entries); err != nil {
					errs[some[0]] = err
					return
				}
				c.openSome(ctx, openings, changes, some, accounts, errs)
			}
		})
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return accounts, err
		}
	}
	return accounts, nil
}

// openSome opens the accounts at the given indexes, which all belong to one cluster. It writes the
// results to the same indexes of accounts and errs.
func (c *Client) openSome(ctx context.Context, openings []Opening, all []ledger.Change, places []int, accounts []Account, errs []error) {
	changes := make([]ledger.Change, len(places))
	for i, at := range places {
		changes[i] = all[at]
	}
	results, err := c.view.Changes(ctx, session.Call{Shard: c.homeOf(openings[places[0]].Name)}, changes)
	err = needsLevelFor(err, changes...)
	var opened []AccountInfo
	for i, at := range places {
		o := &openings[at]
		errs[at] = err
		if err != nil {
			continue
		}
		accounts[at] = Account(results[i].Account)
		if results[i].Code != ledger.ResultChanged {
			errs[at] = c.openError(ctx, &results[i], o)
			continue
		}
		opened = append(opened, AccountInfo{Account: accounts[at].String(), Name: o.Name, Currency: string(o.Currency)})
	}
	c.accounts.Note(opened)
}

// openError explains why an account was not opened, usually because it exists with different
// settings.
func (c *Client) openError(ctx context.Context, res *wire.Result, o *Opening) error {
	if res.Reason == ledger.ReasonBadName && shard.BeginsWithDigit(o.Name) {
		return &Error{Code: CodeUsage, Phase: "open", Hint: conn.FinishUpgrade,
			Message: fmt.Sprintf("cannot open account %s: a name may begin with a digit only after the bank's upgrade is finished (%s)", o.Name, conn.FinishUpgrade)}
	}
	if res.Code == ledger.ResultDefer && res.Reason == ledger.ReasonFull {
		e := conn.MemoryFull(c.homeOf(o.Name), "open")
		e.Message = fmt.Sprintf("cannot open account %s: %s", o.Name, e.Message)
		return e
	}
	if res.Reason == ledger.ReasonFull {
		return conn.RefusedChange(res, "cannot open account %s: %s has reached the limit of %d accounts", o.Name, c.homeOf(o.Name), shard.MaxAccounts)
	}
	there, err := c.Describe(ctx, Account(res.Account))
	if err != nil || len(there) != 1 || there[0].Name != o.Name {
		return conn.RefusedChange(res, "account %s already exists with a different currency or credit line", o.Name)
	}
	if a := &there[0]; a.Currency != string(o.Currency) {
		return conn.RefusedChange(res, "account %s already exists with currency %q, not %q. The currency cannot be changed; open an account with another name", o.Name, a.Currency, o.Currency)
	}
	if o.MaxBalance != nil {
		return conn.RefusedChange(res, "account %s was opened with a different credit line or maximum balance. To change them: raftbank account set %s", o.Name, o.Name)
	}
	return conn.RefusedChange(res, "account %s already exists with a different credit line. To change it: raftbank account set %s --credit-line AMT", o.Name, o.Name)
}

// homeOf returns the shard that has, or would get, the account with a name.
func (c *Client) homeOf(name string) shard.ID {
	s, _ := c.routes.Shard(shard.InSeries(shard.SeriesOf(shard.OwnerOf(name)), 1))
	return s
}

// Settings are the properties of an account that ChangeAccount can change.
type Settings struct {
	// Version is the account's current version, from AccountInfo.Version. The change is refused if
	// the account has been changed since.
	Version uint32
	// CreditLine replaces the credit line. If it is nil, the credit line is kept. It may be lowered
	// below the amount in use; the account then cannot pay until its balance has recovered.
	CreditLine *Amount
	State      AccountState
	// Metadata replaces all of the account's metadata, and permanently erases the previous values.
	// It must have every key that the account has; use an AccountPatch to set or erase single keys.
	// If it is nil, the metadata is kept. A split leaves copies of the metadata on other clusters,
	// and those clusters must be available too.
	Metadata *Metadata
	// MaxBalance replaces the maximum balance, and RemoveMaxBalance removes it. With neither, it is
	// kept. A maximum below the balance only stops further credits.
	MaxBalance       *Amount
	RemoveMaxBalance bool

	mayDropKeys bool // Metadata lacks only keys that the caller has asked to erase
}

// ChangeAccount changes an account's credit line, maximum balance, state and metadata. Repeating
// the call changes nothing. A token with the right support can only block
// debits or credits.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable, ErrDropsKeys or another usage error;
// ErrOtherSettings if the account was changed concurrently (see CauseOvertaken); ErrNotEmpty if an
// account that is to be closed has a balance, a hold or a pending transfer.
func (c *Client) ChangeAccount(ctx context.Context, a Account, v Settings) error {
	if err := c.runWithCurrentTable(func(c *Client) error { return c.changeAccount(ctx, a, v) }); err != nil || v.Metadata == nil {
		return err
	}
	return c.eraseInheritedMetadata(ctx, a, v.Version)
}

func (c *Client) changeAccount(ctx context.Context, a Account, v Settings) error {
	state, err := parseState(v.State, "change")
	if err != nil {
		return err
	}
	s, ok := c.routes.Shard(shard.Account(a))
	if !ok {
		return c.noCustomerAccount(a, "a company account has no credit line, state or metadata")
	}
	metadata, err := metadataText(v.Metadata)
	if err != nil {
		return err
	}
	settings := ledger.Settings{
		Account: shard.Account(a), Version: v.Version, State: state,
		SetsMetadata: v.Metadata != nil, Metadata: metadata,
	}
	if err := v.setCap(&settings); err != nil {
		return err
	}
	if v.CreditLine == nil {
		if v.CreditLine, err = c.creditLineToKeep(ctx, a, v.Version); err != nil {
			return err
		}
	}
	if err := checkRange("credit line", *v.CreditLine, "change"); err != nil {
		return err
	}
	settings.CreditLine = ledger.Amount(*v.CreditLine)
	change, err := settingsChange(ctx, c, &v, &settings)
	if err != nil {
		return err
	}
	if err := c.checkKeysKept(ctx, a, &v); err != nil {
		return err
	}
	res, err := c.view.Change(ctx, session.Call{Shard: s}, change)
	switch {
	case err != nil:
		return needsLevelFor(err, change)
	case res.Code == ledger.ResultChanged:
		return nil
	case res.Reason == ledger.ReasonNoAccount:
		return c.view.NoAccount(a)
	case res.Reason == ledger.ReasonSettings && v.Metadata != nil:
		if same, err := c.hasSettings(ctx, a, &v); same || err != nil {
			return err
		}
	case res.Reason == ledger.ReasonNotEmpty:
		return conn.RefusedChange(res, "account %s cannot be closed: it has a non-zero balance, a hold or a pending transfer", c.Names(ctx, a)[a])
	case res.Reason == ledger.ReasonAccountClosed:
		return conn.RefusedChange(res, "account %s is permanently closed", c.Names(ctx, a)[a])
	}
	stale := conn.RefusedChange(res, "%s is not at version %d: it may have been changed concurrently. Read it again and retry", accountText(a.String()), v.Version)
	return overtakenIf(v.mayHaveApplied(ctx, c, a), stale)
}

// creditLineToKeep reads the credit line for a change that leaves it out. The ledger applies the
// change only at the given version, so it cannot undo a later change of the credit line.
func (c *Client) creditLineToKeep(ctx context.Context, a Account, version uint32) (*Amount, error) {
	now, err := c.SettledBalance(ctx, a)
	if err != nil {
		return nil, err
	}
	if version > now.Version {
		return nil, futureVersion(a, version)
	}
	return &now.CreditLine, nil
}

// futureVersion refuses a change that repeats settings which were read at an earlier version than
// its own. The account could reach that version before the change arrives, and would then be
// overwritten with outdated settings.
func futureVersion(a Account, version uint32) error {
	return &Error{Code: CodeRefused, Phase: "change", Reason: ReasonOtherSettings, Account: a,
		Message: fmt.Sprintf("%s is not at version %d. Read it again and retry", accountText(a.String()), version)}
}

// askAccounts queries a cluster's leader for accounts, and caches their names and currencies.
func (c *Client) askAccounts(ctx context.Context, s shard.ID, q query.AccountsArgs) (*serverapi.Accounts, error) {
	q.Options.Compact = true
	page, err := conn.Query(ctx, c.view, s, 0, query.Accounts.With(q))
	if err != nil {
		return nil, err
	}
	c.accounts.Note(page.Accounts)
	return &page, nil
}

// identityOnly requests only the number, name and currency of an account, which the client caches.
// The other fields of the answer may be empty.
var identityOnly = query.AccountOptions{Identity: true}

// Describe returns the current name, currency, state, balances and metadata of accounts, sorted by
// number. Accounts that do not exist are left out.
//
// Errors: ErrClosed, ErrUnavailable.
func (c *Client) Describe(ctx context.Context, accounts ...Account) ([]AccountInfo, error) {
	return c.describe(ctx, query.AccountOptions{Metadata: true}, accounts...)
}

func (c *Client) describe(ctx context.Context, o query.AccountOptions, accounts ...Account) ([]AccountInfo, error) {
	return withCurrentTable(c, func(c *Client) ([]AccountInfo, error) { return c.describeInView(ctx, o, accounts...) })
}

func (c *Client) describeInView(ctx context.Context, o query.AccountOptions, accounts ...Account) ([]AccountInfo, error) {
	byShard := map[shard.ID][]shard.Account{}
	for _, a := range slices.Compact(slices.Sorted(slices.Values(accounts))) {
		if s, ok := c.routes.Shard(shard.Account(a)); ok {
			byShard[s] = append(byShard[s], shard.Account(a))
		}
	}
	// Every cluster is asked even if one fails, so that the others' names reach the cache.
	found, errs := conn.Gather(ctx, slices.Sorted(maps.Keys(byShard)), func(ctx context.Context, s shard.ID) (infos []AccountInfo, _ error) {
		for part := range slices.Chunk(byShard[s], wire.MaxQueryItems) {
			page, err := c.askAccounts(ctx, s, query.AccountsArgs{Accounts: part, Options: o})
			if err != nil {
				return nil, err
			}
			infos = append(infos, page.Accounts...)
		}
		return infos, nil
	})
	if err := cmp.Or(errs...); err != nil {
		return nil, err
	}
	out := slices.Concat(found...)
	slices.SortFunc(out, func(a, b AccountInfo) int { return cmp.Compare(a.Number(), b.Number()) })
	return out, nil
}

// NameOf returns an account's name, or the number of a founding account, which has none. Names are
// cached, so it queries the bank at most once.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable.
func (c *Client) NameOf(ctx context.Context, a Account) (string, error) {
	switch {
	case a.OfBank():
		return c.Books().findName(ctx, a)
	case a.Opened():
		info, err := c.infoOf(ctx, a)
		return info.Name, err
	}
	if _, ok := c.routes.Shard(shard.Account(a)); !ok {
		return "", c.view.NoAccount(a)
	}
	return a.String(), nil
}

// CachedName returns an account's name if that takes no request, and otherwise "".
func (p private) CachedName(a Account) string {
	known, _ := p.c.accounts.Of(a)
	return known.Name
}

// displayName is NameOf for messages. It returns the number if the lookup fails.
func (c *Client) displayName(ctx context.Context, a Account) string {
	name, err := c.NameOf(ctx, a)
	if a.Opened() && errors.Is(err, ErrUnavailable) {
		c.noteMissingName(ctx, a)
	}
	return cmp.Or(name, a.String())
}

// infoOf returns the name and currency of an account, which never change. It queries the bank only
// if they are not cached. Errors: ErrClosed, ErrNoAccount, ErrUnavailable.
func (c *Client) infoOf(ctx context.Context, a Account) (namecache.Identity, error) {
	if info, ok := c.accounts.Of(a); ok {
		return info, nil
	}
	infos, err := c.describe(ctx, identityOnly, a)
	if err == nil && len(infos) == 0 {
		err = c.view.NoAccount(a)
	}
	if err != nil {
		return namecache.Identity{}, err
	}
	return namecache.Identity{Name: infos[0].Name, Currency: infos[0].Currency}, nil
}

// OwnerOf returns the owner of an account, which is the text before the first colon of its name. It
// returns "" for a founding account or a company account.
//
// Errors: ErrClosed, ErrNoAccount, ErrUnavailable.
func (p private) OwnerOf(ctx context.Context, a Account) (string, error) {
	if shard.Account(a).Series() == 0 {
		return "", nil
	}
	info, err := p.c.infoOf(ctx, a)
	return shard.OwnerOf(info.Name), err
}

// viewer returns the rules for what an owner may see. With "", they hide nothing.
func (c *Client) viewer(owner string) ownership.Viewer {
	return ownership.Viewer{Bank: private{c}, Owner: owner}
}

// The company accounts that every bank has.
const (
	World    = Account(shard.World)    // pays top-ups and receives payouts
	Fees     = Account(shard.Fees)     // receives the fees that the company earns
	Exchange = Account(shard.Exchange) // the counterparty of currency exchanges
)

// Names returns the names of several accounts, for display only: unlike NameOf, it returns an
// account's number if the lookup fails. It looks up the names that are not cached in batches, by
// cluster.
func (c *Client) Names(ctx context.Context, accounts ...Account) map[Account]string {
	names, err := c.requireNames(ctx, accounts)
	if err == nil {
		return names
	}
	for a, name := range names {
		if a.Opened() && name == a.String() {
			c.noteMissingName(ctx, a)
		}
	}
	return names
}

// noteMissingName records in the context that an account's cluster has not supplied its name.
func (c *Client) noteMissingName(ctx context.Context, a Account) {
	if home, ok := c.view.Latest().Routes.Shard(shard.Account(a)); ok {
		missingnames.Note(ctx, home.String())
	}
}

// requireNames is like Names, but also returns an error if a cluster did not answer.
func (c *Client) requireNames(ctx context.Context, accounts []Account) (map[Account]string, error) {
	distinct := slices.Clone(accounts)
	slices.Sort(distinct)
	distinct = slices.Compact(distinct)
	names := make(map[Account]string, len(distinct))
	var unknown []Account
	for _, a := range distinct {
		info, known := c.accounts.Of(a)
		name := cmp.Or(c.Books().nameOf(ctx, a), info.Name)
		if name == "" {
			name = a.String()
		}
		names[a] = name
		if !known && a.Opened() {
			unknown = append(unknown, a)
		}
	}
	if unknown == nil {
		return names, nil
	}
	// The cache may evict what describe has just added, so it is only the fallback.
	infos, err := c.describe(ctx, identityOnly, unknown...)
	for i := range infos {
		a := infos[i].Number()
		names[a] = cmp.Or(infos[i].Name, names[a])
	}
	if err != nil { // some clusters may have answered; the other accounts keep their numbers
		for _, a := range unknown {
			info, _ := c.accounts.Of(a)
			names[a] = cmp.Or(info.Name, names[a])
		}
	}
	return names, err
}

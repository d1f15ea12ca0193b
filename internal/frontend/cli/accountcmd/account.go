package accountcmd

import (
	"context"
	"fmt"
	"io"
	"math"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/core/shard"
	"raftbank/internal/frontend/cli/app"
	"raftbank/internal/frontend/cli/exit"
	"raftbank/internal/frontend/cli/filecmd"
	"raftbank/internal/frontend/cli/output"
	"raftbank/internal/frontend/lists"
	"raftbank/internal/frontend/report"
	"raftbank/internal/text/human"
)

// AccountStates are the values of --state.
var AccountStates = []string{string(client.AccountOpen), string(client.AccountNoDebits), string(client.AccountNoCredits), string(client.AccountFrozen), string(client.AccountClosed)}

// AccountSorts are the values of --sort.
var AccountSorts = []string{string(client.LowestBalanceFirst), string(client.HighestBalanceFirst)}

// rankingNote follows a list that is sorted by balance.
const rankingNote = "this ranking is not a snapshot: balances were read one after another, while payments continued"

// NewAccountCmd builds the command account.
func NewAccountCmd(a *app.App) *cobra.Command {
	var currency, line string
	var maxBalance maxBalanceFlag
	var metadata map[string]string
	var open *cobra.Command
	open = a.NewCommand("open NAME", "Open an account",
		"NAME has 1 to 64 characters: lower-case letters, digits, dots, underscores and hyphens, with colons as "+
			"separators, as in user-42:eur. A name that begins with a digit must contain a letter or a colon. The text before the first colon is the owner. All accounts of one owner "+
			"are on the same cluster. A name cannot be erased later, so do not put personal data in it.\n\n"+
			"The currency is an ISO 4217 code, or one defined under [decimals] in the configuration. It cannot be "+
			"changed later. The first account in a currency fixes the currency's decimal places for the whole bank. A withdrawn "+
			"currency, such as HRK, is accepted with a warning.\n\n"+
			"The command is idempotent: if the account already exists with the same settings, it succeeds and shows "+
			"the account. Its metadata is then left unchanged.\n\n"+
			"A name that begins with @, such as @vat or @revenue:usage, opens a company account. It needs --type, which "+
			"says where reports show it. It takes every currency and has no limit. Every cluster must be available. "+
			"--refundable false and --payout true also apply to an account that exists already, and only \"account set\" undoes them.",
		func(ctx context.Context, args []string) error {
			if meansCompany(open, args[0]) {
				return companyAccounts{a}.change(open, args[0], bank.Books.OpenAccountWith)
			}
			return accountDo(ctx, a, args[0], bank.Accounts.GetOrSettled, func(c app.Backend) (client.Account, error) {
				o := client.Opening{Name: args[0], Currency: client.Currency(currency), Metadata: metadataFlag(metadata)}
				if !open.Flags().Changed("currency") {
					if o.Currency = client.Currency(a.Topology.Currency.String()); o.Currency == "" {
						return 0, currencyRequired(a.Topology)
					}
				}
				var err error
				if line != "" {
					if o.CreditLine, err = a.ParseMoney(line, o.Currency); err != nil {
						return 0, err
					}
				}
				if o.MaxBalance, err = maxBalance.amount(a, o.Currency); err != nil {
					return 0, err
				}
				account, err := app.AccountsOf(c).Open(ctx, o)
				if err == nil {
					warnWithdrawn(a, o.Currency)
				}
				return account, err
			})
		})
	open.Example = "  raftbank account open user-42:eur --currency EUR\n  raftbank account open \"@vat\" --type liability --refundable true"
	open.Flags().String("type", "", typeUsage)
	addSettingFlags(open)
	open.Flags().StringVar(&currency, "currency", "", "currency `CODE`, such as EUR; required unless the configuration sets a currency")
	open.Flags().StringVar(&line, "credit-line", "", "let the balance go below zero by up to `AMT` (default: 0)")
	open.Flags().Var(&maxBalance, "max-balance", maxBalanceUsage)
	app.MetadataVar(open.Flags(), &metadata, "metadata", "comma-separated `KEY=VALUE` pairs, at most 1,024 bytes; unlike the name, they can be erased")

	show := a.NewCommand("show ACCOUNT", "Show an account's balance, credit line, state and metadata",
		"ACCOUNT is a name or a number. The available amount is the balance plus the credit line, minus what is "+
			"held or reserved for unfinished transfers. For a company account, the command shows its type.",
		func(ctx context.Context, args []string) error {
			if app.IsCompanyName(args[0]) {
				return companyAccounts{a}.show(ctx, args[0])
			}
			return accountDo(ctx, a, args[0], bank.Accounts.Get, func(c app.Backend) (client.Account, error) { return app.FindAccount(ctx, c, args[0]) })
		})

	var q client.AccountQuery
	var at string
	var pairs, names []string
	var list *cobra.Command
	list = a.NewCommand("list", "List named accounts, sorted by name or balance",
		"Founding accounts have only a number and are not listed, and \"raftbank books\" lists the company's accounts. If there are more accounts than the limit, the "+
			"command for the next page is printed on stderr.\n\n"+
			"With --at, the accounts are listed with the balances, credit lines and states of that time. To get the founding "+
			"accounts and company accounts too, run \"raftbank audit --at TIME --accounts FILE\".\n\n"+
			"With --names, the command reads up to 100 customers' accounts, in the order given. Each balance is as fresh as that of "+
			"\"raftbank balance\", but without --at the list is not a snapshot. Names that no account has are printed on stderr, or "+
			"as not_found in JSON, and the exit code is still 0. It can be combined only with --at.\n\n"+
			"With --sort, the command ranks the accounts of one --currency by balance, and equal balances by name. A ranking has "+
			"at most 256 accounts and no further pages, and cannot be combined with --at, --metadata or --words. It is not a "+
			"snapshot: money that moves while the balances are read can appear in two accounts or in none.",
		func(ctx context.Context, _ []string) (err error) {
			wanted, err := metadataFilter(pairs)
			if err != nil {
				return err
			}
			q.Metadata = (*client.Metadata)(&wanted)
			if at != "" {
				if q.At, err = a.ParseMoment(at); err != nil {
					return err
				}
			}
			if list.Flags().Changed("names") {
				if !list.Flags().Changed("limit") {
					q.Limit = 0
				}
				return listByName(ctx, a, names, q)
			}
			if a.Format != output.Table && !list.Flags().Changed("limit") && q.Sort == "" {
				q.Limit = math.MaxInt
			}
			return listAccounts(ctx, a, q, givenFlags(list, "owner", "prefix", "currency", "state", "limit", "output"))
		})
	list.Flags().StringVar(&at, "at", "", "list the accounts as they were"+app.AtUsage)
	list.Flags().StringArrayVar(&names, "names", nil, "list the accounts with these comma-separated `NAMES`, in this order; may be repeated")
	list.Flags().StringVar(&q.Owner, "owner", "", "list only the accounts of `OWNER`")
	list.Flags().StringVar(&q.Prefix, "prefix", "", "list only accounts whose names begin with `TEXT`")
	list.Flags().StringVar((*string)(&q.Currency), "currency", "", "list only accounts in the currency `CODE`")
	list.Flags().BoolVar(&q.Overdrawn, "overdrawn", false, "list only accounts with a negative balance")
	list.Flags().StringVar((*string)(&q.State), "state", "", "list only accounts in `STATE`: open, no_debits, no_credits, frozen or closed")
	list.Flags().StringArrayVar(&pairs, "metadata", nil, "list only accounts with exactly this `KEY=VALUE` in their metadata; may be repeated")
	list.Flags().StringVar(&q.Text, "words", "", "list only accounts with these `WORDS` in their metadata values; they match as in find")
	list.Flags().StringVar((*string)(&q.Sort), "sort", "", "rank the accounts in `ORDER`: balance for the most overdrawn first, or -balance for the largest first")
	list.Flags().StringVar(&q.After, "after", "", "start after the account `NAME`, or at the cursor printed with the previous page")
	list.Flags().IntVar(&q.Limit, "limit", 100, "list at most `N` accounts (default: 100 in table format or with --sort, otherwise all)")
	list.Flag("limit").DefValue = "0" // hides the default, which the usage text explains
	list.Example = "  raftbank account list --owner user-42\n  raftbank account list --names ana:eur,shop:eur\n" +
		"  raftbank account list --currency EUR --state frozen\n" +
		"  raftbank account list --metadata crm=8841\n  raftbank account list --words mia.berg@example.com\n" +
		"  raftbank account list --currency EUR --sort -balance --limit 10\n  raftbank account list --currency EUR --sort balance --overdrawn"

	return app.Group("account", "Open, show, change, list and import accounts", open, show, newAccountSetCmd(a),
		hintBeforeFounding(a, list, datedAccounts), newAccountChangesCmd(a), filecmd.NewAccountImportCmd(a))
}

// accountReader is bank.Accounts.Get or GetOrSettled.
type accountReader func(bank.Accounts, context.Context, client.Account) (bank.Account, error)

// accountDo runs do, then reads and prints the account that do returned.
func accountDo(ctx context.Context, a *app.App, word string, read accountReader, do func(app.Backend) (client.Account, error)) error {
	now, err := app.Ask(ctx, a, func(c app.Backend) (bank.Account, error) {
		account, err := do(c)
		if err != nil {
			return bank.Account{}, err
		}
		if account.OfBank() {
			return bank.Account{}, exit.Errorf(client.CodeUsage, "%s is a company account and has no settings but its type", word).Hint("to see its name and type, run: raftbank books")
		}
		return read(app.AccountsOf(c), ctx, account)
	})
	if err != nil {
		v := report.AccountRefusal{Account: word, Reason: exit.From(err).Err.Reason}
		return a.Answer(&v, &v.Error, err, nil)
	}
	r := report.Account{AccountBalance: now.AccountBalance, Metadata: now.Metadata, Provisional: now.WaitsFor != "", WaitsFor: now.WaitsFor}
	if r.Provisional && !a.Format.IsJSON() {
		a.Tellf("the balance is not final: an unfinished transfer waits for %s", r.WaitsFor)
	}
	return a.Answer(&r, &r.Error, nil, func(w io.Writer) {
		money := func(n string) string { return a.Decimals(n, now.Currency) }
		if a.Format != output.Table {
			a.Grid(w, accountColumns, "", [][]string{{now.Name, now.Account.String(), string(now.Currency), string(now.State), money(now.Balance),
				money(now.Available.String()), money(now.Held.String()), money(now.CreditLine.String()), money(now.MaxBalance)}})
			return
		}
		name := now.Account.String()
		if now.Name != "" {
			name = fmt.Sprintf("%s, number %s", now.Name, now.Account)
		}
		_, _ = fmt.Fprintf(w, "  %s: balance %s, %s available\n", name, a.Money(now.Balance, now.Currency), human.Thousands(money(now.Available.String())))
		for _, x := range []struct {
			n    client.Amount
			text string
		}{{now.Shortfall, "is the shortfall"}, {now.Held, "is held"}, {now.PendingOut, "is pending out"}, {now.PendingIn, "is pending in"}, {now.CreditLine, "is the credit line"}} {
			if !x.n.IsZero() {
				_, _ = fmt.Fprintf(w, "  %s %s\n", human.Thousands(money(x.n.String())), x.text)
			}
		}
		if now.MaxBalance != "" {
			_, _ = fmt.Fprintf(w, "  %s is the maximum balance\n", human.Thousands(money(now.MaxBalance)))
		}
		if now.State != client.AccountOpen {
			_, _ = fmt.Fprintf(w, "  state: %s\n", human.Words(string(now.State)))
		}
		printMetadata(w, now.Metadata.Map())
	})
}

const accountColumns = "name account currency state #balance #available #held #credit_line #max_balance"

// listAccounts prints accounts. given has the flags to repeat in the command for the next page.
func listAccounts(ctx context.Context, a *app.App, q client.AccountQuery, given string) error {
	if q.Limit <= 0 {
		return exit.Usagef("--limit must be positive: %d", q.Limit)
	}
	var v report.Accounts
	provisional := false
	listed := 0
	whole := isUnfiltered(q)
	return a.Export(ctx, &v, &v.Error, func(c app.Backend, e *app.Export) error {
		for left, more := q.Limit, true; more && e.Err == nil; more = v.Next != "" && left > 0 {
			// The client reduces the limit to one page. For a sorted list, it refuses a limit that
			// is too high instead.
			q.Limit = left
			page, next, err := app.AccountsOf(c).List(ctx, q)
			if err != nil && q.Sort != "" {
				return err // a ranking has one page, so nothing has been printed
			}
			printAccounts(e, &v, page)
			if err != nil {
				return err
			}
			provisional = provisional || slices.ContainsFunc(page, isProvisional)
			listed += len(page)
			v.Next, q.After, left = next, next, left-len(page)
		}
		e.EndTable()
		if provisional {
			a.Notef(provisionalNote)
		}
		if q.Sort != "" {
			a.Notef(rankingNote)
		}
		if whole && listed == 0 && !a.Format.IsJSON() && !c.Topology().Empty() {
			a.Notef("no account has a name yet; to list the numbered accounts (%s), run: %s",
				c.Topology().Accounts(), a.Command("audit --accounts -"))
		}
		if v.Next != "" && !a.Format.IsJSON() && e.Err == nil {
			a.Notef("next page: %s", a.Command("account list%s --after %s", given, v.Next))
		}
		return nil
	})
}

// isUnfiltered reports whether a query begins the list of all current accounts.
func isUnfiltered(q client.AccountQuery) bool {
	return len(q.Metadata.Map()) == 0 && q == client.AccountQuery{Limit: q.Limit, Metadata: q.Metadata}
}

func isProvisional(x client.AccountInfo) bool { return x.Provisional }

// printAccounts prints a page of the list v, and begins the list if this is its first page.
func printAccounts(e *app.Export, v *report.Accounts, page []client.AccountInfo) {
	columns := lists.Accounts.Command
	if e.App.Format == output.Table {
		columns = strings.Fields(accountColumns)
	}
	if !e.Begun {
		e.BeginWith(v, "accounts", columns.String(), "account credit_line max_balance")
	}
	for i := range page {
		if e.App.Format.IsJSON() {
			e.Item(&page[i])
		} else {
			e.Row(columns.Cells(accountRow(e.App, &page[i])))
		}
	}
}

// accountRow returns the row of an account. The table format shows only unusual states.
func accountRow(a *app.App, x *client.AccountInfo) lists.Row {
	row := a.ListFormat().Account(x)
	if a.Format == output.Table && x.State == client.AccountOpen {
		delete(row, "state")
	}
	return row
}

// warnWithdrawn warns about a new account in a currency that is no longer issued. It stays allowed,
// because earlier releases allowed it and old books need it.
func warnWithdrawn(a *app.App, code client.Currency) {
	if warning := app.WithdrawnWarning(a.Topology, code); warning != "" {
		a.Notef("warning: %s", warning)
	}
}

// currencyRequired is the error for an account that is opened without a currency.
func currencyRequired(t *shard.Topology) error {
	err := exit.Usagef("--currency is required, for example --currency EUR; it cannot be changed later")
	if !t.HasPlayMoney() {
		return err
	}
	return err.Hint("to use the unnamed currency of the founding accounts, pass --currency=")
}

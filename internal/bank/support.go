package bank

import (
	"context"

	"raftbank/client"
)

// orSupport returns the right support if it stands in for a right that the caller lacks, and
// otherwise that right.
func (c Caller) orSupport(right string) string {
	if !c.has(right) && c.has(rightSupport) {
		return rightSupport
	}
	return right
}

// freeze is Patch for a caller with the right support instead of accounts.
func (a Accounts) freeze(ctx context.Context, account client.Account, p client.AccountPatch) error {
	return p.Apply(ctx, &freezer{client: a.bank.client, who: a.who}, account)
}

// freezer passes on only the changes that freeze an account. A change names the version that Describe
// has returned or an older one, so it cannot lift a block that was added in between.
type freezer struct {
	client Client
	who    Caller
	read   client.AccountInfo
}

// Describe implements client.AccountChanger.
func (f *freezer) Describe(ctx context.Context, accounts ...client.Account) ([]client.AccountInfo, error) {
	infos, err := f.client.Describe(ctx, accounts...)
	if len(infos) > 0 {
		f.read = infos[0]
	}
	return infos, err
}

// ChangeAccount implements client.AccountChanger.
func (f *freezer) ChangeAccount(ctx context.Context, a client.Account, v client.Settings) error {
	if err := f.client.CheckFreeze(v, f.read); err != nil {
		return forbidden("%v: %v", f.who.need(rightAccounts), err)
	}
	return f.client.ChangeAccount(ctx, a, v)
}

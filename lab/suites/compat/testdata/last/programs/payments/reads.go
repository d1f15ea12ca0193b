package main

import (
	"fmt"
	"slices"

	"raftbank/client"
)

// reads queries accounts, holds, statements and events.
func reads(bank *client.Client) {
	mia, books := must(bank.Find(ctx, "mia:eur")), must(bank.Find(ctx, "books:eur"))
	err := bank.ChangeAccount(ctx, mia, client.Settings{CreditLine: new(client.Units(7)), State: client.AccountNoCredits, Metadata: &client.Metadata{"tier": "gold"}})
	info := must(bank.Describe(ctx, mia))[0]
	fmt.Println("account", err, info.Number() == mia, info.Name, info.State, info.Balance, info.Held, info.CreditLine, info.Metadata.Map())
	changes, _, err := bank.AccountChanges(ctx, mia, client.ChangesQuery{})
	fmt.Println("changes", err, len(changes), changes[0].Version, changes[0].Changed)
	listed, _, err := bank.Accounts(ctx, client.AccountQuery{Owner: "books"})
	fmt.Println("list", err, len(listed), listed[0].Balance, must(bank.BankAccount(ctx, client.Fees))[0].Balance)
	fmt.Println("currency", must(bank.CurrencyOf(ctx, mia)), must(bank.DecimalPlaces(ctx, "EUR")), bank.Names(ctx, mia)[mia])

	holds, _, err := bank.Holds(ctx, mia, 0)
	fmt.Println("holds", err, len(holds), holds[0].Amount)
	holds, _, err = bank.IncomingHolds(ctx, client.IncomingQuery{Payee: books})
	fmt.Println("incoming", err, len(holds), holds[0].Payer() == mia)

	statement := must(bank.History(ctx, mia, client.HistoryOptions{Limit: 100}))
	at := slices.IndexFunc(statement.Lines, func(l client.HistoryLine) bool { return l.RefundOf != "" && l.Result == client.LinePosted })
	line := statement.Lines[at]
	fmt.Println("statement", statement.Balance, statement.Freshness.Strong, line.Amount, line.RefundOf, line.CommittedAt().IsZero())
	record := must(bank.GetTransfer(ctx, must(client.ParseID(line.RefundOf))))
	fmt.Println("record", record.Outcome, record.Amount, len(record.Parts), record.Parts[1].To, record.Parts[1].Customer().Opened())

	opened := must(bank.EventsOf(ctx, client.EventQuery{Types: []client.EventType{client.EventAccountOpened}}))
	fmt.Println("events", len(must(bank.Events(ctx, "")).Events) > 0, opened.Events[0].Type, opened.Events[0].Account.Currency)
	fmt.Println("erased", must(bank.EraseMetadata(ctx, mia)), must(bank.Erase(ctx, client.Erasure{IDs: []client.ID{must(client.TextID("transfer", "mia", "order-2"))}})).Unknown)

	all := must(bank.Transfer(ctx, client.Transfer{From: 5, To: 25, All: true}))
	tally := must(bank.TransferMany(ctx, []client.Transfer{{From: 6, To: 7, Amount: client.Units(1)}, {From: 8, To: 9, Amount: client.Units(1)}}))
	fmt.Println("all", all.Transfer.Amount, "many", tally.Committed[0].Kind, tally.Committed[0].Count, len(tally.Others))
}

package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"raftbank/client"
)

// narrow has the methods of GatewayBank and no others.
type narrow struct{ c *client.Client }

func (n narrow) OwnerOf(ctx context.Context, a client.Account) (string, error) {
	return n.c.OwnerOf(ctx, a)
}

func (n narrow) GetTransfer(ctx context.Context, id client.ID) (client.TransferRecord, error) {
	return n.c.GetTransfer(ctx, id)
}

func (n narrow) LookUp(ctx context.Context, ts []client.Transfer) ([]client.Known, error) {
	return n.c.LookUp(ctx, ts)
}

func (n narrow) Cancel(ctx context.Context, id client.ID) (client.Result, error) {
	return n.c.Cancel(ctx, id)
}

func (n narrow) SelectHold(ctx context.Context, q client.HoldQuery) (client.HoldInfo, error) {
	return n.c.SelectHold(ctx, q)
}

// refuser has the method of Refuser and no others.
type refuser struct{ c *client.Client }

func (r refuser) Refuse(ctx context.Context, id client.ID, why client.Reason) (client.Result, error) {
	return r.c.Refuse(ctx, id, why)
}

// refunder has the methods of Refunder and no others.
type refunder struct{ refuser }

func (r refunder) Refund(ctx context.Context, q client.Refund) (client.Result, error) {
	return r.c.Refund(ctx, q)
}

// gateway executes the requests of a buyer, a seller and an unrelated owner.
func gateway(bank *client.Client) {
	accounts := must(bank.OpenAccounts(ctx, client.Opening{Name: "mia:eur", Currency: "EUR"}, client.Opening{Name: "books:eur", Currency: "EUR"}))
	mia, books := accounts[0], accounts[1]
	must(bank.Transfer(ctx, client.Transfer{From: client.World, To: mia, Amount: client.Units(9000)}))
	buyer, seller := client.Gateway{narrow{bank}, "mia"}, client.Gateway{bank, "books"}
	other, operator := client.Gateway{Bank: narrow{bank}, Owner: "eve"}, client.Gateway{Bank: narrow{bank}}
	fmt.Println("owns", must(buyer.Owns(ctx, mia)), must(buyer.Owns(ctx, books)), must(operator.Owns(ctx, books)))

	order := client.Transfer{
		ID: must(client.TextID("transfer", "mia", "order-2")), From: mia, To: books, Amount: client.Units(2000),
		And: []client.Part{{books, client.Fees, client.Units(100), "EUR"}}, Note: client.Note{ID: "order-2", Reference: "Atlas"},
	}
	must(bank.Transfer(ctx, order))
	key := order.ID.String()
	own, received := must(buyer.GetTransfer(ctx, "order-2")), must(seller.GetTransfer(ctx, key))
	fmt.Println("buyer sees", own.Key, own.Outcome, len(own.Parts), len(own.Shards), own.Note.Reference, own.Note.SentID("mia", key))
	fmt.Println("seller sees", len(received.Parts), "operator sees", len(must(operator.GetTransfer(ctx, key)).Shards) > 0)
	_, err := other.GetTransfer(ctx, key)
	fmt.Println("hidden", errors.Is(err, client.ErrNotFound), len(must(other.VisibleParts(ctx, received.Parts))))
	_, err = buyer.Cancel(ctx, "order-2")
	fmt.Println("cancel", errors.Is(err, client.ErrCommitted), must(buyer.Cancel(ctx, "order-3")).Reason)

	order.Note.Reference = "Globe"
	retry, _ := bank.Transfer(ctx, order) // another reference is an error, but the result is the same
	buyer.RestoreNotes(ctx, &retry)
	fmt.Println("retry", retry.Outcome, retry.TextDiffers, retry.StoredNote.Reference, retry.Transfer.Note.Reference, !retry.Already.IsZero())

	results, _ := bank.TransferBatch(ctx, []client.Transfer{{ID: client.NewID(), From: 1, To: 99, Amount: client.Units(1)}})
	fmt.Println("confirm", results[0].RefusedLocally(), operator.ConfirmRefusals(ctx, results), results[0].Reason)

	missing := client.Transfer{ID: client.NewID(), From: mia, To: books, Amount: client.Units(1)}
	_, err = bank.Find(ctx, "nobody:eur")
	fmt.Println("missing", errors.Is(client.RefuseMissing(ctx, refuser{bank}, missing.ID, err), client.ErrNoAccount),
		errors.Is(client.RefuseMissing(ctx, bank, order.ID, err), client.ErrIDConflict))
	used, _ := bank.Transfer(ctx, missing)
	fmt.Println("used up", used.Outcome, used.Reason)

	half := client.Refund{Amount: client.Units(1000)}
	fmt.Println("seller refunds", amounts(must(seller.Refund(ctx, refunder{refuser{bank}}, key, half))))
	_, err = buyer.Refund(ctx, bank, "order-2", half)
	_, hidden := other.Refund(ctx, refunder{refuser{bank}}, key, half)
	fmt.Println("others do not", errors.Is(err, client.ErrNotPayee), errors.Is(hidden, client.ErrNoPayment))

	id := must(client.TextID("hold", "mia", "room-1"))
	must(bank.PlaceHold(ctx, client.Hold{ID: id, From: mia, To: books, Amount: client.Units(300), For: time.Hour}))
	h, found, err := buyer.SelectHold(ctx, "room-1", client.HoldQuery{})
	fmt.Println("hold", err, found == id, h.Payer() == mia, h.Payee() == books, h.Status, h.Rest)
	fmt.Println("may", must(buyer.MayCapture(ctx, h)), must(seller.MayCapture(ctx, h)), must(buyer.MayExtend(ctx, h)), must(seller.MayExtend(ctx, h)))
	fmt.Println("extended", must(bank.ExtendHold(ctx, client.Extension{Hold: id, End: time.Now().Add(2 * time.Hour)})).End > h.End)
}

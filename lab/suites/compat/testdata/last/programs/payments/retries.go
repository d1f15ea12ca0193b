package main

import (
	"errors"
	"fmt"

	"raftbank/client"
)

// retries reuses the id of a payment, and refunds it without its company part.
func retries(bank *client.Client) {
	_, negative := client.CheckedUnits(-1)
	fmt.Println("negative amount", negative != nil)

	rent := client.Transfer{
		From: 25, To: client.Fees, Amount: must(client.CheckedUnits(4)), Note: client.Note{Reference: "January"},
		And: []client.Part{{From: client.Fees, To: client.World, Amount: client.Units(2)}},
	}
	if err := client.SetID(&rent, "rent"); err != nil {
		panic(err)
	}
	must(bank.Transfer(ctx, rent))

	rent.Note.Reference = "February"
	_, err := bank.Transfer(ctx, rent)
	fmt.Println("other reference", errors.Is(err, client.ErrReferenceDiffers), errors.Is(err, client.ErrRefused))

	rent.Amount = client.Units(5)
	_, err = bank.Transfer(ctx, rent)
	fmt.Println("other amount", errors.Is(err, client.ErrIDConflict), errors.Is(err, client.ErrRefused))

	refund := client.Refund{Payment: rent.ID, Amount: client.Units(2), LeaveCompanyParts: true}
	fmt.Println("without company parts", amounts(must(bank.Refund(ctx, refund))))
}

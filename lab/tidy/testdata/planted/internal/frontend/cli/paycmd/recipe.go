package paycmd

import (
	"context"

	"raftbank/client"
	"raftbank/internal/bank"
	"raftbank/internal/client/clienthook"
	"raftbank/internal/opsclient"
)

type canceller[T any] interface {
	Cancel(context.Context, T) (client.Result, error)
}

type wrapper struct{ *client.Client }

func direct(ctx context.Context, c *opsclient.Client, books client.Books) {
	c.Status(ctx)
	bank.New(c, nil).Transfers(bank.Unrestricted()).Cancel(ctx, client.NewID())

	c.Transfer(ctx, client.Transfer{}) // want layer
	books.Chart(ctx)                   // want layer
	_ = wrapper{c.Client}.History      // want layer
	_ = (*client.Client).Erase         // want layer
	_ = client.Gateway.ConfirmRefusals // want layer
	_ = client.AccountPatch.Apply      // want layer
	_ = c.RefuseMissing                // want layer
	_ = c.Datastore                    // want layer
	_ = clienthook.Ask                 // want layer
}

func throughInterfaces[T any](c bank.Client) {
	_ = any(c).(interface{ Cancel() }).Cancel // the client has no such method

	_ = c.Search                       // want layer
	_ = canceller[client.ID](c).Cancel // want layer
	_ = any(c).(canceller[T]).Cancel   // want layer
}

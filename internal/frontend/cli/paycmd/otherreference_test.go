package paycmd_test

import (
	"testing"

	"raftbank/internal/frontend/cli/exit"
	"raftbank/lab/fixtures/clitest"
)

func TestAnotherReferenceHasItsOwnExitCode(t *testing.T) {
	b := clitest.Teller{T: t, Bank: clitest.BooksBank(t)}
	b.Want(exit.OK, "hold ana:wallet bob:wallet 20 --until 2099-01-01 --id room")
	for _, command := range []string{
		"transfer ana:wallet bob:wallet 5 --id flat",
		"hold capture room 5 --id room:1",
		"refund flat 1 --id flat:back",
	} {
		b.Want(exit.OK, command+" --reference January")

		// Every format reports that the id has paid, and with which reference.
		other := command + " --reference February"
		b.Want(exit.ReferenceDiffers, other, `already paid with the reference "January"`)
		b.Want(exit.ReferenceDiffers, other+" -o table", "moved no money", `already paid with the reference "January"`)
		b.Want(exit.ReferenceDiffers, other+" -o json", `"outcome":"committed"`, `"code":"reference_differs"`, `"reference":"January"`)

		// A retry succeeds with the stored reference, or with none.
		b.Want(exit.OK, command+" --reference January")
		b.Want(exit.OK, command)
	}
}

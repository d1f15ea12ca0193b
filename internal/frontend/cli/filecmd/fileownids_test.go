package filecmd_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/internal/bank"
	"raftbank/internal/frontend/cli/exit"
)

const (
	undoneLine = "id,to,amount\nold,ana:eur,5\n"
	repaid     = "id,to,amount\nold,ana:eur,6\njan,ana:eur,7\nida,ben:eur,8\n"
	asDec2     = "--batch dec2 --again"
)

// payAfterUndo undoes a file, and pays repaid as a batch with ids of its own. It refuses the line ida.
func payAfterUndo(t *testing.T) (d desk, retry string) {
	d = newDesk(t)
	d.pay("wages.csv", undoneLine, "", exit.OK)
	d.Want(exit.OK, undoWages)
	d.Want(exit.OK, "account set ben:eur --state frozen")
	retry = d.advised(d.pay("wages.csv", repaid, asDec2, exit.Refused), "refused lines")
	d.Want(exit.OK, "account set ben:eur --state open")
	return d, retry
}

func TestOtherCommandsKnowTheLinesOfABatchWithItsOwnIDs(t *testing.T) {
	d, _ := payAfterUndo(t)

	d.Want(exit.OK, "get-transfer jan", "7.00")
	d.Want(exit.OK, "get-transfer old", "6.00")
	d.Want(exit.OK, "transfer shop:eur ana:eur 7 --id jan", "moved nothing")
	d.Want(exit.Refused, "cancel jan", "too late to cancel")
	d.Want(exit.Refused, "reverse jan", bank.NewFileBatch("dec2").KeyID("jan").String())

	// The metadata does not make a single transfer a line.
	d.Want(exit.OK, "transfer shop:eur ana:eur 1 --id single --metadata line_id=jan")
	d.Want(exit.OK, "get-transfer jan", "7.00")
}

func TestLineThatNoLongerStoresItsIDIsNotCalledOff(t *testing.T) {
	d, _ := payAfterUndo(t)
	_, err := bank.New(d.Bank, nil).EraseText(t.Context(), bank.Unrestricted(), "jan")
	require.NoError(t, err)

	d.Want(exit.Unknown, "cancel jan", "a file may have paid this id")
}

func TestCancelStopsABatchWithItsOwnIDs(t *testing.T) {
	d, retry := payAfterUndo(t)

	d.Want(exit.OK, "cancel ida", "which was refused")
	d.Want(exit.Usage, retry, `the id "ida" was cancelled`)
	d.pay("wages.csv", repaid, "--batch dec3 --again", exit.Usage)
	d.wantPaid(13, 0)
}

func TestTransferByHandStopsTheRetryOfABatchWithItsOwnIDs(t *testing.T) {
	d, retry := payAfterUndo(t)

	d.Want(exit.OK, "transfer shop:eur ben:eur 8 --id ida")
	d.Want(exit.Usage, retry, `the id "ida" was paid`)
	d.wantPaid(13, 8)
}

func TestWhatPrecededABatchWithItsOwnIDsDoesNotStopIt(t *testing.T) {
	const file = "id,to,amount\n1,ana:eur,5\n2,ben:eur,6\n"
	d := newDesk(t)
	d.Want(exit.OK, "transfer shop:eur ben:eur 6 --id 2")
	d.Want(exit.OK, "cancel 1")
	d.wantPaid(0, 6)
	d.office.served.NowNs = time.Date(2026, 5, 1, 0, 0, 0, 0, time.UTC).UnixNano()
	d.Want(exit.OK, "account set ben:eur --state frozen")
	retry := d.advised(d.pay("wages.csv", file, asDec2, exit.Refused), "refused lines")
	d.Want(exit.OK, "account set ben:eur --state open")

	d.Want(exit.OK, retry)
	d.wantPaid(5, 12)
}

func TestUndoneFileIsNotSaidToBePaidTwice(t *testing.T) {
	d := newDesk(t)
	d.pay("wages.csv", undoneLine, "", exit.OK)
	d.Want(exit.OK, undoWages)

	require.NotContains(t, d.pay("wages.csv", undoneLine, "", exit.Usage), "a second time")
}

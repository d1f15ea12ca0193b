package platform

import (
	"os"
	"time"
)

// busyPatience is how long RetryWhileBusy tries. A virus scanner or an indexer needs a moment, and a
// server that waited much longer would only hide that it cannot work.
const busyPatience = 5 * time.Second

// RetryWhileBusy calls an operation on a file, and repeats it for some seconds while another program
// has the file open. Only Windows refuses operations for that reason.
func RetryWhileBusy(operation func() error) error { return retryWhile(isBusy, operation) }

func retryWhile(busy func(error) bool, operation func() error) error {
	err := operation()
	pause := time.Millisecond
	for waited := time.Duration(0); busy(err) && waited < busyPatience; waited += pause {
		pause = min(2*pause, 100*time.Millisecond)
		time.Sleep(pause)
		err = operation()
	}
	return err
}

// Rename is os.Rename with RetryWhileBusy.
func Rename(from, to string) error {
	return RetryWhileBusy(func() error { return os.Rename(from, to) })
}

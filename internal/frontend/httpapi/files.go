package httpapi

// reservedFiles is how many file descriptors are reserved for the connections to the bank's
// servers, the metrics port and the token file.
const reservedFiles = 512

// connLimit returns how many connections the port keeps open under a limit of open files, where 0
// means that no limit is known. Under a very low limit, callers get half of it.
func connLimit(files uint64) int {
	if files == 0 {
		return maxConns
	}
	return int(min(maxConns, files-min(reservedFiles, files/2)))
}

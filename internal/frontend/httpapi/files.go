package httpapi

// reservedFiles is how many file descriptors are reserved for the connections to the bank's
// servers, the metrics port and the token file.
const reservedFiles = 512

// connLimit returns how many HTTP connections may be open if the process may have the given number
// of open files, where 0 means that no limit is known. At most half of the files are reserved, so a
// limit of 256 still allows 128 connections.
func connLimit(files uint64) int {
	if files == 0 {
		return maxConns
	}
	return int(min(maxConns, files-min(reservedFiles, files/2)))
}

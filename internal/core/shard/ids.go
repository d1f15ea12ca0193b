package shard

import "strconv"

// ID identifies a shard. Ids start at 1, and the cluster that serves shard 1 is called C1.
type ID uint32

// String returns the cluster's name, for example "C1".
func (id ID) String() string { return "C" + strconv.FormatUint(uint64(id), 10) }

// ServerID is a server's number in the configuration. Numbers start at 1.
type ServerID uint32

// String returns the decimal number.
func (id ServerID) String() string { return strconv.FormatUint(uint64(id), 10) }

// Account is the number of an account. The number determines the account's shard (series.go).
type Account uint64

// String returns the decimal number.
func (a Account) String() string { return strconv.FormatUint(uint64(a), 10) }

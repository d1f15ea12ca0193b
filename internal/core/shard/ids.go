package shard

import "strconv"

// ID names a shard, from 1. The cluster that serves shard 1 is called C1.
type ID uint32

// String returns the cluster's name, for example "C1".
func (id ID) String() string { return "C" + strconv.FormatUint(uint64(id), 10) }

// ServerID names a server process, from 1, as it stands in the configuration.
type ServerID uint32

// String returns the decimal number.
func (id ServerID) String() string { return strconv.FormatUint(uint64(id), 10) }

// Account is the number of an account. It says where the account is: see series.go.
type Account uint64

// String returns the decimal number.
func (a Account) String() string { return strconv.FormatUint(uint64(a), 10) }

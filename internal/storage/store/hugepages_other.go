//go:build !linux

package store

import "raftbank/internal/core/ledger"

func allocateSlots(n int) []ledger.Slot { return make([]ledger.Slot, n) }

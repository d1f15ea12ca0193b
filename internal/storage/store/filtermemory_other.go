//go:build !unix

package store

func isMapped(int) bool { return false }

func allocateBlocks(n int) []filterBlock { return make([]filterBlock, n) }

func freeBlocks([]filterBlock) {}

//go:build !unix

package store

func allocateBlocks(n int) []filterBlock { return make([]filterBlock, n) }

func freeBlocks([]filterBlock) {}

package cli

import (
	"os"
	"reflect"
	"regexp"
	"strconv"

	"raftbank/internal/ledger"
	"raftbank/internal/shard"
)

// memoryLimit returns the smallest memory limit, in bytes, that Linux sets for this process or its
// container. It returns 0 if none is known.
func memoryLimit() (limit uint64) {
	for path, pattern := range map[string]string{
		"/proc/self/limits":         `Max data size +(\d+)`,
		"/sys/fs/cgroup/memory.max": `^(\d+)`,
	} {
		text, _ := os.ReadFile(path) // other systems have no such file
		if m := regexp.MustCompile(pattern).FindSubmatch(text); m != nil {
			if n, err := strconv.ParseUint(string(m[1]), 10, 64); err == nil && (limit == 0 || n < limit) {
				limit = n
			}
		}
	}
	return limit
}

// checkFoundingMemory refuses to start a server whose founding accounts alone exceed its memory
// limit. It would create the bank and then run out of memory at every start.
func checkFoundingMemory(accounts shard.Range) error {
	need, limit := accounts.Len()*uint64(reflect.TypeFor[ledger.Account]().Size()), memoryLimit()
	if limit == 0 || need <= limit {
		return nil
	}
	return usageError("the %s founding accounts of this server need more than %s MiB of memory, but the process is limited to %s MiB",
		count(accounts.Len()), count(need>>20), count(limit>>20)).hint("raise the memory limit, or configure a new bank with fewer accounts per cluster")
}

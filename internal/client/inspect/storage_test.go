package inspect

import (
	"errors"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"raftbank/api"
	"raftbank/internal/serverapi"
	"raftbank/internal/serverapi/opsapi"
)

func TestStorageVerdict(t *testing.T) {
	type storage = opsapi.StorageStatus
	type replies = []*serverapi.ScrubReply // half the patience apart; nil: no answer
	reading := func(s storage) *serverapi.ScrubReply { return &serverapi.ScrubReply{Storage: s} }
	done := func(s storage) *serverapi.ScrubReply { return &serverapi.ScrubReply{Done: true, Storage: s} }
	up := opsapi.ServerStatus{Up: true, Storage: &storage{RepairedBlocks: 7}}
	fine, repairing, failing := *up.Storage, storage{RepairedBlocks: 7, RepairingBlocks: 1}, storage{ScrubFailure: "too many open files"}
	codes := map[opsapi.StorageResult]string{opsapi.StorageDamaged: api.CodeViolation, opsapi.StorageUnchecked: api.CodeUnavailable}
	for name, c := range map[string]struct {
		status  opsapi.ServerStatus
		replies replies
		want    opsapi.StorageResult
	}{
		"a long pass":          {up, replies{reading(fine), reading(fine), reading(fine), done(fine)}, opsapi.StorageIntact},
		"down":                 {opsapi.ServerStatus{}, nil, opsapi.StorageUnchecked},
		"starting":             {opsapi.ServerStatus{Cause: api.CauseNotServing}, replies{nil, done(storage{})}, opsapi.StorageIntact},
		"stops meanwhile":      {up, replies{reading(fine), nil, nil}, opsapi.StorageUnchecked},
		"stops with damage":    {up, replies{reading(repairing), nil, nil}, opsapi.StorageDamaged},
		"cannot read":          {up, replies{reading(failing), reading(failing)}, opsapi.StorageUnchecked},
		"repairs":              {up, replies{done(repairing), done(storage{RepairedBlocks: 8})}, opsapi.StorageRepaired},
		"restarts and repairs": {up, replies{nil, done(storage{RepairedBlocks: 1})}, opsapi.StorageRepaired},
		"finds no peer":        {up, replies{done(repairing), done(repairing)}, opsapi.StorageDamaged},
		"a lost block":         {up, replies{done(storage{LostBlocks: 1})}, opsapi.StorageDamaged},
		"the id index":         {up, replies{done(storage{IndexDamage: "a file"})}, opsapi.StorageDamaged},
		"the log":              {up, replies{done(storage{LogDamage: "a file"}), done(storage{RepairedFiles: 1})}, opsapi.StorageRepaired},
		"the key file":         {up, replies{done(storage{FileDamage: "a file"})}, opsapi.StorageDamaged},
		"the search index":     {up, replies{done(storage{SearchRebuilds: 1})}, opsapi.StorageRepaired},
	} {
		t.Run(name, func(t *testing.T) {
			// The check keeps running until the last reply.
			var now time.Time
			check := newServerCheck("C1", &c.status, now)
			for i, reply := range c.replies {
				require.True(t, check.running(), "the result is %s before reply %d", check.Result, i)
				now = now.Add(storageStallTimeout / 2)
				if reply == nil {
					check.failed(errors.New("no answer"), now)
				} else {
					check.answered(*reply, now)
				}
			}

			// The result decides the error code of the whole check.
			code := ""
			if err := storageError([]opsapi.ServerStorageCheck{{Result: opsapi.StorageIntact}, check.ServerStorageCheck}); err != nil {
				code = err.Code
			}
			require.Equal(t, c.want, check.Result)
			require.Equal(t, codes[c.want], code)
		})
	}
}

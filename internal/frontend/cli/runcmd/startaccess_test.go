package runcmd

import (
	"testing"
	"time"

	"raftbank/internal/core/txn"
	"raftbank/internal/frontend/service"
	"raftbank/internal/network/keys"
)

func TestStartRenewsItsToken(t *testing.T) {
	access, now := &bankAccess{authority: keys.New(&txn.KeyRing{Keys: []txn.Key{{ID: 1}}})}, time.Now()
	latest := access.renewing(func() time.Time { return now })
	first, _ := latest()
	now = now.Add(service.Day)
	if same, err := latest(); err != nil || same != first {
		t.Errorf("renewed after a day: %v", err)
	}
	now = now.Add(ownTokenAge - service.ExpiryNotice)
	if next, err := latest(); err != nil || next == first {
		t.Errorf("not renewed before the expiry: %v", err)
	}
}

package view

import (
	"crypto/sha256"
	"encoding/binary"

	"raftbank/internal/serverapi"
)

// RevocationList describes the revocations for comparison with other clusters. oldestKey is the
// lowest id in the server's key file, and nowNs the time of its cluster's clocks.
func (v *View) RevocationList(oldestKey uint32, nowNs int64) *serverapi.RevocationList {
	list := &serverapi.RevocationList{
		Now:      max(nowNs, v.State.TimeNs()) / 1e9,
		FirstKey: int64(max(oldestKey, v.State.FirstKey())),
	}
	for _, r := range v.State.Revoked() {
		subject := sha256.Sum256([]byte(r.Token + "\x00" + r.Name))
		list.Entries = append(list.Entries, serverapi.Revocation{
			Subject: binary.LittleEndian.Uint64(subject[:]),
			Request: r.Request(), Until: r.Until, MadeAt: r.MadeAt(), LastKey: r.LastKey(),
		})
	}
	return list
}

package ledger

// The memory that parts of the state take, in bytes. Each is at least about twice the live data.
// That allows for garbage, for the accounts that change while a checkpoint waits for the disk, and
// for the second state that a server loads to check a fetched checkpoint.
//
// On one Linux server with a million accounts whose names have 20 characters, each took 200 bytes
// of live data, and about 450 of peak resident memory, including the rest of the server. The
// sizing rule in docs/operate/sizing.md comes from these averages.
const (
	accountBytes  = 280 // every account
	indexedBytes  = 200 // in addition for one that was opened, without its name
	nameByteBytes = 2
	metadataBytes = 80 // for the reference; the text is on disk
	capBytes      = 110
	// HoldBytes is the memory of an active hold. Its text is on disk.
	HoldBytes = 480
)

// Footprint estimates the memory of the parts of a state that callers can enlarge permanently. It
// follows from the state alone, so it is the same on all replicas. Apply does not depend on it.
type Footprint struct {
	AccountBytes, HoldBytes uint64
}

// Total returns the sum, in bytes.
func (f Footprint) Total() uint64 { return f.AccountBytes + f.HoldBytes }

// Footprint returns the estimate for the present accounts and active holds.
func (s *State) Footprint() Footprint {
	indexed, nameBytes, withMetadata := s.accounts.Sizes()
	return Footprint{
		AccountBytes: uint64(s.accounts.Len()*accountBytes + indexed*indexedBytes + nameBytes*nameByteBytes + withMetadata*metadataBytes + s.accounts.Caps()*capBytes),
		HoldBytes:    uint64(s.holds.Len()) * HoldBytes,
	}
}

// Opens returns the name of the account that a change opens, and the memory that the account takes
// if it is new. ok is false for other changes.
func (c Change) Opens() (name string, bytes uint64, ok bool) {
	const nameAt = 1 + 4 + 16
	if c.Kind() == ChangeCap {
		c, bytes = c.WithoutCap(), capBytes
	}
	switch {
	case c.Kind() == ChangeOpen && len(c) >= nameAt:
		name = string(c[nameAt:])
	case c.Kind() == ChangeOpenWithMetadata && len(c) > nameAt+int(c[min(nameAt, len(c)-1)]):
		name, bytes = string(c[nameAt+1:][:c[nameAt]]), bytes+metadataBytes
	default:
		return "", 0, false
	}
	return name, bytes + uint64(accountBytes+indexedBytes+len(name)*nameByteBytes), true
}

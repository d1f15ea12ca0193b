package wire

// DiskWarning returns the unsolicited reply with which a server tells its peers that its disk is
// nearly full. hasReserve says that it still has space for captures and releases. That is sent in
// Body, which older servers neither set nor read.
func DiskWarning(text string, hasReserve bool) *Reply {
	m := &Reply{Status: StatusBusy, Text: text}
	if hasReserve {
		m.Body = []byte{1}
	}
	return m
}

// HasDiskReserve returns the hasReserve of a DiskWarning.
func (m *Reply) HasDiskReserve() bool { return len(m.Body) > 0 && m.Body[0] == 1 }

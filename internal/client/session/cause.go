package session

import "raftbank/internal/client/route"

// CauseOther is the cause for Driver.Down when connecting again may help.
const CauseOther = route.CauseOther

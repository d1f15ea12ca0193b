package serverapi

import "raftbank/internal/serverapi/opsapi"

// PossibleLossAdvice lets a server's log give the same advice as the status.
const PossibleLossAdvice = opsapi.PossibleLossAdvice

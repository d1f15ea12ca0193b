package serverapi

import "raftbank/api"

// PossibleLossAdvice lets a server's log give the same advice as the status.
const PossibleLossAdvice = api.PossibleLossAdvice

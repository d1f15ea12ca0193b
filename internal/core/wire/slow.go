package wire

// IsSlow reports whether a request can keep a server busy for long, because it scans the history
// or all accounts. A copy that is sent to the same server would only queue up behind it.
func IsSlow(m Message) bool {
	switch m := m.(type) {
	case *AuditRequest:
		return m.Step == AuditCollect
	case *QueryRequest:
		switch m.Kind {
		case QueryRelated, QueryPastAccounts, QueryPastTotals, QueryPeriod,
			QuerySearch, QueryPaymentTotals, QueryAccountSearch,
			QueryTrialBalance, QueryJournal, QueryDated, QueryGroup, QueryOverdrawn, QueryCustomerSums:
			return true
		}
	}
	return false
}

package serverapi

// PastAccounts are accounts as they were at a past time.
type PastAccounts struct {
	Accounts []Account `json:"accounts"` // without those that did not exist then
	// Provisional is set if the time was not final on the shard when the first request arrived.
	Provisional bool `json:"provisional,omitempty"`
	// Next is set if the server has not finished. Accounts is then empty, and the caller sends the
	// request again with this cursor.
	Next string `json:"next,omitempty"`
}

// Finality says whether a time is final on a shard: no further payment can be dated at or before it
// there. If it is not, the other fields show what an audit of that time must wait for.
type Finality struct {
	Final     bool   `json:"final"`
	Level     uint32 `json:"level"`
	FoundedNs int64  `json:"founded_ns"` // the time of the shard's first row
	BookNs    int64  `json:"book_ns"`
	SplitNs   int64  `json:"split_ns,omitempty"` // the time of the split that made the shard, if one did
	Rows      uint64 `json:"rows"`
	// OldestVote is the id of the oldest prepared transfer, and OldestVoteRow the position of its
	// vote. If no transfer is prepared, OldestVote is empty and OldestVoteRow equals Rows.
	OldestVote    string `json:"oldest_vote,omitempty"`
	OldestVoteRow uint64 `json:"oldest_vote_row"`
}

// PastTotals is one page of a shard's totals at a final time. The totals are the sum of all pages.
type PastTotals struct {
	Totals []PastTotal `json:"totals"`
	// Untimed lists the transfers between shards that have no commit time, and that this shard
	// posted after that time. Each is an id of 16 bytes, the number of participants in 1 byte, and
	// their ids in 4 bytes each, little-endian.
	Untimed []byte `json:"untimed,omitempty"`
	Next    string `json:"next,omitempty"`
	// NextNs is the time of the row at which Next continues.
	NextNs int64 `json:"next_ns,omitempty"`
}

// PastTotal is the sum of the balances in one currency.
type PastTotal struct {
	Currency  string `json:"currency,omitempty"`
	Accounts  int64  `json:"accounts"` // of customers
	Customers string `json:"customers"`
	Bank      string `json:"bank"`
}

// Period is a page of the statement of a period, ordered by commit time.
type Period struct {
	History
	OpeningBalance string `json:"opening_balance,omitempty"` // on the last page
	ClosingBalance string `json:"closing_balance,omitempty"` // on every page, except for empty pages before the first line
	Provisional    bool   `json:"provisional,omitempty"`
}

package planted

// Bug names one planted bug.
type Bug uint16

// The bugs. What each breaks stands in the list that All returns.
const (
	None Bug = iota
	NoTombstone
	TombstoneDropped
	WildcardMissed
	PoisonObeyed
	CancelOverVote
	UnilateralAbort
	BystanderBelieved
	OtherContentFinished
	GapFinished
	ContentIgnored
	CommitForgotten
	RefusalForgotten
	RefusalAsCancel
	PostedTwice
	CreditNotPosted
	ReservationKept
	ReservationIgnored
	FloorUnchecked
	AmountsUnbounded
	RefusedAtOnce
	ChainNotExtended
	NoRecovery
	RecoveryForgets
	PoisonTimerRestarts
	CertificateUnverified
	ForeignBankAccepted
	UnknownKeyAccepted
	EarlyAck
	TimeoutAsFailure
	VoteBeforeApply
	AckBeforeSync
	RefusedVoteCounts
	AnswersSwapped
	LostAsRefused
	AppliedTwice
	RefusalOfDebit
	PrecheckOnly
	DeferralLost
	DeferralRevived
	DeferredOnce
	DeferredForNew
	CapSkippedLocally
	CapIgnoresPrepared
	CapFreedEarly
	CapRefusesAtOnce
	CapRefusesRefund
	CapRefusesForced
	CapLostByChange
	CapLostBySplit
	CapOvertaken
	CapNeedsNoRight
	FreezeUnfreezes
	SupportPays
	SupportChangesAll
	StaleRead
	NoReadIndex
	ReadContextReused
	ReadUnsettled
	ReadAtEnd
	ReadPerTransfer
	ReadFromInquiry
	ReadAsksAlone
	EarlyNone
	StaleNone
	EmptiedAccepted
	RolledBackAccepted
	VoteUnsynced
	EntriesUnsynced
	DamageCut
	TailKept
	DiscardedWithoutDoubt
	DoubtForgotten
	VoteInLastBlock
	StaleLogReport
	DoubtEndsByMajority
	HistoryUnsynced
	HistoryKept
	CheckpointTorn
	CheckpointUnflushed
	PagesBeforeHead
	PageSkipped
	FutureBelieved
	IDGroupOverwritten
	IDBucketOverwritten
	IDFilterStale
	IdsMissing
	RepairNotWritten
	SyncRetried
	BlockUnchecked
	FrameUnchecked
	RetryNewID
	BreakAsRefusal
	SomeShards
	StatusOnly
	AnyTombstone
	LoneTombstone
	SomeAnswers
	TombstoneTwice
	AuditNotHeld
	AuditReadsNotHeld
	AuditInquiriesNotHeld
	AuditFollowerLeaks
	AuditFollowerPatience
	AuditVoidIgnored
	AuditVoidUnlogged
	AuditStaleConfirm
	AuditEarlyConfirm
	AuditNoPatience
	AuditLocalCut
	AuditOldEpoch
	AuditUnsettled
	CountSeesEdits
	SnapshotUnsynced
	SnapshotUnchecked
	LearnerPromotedEarly
	CheckpointTermUnchecked
	OldBlocksBelieved
	ReuseUnsynced
	RemovedReadmitted
	ReplacedEarly
	SilenceLacks
	LostByStaleLog
	FollowerTrusts
	TermsUsedTwice
	OldTermBelieved
	VotesUngreeted
	TombstonesUngreeted
	StaleJudge
	GreetedFirst
	RevocationForgotten
	CutoffKept
	BackupForgotten
	ErasedComesBack
	RepairMisplaced
	RepairRestoresText
	RepairOverclaims
	RepairKeepsJournal
	RepairUnsynced
	RepairTrustsBackup
	RepairKeepsBackupText
	RepairLostEarly
	MoveDropsUncommitted
	MoveSkipsCheckpoint
	FinishDelaysAnswers
	OnlyOldestEntryLost
	LostPartNotResent
	PackUnsynced
	PackOutlivesErasure
	PackedTextKept
	PatchesUnlogged
	VotesLeftOut
	LoneVoteKept
	BankSideByTable
	LateCapture
	EarlyExpiry
	HoldEndsBusy
	OneClock
	CapturesUnclaimed
	NetIgnored
	JumpFollowed
	RestartTrustsJump
	OwnVoteTime
	BookTimeStays
	HoldsByBookTime
	OpenVoteFinal
	FinalAtBookTime
	SomeVotesTimed
	TimeUncertified
	TimeBeforeLevel
	BookTimeForgotten
	PastAuditByRowTime
	PastBalanceByRowTime
	PastAuditEarly
	PastNeverProvisional
	PastSettingsOfToday
	InTransitLeftOut
	PeriodUnsorted
	EmptyHoldStays
	EmptyHoldEndsUnraised
	LateExtension
	ExtensionShortens
	TextUncompared
	TextOfRetry
	OtherTextUnreported
	MetadataKept
	NameBeforeLevel
	DecimalsOverwritten
	DecimalsForgotten
	NamesForgotten
	NamesUnrecorded
	NamesUnchecked
	NamesUncheckedAtStart
	PaysBeforeNames
	BackupNotCompared
	MinorityConfirms
	OwnClusterSkipped
	ConfirmationUnsynced
	HitAnsweredLocally
	IDsUnordered
	TombstoneIsHit
	FirstLookupPasses
	SkippedForGood
	SplitUnchecked
	SettingsUnscanned
	PayersAtOnce
	UnaskedNotPoisoned
	OneNone
	OneYes
	MajorityCommits
	LevelUnasked
	LevelUnchecked
	AllAgain
	AllUsesCredit
	AllUnsettled
	RefundUnlimited
	PreparedRefundIgnored
	UnpaidRefunded
	RefundUnmirrored
	RefundRefunded
	ExchangeInPart
	KeeperNotPayer
	RefundBeforePayment
	RefundRefusedAtOnce
	RefundKeyUnsaved
	RefundKeyUnfetched
	RefundsUnsettled
	RefundBeforeLevel
	OwnerSeesLaterParts
	OwnerSeesAttempts
	EventShowsWholeOrder
	LaterPartsUnchecked
	MissingNotFinal
	RetryEchoesNote
	RefundNoTombstone
	RefundCopyOverlooked
	RefundRefusalNotFinal
	RefundCrossesSplit
	RefundIgnoresOwners
	RefundDrifts
	RefundUnbalanced
	RefundShowsWholeOrder
	AnchorIgnored
	AnchorUnchecked
	CompanyPartsEarly
	PassedOnRefunded
	OldVersionPoisons
	OldVersionNone
	NewerTableBelieved
	SignedAfterSplit
	WaitsSurviveSplit
	DeferralSurvivesSplit
	ParticipantsKept
	CopiesForgotten
	CutCrossesSplit
	LostSplitUnnoticed
	SplitJudgedStale
	TwoPlansOpen
	CancelledPlanAccepted
	PlanCancelledLate
	AnyPlanClosed
	OldVersionVotes
	OldVersionCancels
	SplitDropsVotes
	SplitForgetsOutcomes
	SplitForgetsVoteID
	SplitKeepsAudit
	SplitDoublesBank
	SplitKeepsPending
	RowsByPresentTable
	MovedMetadataKept
	SplitDropsHolds
	InheritedCountedTwice
	ResolveOldShards
	AuditCrossesSplit
	GainedShardIgnored
	PayersByID
	WrongShardRefusesAll
	NewerVoteCounts
	TableNotDelivered
	EventsByLowestID
	EventsByPresentTable
	InheritedEvents
	ChildInEarlierAudit
	LearnerUnfenced
	LearnersRemovedEarly
	AddedServerFounds
	PromotedAlone
	PendingClockCounts
	PendingVouches
	AddedCountsAsEmpty
	OldClientAdmitted
	FetcherHasRoom
	FullDiskKeepsLog
	ProposedTakeNoMemory
	UncommittedRowsShared
	BackupsEvictAudits
	BackupMarkForgotten
	RunningBackupsEvict
	AbandonedCutUnmarked
	LockIgnored
	LockAtFinish
	ClosedBeforeMidnight
	OffsetsUncopied
	NoRefundUncopied
	NoRefundAfterType
	NoRefundIgnored
	ClosedWhilePrepared
	ConfirmedUncopied
	ChartAddedAnywhere
	DateOverdraws
	LateClearingRefused
	DepositPassesCap
	PastIgnoresDecrease
	AdjustmentIsPayment
	OverdrawSkipsAll
	DateOutsideDigest
	TermsMixed
	SideCountedTwice
	SumsSurviveSplit
	SumsIgnoreKnownAt
	SumsIgnoreZone
	StretchPassesTime
	RestoreLosesChart
	RefundDebitsAsset
	FutureDateAccepted
	RefundUnrestricted
	AnyoneOverdraws
	AnyoneBackdates
	AccountantReopens
	ScanIsSilent
	CopyJoinsOldScan
	StrandedKeepalive
	SlowFollowerLeads
	LeadershipCircles
	NewBankTrusted
	FactsSharedEarly
	OtherFactsShared
	AnyoneForces
	ForcePaysClosed
	ForceTakesReserved
	AbortLowersHold
	HoldAfterClearing
	ClearedHoldStays
	ForceLowersAnyHold
	RestoreKeepsHeld
	ClearingRefusesTwice
	ClearingReadTwice
	FrozenPaysAnyone
	FrozenPassesOn
	FeeFromOwnMoney
	OwnRefundPassesCap
	ControlsBeforeLevel
	ForcedSweepOverdraws
	ForcedTimesOut
	TimeoutUnrecorded
	LevelRefusalUnrecorded
	AdjustedAgain
	IncreaseUnfunded
	IncreaseIgnoresFreeze
	ExpiredHoldAdjusted
	OtherHoldAdjusted
	IncreaseRefusedAtOnce
	DecreaseTakesReserved
	DecreaseCaptures
	DecreasedHoldStays
	GrantUnsettled
	RetryComparedWithGrant
	CancelOnlyReleases
	PayeeIncreases
	PayerDecreases
	OwnerCancelsAnyHold
	MisplacedBlockRead
	FirstBlockMisreported
	CutProvesRollback
	LeaderRollbackMissed
	AttemptsShareProof
	LateMessageProvesLife
	UnusedSegmentIsLog
	HeartbeatUnchecked
	LostMembersIgnored
	SilentServerSuffices
	NewVoterUncounted
	SplitDropsCommitTime
	SplitInventsCommitTime
	LevelHidesLostEntry
	LevelHidesLostSplit
	SplitsUngreeted
	UnreadableFileRefused
	ZeroTimeJoined
	DistantLearnerLacks
)

// Info describes a planted bug.
type Info struct {
	Bug  Bug
	Name string
	What string // the mutation, in one sentence
	// Model names the faulty variants of models/*.pml that this is; empty: none.
	Model string
}

// All lists the planted bugs.
func All() []Info {
	return []Info{
		{NoTombstone, "no-tombstone", "an inquiry with poison is answered ABORTED, and no tombstone is written", "commit.pml BUG_NOTOMB"},
		{TombstoneDropped, "tombstone-dropped", "a late PREPARE is accepted where a tombstone of its content stood", "commit.pml BUG_FORGETA"},
		{WildcardMissed, "wildcard-missed", "the wildcard of CANCEL does not answer a late PREPARE", "cancel.pml BUG_WILDMISS"},
		{PoisonObeyed, "poison-obeyed", "a shard in P obeys a poisoned inquiry, which proves nothing", "commit.pml BUG_CANCELP"},
		{CancelOverVote, "cancel-over-vote", "CANCEL turns a vote into the wildcard", "cancel.pml BUG_OVERVOTE"},
		{UnilateralAbort, "unilateral-abort", "a shard in P aborts by itself after t2", "commit.pml BUG_UNILATERAL"},
		{BystanderBelieved, "bystander-believed", "a certificate of a shard outside P undoes a vote", "commit.pml BUG_BYSTANDERP, cancel.pml BUG_BYSTANDER"},
		{OtherContentFinished, "other-content-finished", "facts about other content under the id finish a prepared transfer", ""},
		{GapFinished, "gap-finished", "the commit of a run of votes covers those between them that nobody has certified", ""},
		{ContentIgnored, "content-ignored", "an id answers with its outcome whatever the content is", ""},
		{CommitForgotten, "commit-forgotten", "a committed transfer is forgotten 16 rows later", "commit.pml BUG_FORGETC"},
		{RefusalForgotten, "refusal-forgotten", "a refusal is told and not recorded: the same id can be applied later", "all.pml BUG_FORGET"},
		{RefusalAsCancel, "refusal-as-cancel", "an id that was refused for a missing account or hold is recorded as cancelled", "reason.pml BUG_ASCANCEL"},
		{PostedTwice, "posted-twice", "a one-shard transfer that comes again is posted again", ""},
		{CreditNotPosted, "credit-not-posted", "a commit moves the debit and not the credit", ""},
		{ReservationKept, "reservation-kept", "an abort leaves the reservation where it is", ""},
		{ReservationIgnored, "reservation-ignored", "a debit is checked against the posted balance, reservations left out", "commit.pml BUG_NOESCROW"},
		{FloorUnchecked, "floor-unchecked", "a debit is not checked against what can be spent, nor is the floor asserted", ""},
		{AmountsUnbounded, "amounts-unbounded", "the parts of a payment may come to more than 128 bits hold", ""},
		{RefusedAtOnce, "refused-at-once", "insufficient funds is said without settling what is pending", "refuse.pml BUG_NOSETTLE, justify.pml BUG_NOSETTLE, hold.pml BUG_RESTATONCE"},
		{ChainNotExtended, "chain-not-extended", "the chain leaves entries without payload out", ""},
		{NoRecovery, "no-recovery", "participants never ask about a prepared transfer", "commit.pml BUG_NORESOLVE"},
		{RecoveryForgets, "recovery-forgets", "a new leader does not know what was prepared before its time", ""},
		{PoisonTimerRestarts, "poison-timer-restarts", "each inquiry starts the transfer's age anew, so that none is ever poisoned", ""},
		{CertificateUnverified, "certificate-unverified", "the MAC of a certificate is not checked", ""},
		{ForeignBankAccepted, "foreign-bank-accepted", "a certificate of another bank counts", ""},
		{UnknownKeyAccepted, "unknown-key-accepted", "a certificate under an unknown key counts", ""},
		{EarlyAck, "early-ack", "the client reports success after one YES", "commit.pml BUG_EARLYACK"},
		{TimeoutAsFailure, "timeout-as-failure", "the client reports a transfer as aborted when it does not know", ""},
		{VoteBeforeApply, "vote-before-apply", "a vote is disclosed when it is proposed", ""},
		{AckBeforeSync, "ack-before-sync", "a replica acknowledges and votes before its write", ""},
		{RefusedVoteCounts, "refused-vote-counts", "a refusal to vote for a leader counts as a vote", ""},
		{AnswersSwapped, "answers-swapped", "the results of an entry go to its callers in reverse order", ""},
		{LostAsRefused, "lost-as-refused", "a deposed leader says NOT_LEADER of what it has appended", ""},
		{AppliedTwice, "applied-twice", "a restarted replica applies the last entry of its log's committed part twice", ""},
		{RefusalOfDebit, "refusal-of-debit", "only pending credits are settled before a refusal: an aborted debit still holds its reservation", "refuse_debit.pml, justify.pml BUG_CREDITS"},
		{PrecheckOnly, "precheck-only", "the leader looks at the balance before it proposes, and not again at apply", "refuse.pml BUG_PRECHECK"},
		{DeferralLost, "deferral-lost", "a deferred transfer is not proposed again", ""},
		{DeferralRevived, "deferral-revived", "a deferred transfer that was reported as not applied is still proposed again", ""},
		{DeferredOnce, "deferred-once", "a transfer is refused after one deferral, whatever took the money meanwhile", "justify.pml BUG_ONCE"},
		{DeferredForNew, "deferred-for-new", "a deferred transfer is refused unless something new is pending", "justify.pml BUG_ONLYNEW"},
		{CapSkippedLocally, "cap-skipped-locally", "a transfer within a shard ignores the maximum balance", ""},
		{CapIgnoresPrepared, "cap-ignores-prepared", "prepared credits do not count towards the maximum balance", "justify.pml BUG_POSTED"},
		{CapFreedEarly, "cap-freed-early", "a prepared debit makes room below the maximum balance", "justify.pml BUG_EARLY"},
		{CapRefusesAtOnce, "cap-refuses-at-once", "a credit is refused for the maximum balance without settling what is prepared", ""},
		{CapRefusesRefund, "cap-refuses-refund", "the maximum balance applies to refunds", ""},
		{CapRefusesForced, "cap-refuses-forced", "the maximum balance applies to forced payments", ""},
		{CapLostByChange, "cap-lost-by-change", "an older client's change removes the maximum balance", ""},
		{CapLostBySplit, "cap-lost-by-split", "a split loses the maximum balances", ""},
		{CapOvertaken, "cap-overtaken", "payments of an ordered batch into a capped account do not wait for each other", ""},
		{CapNeedsNoRight, "cap-needs-no-right", "the right transfer can change a maximum balance", ""},
		{FreezeUnfreezes, "freeze-unfreezes", "a freeze can lift a block", ""},
		{SupportPays, "support-pays", "the right support can send any single record", ""},
		{SupportChangesAll, "support-changes-all", "over HTTP, the right support can change every setting", ""},
		{StaleRead, "stale-read", "a strong read is answered by any replica at once", ""},
		{NoReadIndex, "no-read-index", "whoever believes to lead answers strong reads without asking the others", ""},
		{ReadContextReused, "read-context-reused", "every ReadIndex attempt of a leadership bears the same context", ""},
		{ReadUnsettled, "read-unsettled", "a strong read shows what is posted at its read point, and settles nothing", "read.pml BUG_POSTED, read3.pml BUG_POSTED"},
		{ReadAtEnd, "read-at-end", "a strong read shows the account as it is when the settlement is over, not as of its read point", "read.pml BUG_CURRENT, read3.pml BUG_CURRENT"},
		{ReadPerTransfer, "read-per-transfer", "a strong read shows what it found undecided if that is posted by now", "read.pml BUG_LATER, read3.pml BUG_LATER"},
		{ReadFromInquiry, "read-from-inquiry", "a strong read decides each pending transfer from the inquiry, and awaits no FINISH", "read.pml BUG_FIRSTRULE"},
		{ReadAsksAlone, "read-asks-alone", "an inquiry's NONE counts only for the newest of the reads that wait for it", "read.pml BUG_OWNASK, read3.pml BUG_OWNASK"},
		{EarlyNone, "early-none", "a NONE counts for a read that began after it was asked for", "read.pml BUG_EARLYASK, read3.pml BUG_EARLYASK, audit_total.pml BUG_EARLYNONE"},
		{StaleNone, "stale-none", "NONE of a replica that does not lead is believed", "read.pml BUG_STALE"},
		{EmptiedAccepted, "emptied-accepted", "raft ids bear no incarnation, so that a server with an emptied directory is let in", ""},
		{RolledBackAccepted, "rolled-back-accepted", "a peer whose directory was rolled back is let in", ""},
		{VoteUnsynced, "vote-unsynced", "a raft vote is written and not synced", ""},
		{EntriesUnsynced, "entries-unsynced", "log entries, the votes on transfers, are written and not synced", ""},
		{DamageCut, "damage-cut", "damage in the middle of the log is cut off like a torn tail", ""},
		{TailKept, "tail-kept", "a torn tail is not cut: the log goes on behind it", ""},
		{DiscardedWithoutDoubt, "discarded-without-doubt", "a damaged last block is cut off like a torn write, and the server votes as usual", "doubt.pml BUG_NODOUBT"},
		{DoubtForgotten, "doubt-forgotten", "the doubt about a discarded block is not written to disk", "doubt.pml BUG_FORGET"},
		{VoteInLastBlock, "vote-in-last-block", "a vote is sent before a mark block follows it", "doubt.pml BUG_NOMARK"},
		{StaleLogReport, "stale-log-report", "a server in doubt counts a report from the doubted term", "doubt.pml BUG_STALE"},
		{DoubtEndsByMajority, "doubt-ends-by-majority", "a server in doubt compares logs with only a majority", "doubt.pml BUG_MAJORITY"},
		{HistoryUnsynced, "history-unsynced", "a checkpoint is written before the history that it counts on is synced", ""},
		{HistoryKept, "history-kept", "at a start the history keeps what lies behind the checkpoint's end", ""},
		{CheckpointTorn, "checkpoint-torn", "a checkpoint's applied index is written before its accounts, in a batch of its own", ""},
		{CheckpointUnflushed, "checkpoint-unflushed", "the log is cut before the checkpoint is flushed", ""},
		{PagesBeforeHead, "pages-before-head", "the pages of a streamed checkpoint are committed as they are written, before its head", ""},
		{PageSkipped, "page-skipped", "an account changes before the checkpoint under way has saved it", ""},
		{FutureBelieved, "future-believed", "ids in the table are believed whose rows are not there yet", ""},
		{IDGroupOverwritten, "id-group-overwritten", "ids go to the table without the others of their group that it holds", ""},
		{IDBucketOverwritten, "id-bucket-overwritten", "a run of scattered ids replaces its buckets instead of appending to them", ""},
		{IDFilterStale, "id-filter-stale", "the id filter is not given the ids of runs that are written after it was loaded", ""},
		{IdsMissing, "ids-missing", "a checkpoint counts ids as written that are in memory only", ""},
		{RepairNotWritten, "repair-not-written", "what recovery read is synced and not written again", ""},
		{SyncRetried, "sync-retried", "a sync of the log that failed is tried again, and the process goes on when that says ok", ""},
		{BlockUnchecked, "block-unchecked", "the checksum of a log block is not checked", ""},
		{FrameUnchecked, "frame-unchecked", "the checksum of a frame is not checked", ""},
		{RetryNewID, "retry-new-id", "a client sends a transfer again under a new id", ""},
		{BreakAsRefusal, "break-as-refusal", "a broken connection counts as a sure refusal", ""},
		{SomeShards, "some-shards", "cancel reports an abort when the first shard has its wildcard", "cancel.pml BUG_SOMESHARDS"},
		{StatusOnly, "status-only", "cancel reports an abort of what no shard knows, and writes no tombstone", "cancel.pml BUG_STATUSONLY"},
		{AnyTombstone, "any-tombstone", "cancel takes one shard's tombstone of one content for an abort of all", "cancel.pml BUG_ANYTOMB"},
		{LoneTombstone, "lone-tombstone", "resolve believes a lone tombstone, which may be a bystander's", "commit.pml BUG_BYSTANDERC, cancel.pml RESOLVE BUG_ANYTOMB"},
		{SomeAnswers, "some-answers", "resolve says what those shards show that have answered, and does not wait for the others", "cancel.pml RESOLVE BUG_SOMESHARDS"},
		{TombstoneTwice, "tombstone-twice", "tombstones are counted by answers and not by shards: one that STATUS has shown, and a copy of an answer, count again", ""},
		{AuditNotHeld, "audit-not-held", "a shard withholds nothing during an audit", "audit.pml BUG_NOHOLD, audit_total.pml BUG_NOHOLD"},
		{AuditReadsNotHeld, "audit-reads-not-held", "reads are not withheld during an audit", "audit.pml BUG_READLEAK"},
		{AuditInquiriesNotHeld, "audit-inquiries-not-held", "answers to other shards' inquiries are not withheld", "audit.pml BUG_INQLEAK"},
		{AuditFollowerLeaks, "audit-follower-leaks", "the leader alone withholds", "audit.pml BUG_FOLLOWER"},
		{AuditFollowerPatience, "audit-follower-patience", "a follower gives up withholding by its own timer", "audit.pml BUG_FOLLOWERPATIENCE"},
		{AuditVoidIgnored, "audit-void-ignored", "CONFIRM says that the shard withholds, though the number is void", "audit.pml BUG_IGNOREVOID"},
		{AuditVoidUnlogged, "audit-void-unlogged", "a leader that loses patience replies without logging VOID", "audit_total.pml BUG_VOLATILE"},
		{AuditStaleConfirm, "audit-stale-confirm", "whoever believes to lead confirms without asking the others", "audit_total.pml BUG_STALECONFIRM"},
		{AuditEarlyConfirm, "audit-early-confirm", "the answer to BARRIER counts as the shard's confirmation", "audit_total.pml BUG_EARLYCONFIRM"},
		{AuditNoPatience, "audit-no-patience", "a shard withholds until it is told otherwise", "audit_total.pml BUG_NOPATIENCE"},
		{AuditLocalCut, "audit-local-cut", "the commit epoch is that of the shard's own vote", "audit.pml BUG_LOCALCUT, audit_total.pml BUG_OWNEPOCH, restore.pml BUG_EPOCH"},
		{AuditOldEpoch, "audit-old-epoch", "a vote behind a BARRIER bears an epoch from before it", "audit_total.pml BUG_OLDEPOCH"},
		{AuditUnsettled, "audit-unsettled", "a shard gives its part without settling what was prepared at the cut", "audit_total.pml BUG_NOSETTLE"},
		{CountSeesEdits, "count-sees-edits", "a count in slices includes changes that were made after it began", ""},
		{SnapshotUnsynced, "snapshot-unsynced", "a fetched checkpoint is acknowledged before the name of its generation is durable", ""},
		{SnapshotUnchecked, "snapshot-unchecked", "the checksum of a checkpoint's part is not looked at", ""},
		{LearnerPromotedEarly, "learner-promoted-early", "a new server votes before it has what the others hold", ""},
		{CheckpointTermUnchecked, "checkpoint-term-unchecked", "a member's checkpoint acknowledges whatever entry a deposed leader holds at its index", ""},
		{OldBlocksBelieved, "old-blocks-believed", "blocks that a used segment held before count in it", ""},
		{ReuseUnsynced, "reuse-unsynced", "a used segment gets its new header before its old name is surely gone", ""},
		{RemovedReadmitted, "removed-readmitted", "a member that was removed is taken for one that is not known yet", ""},
		{ReplacedEarly, "replaced-early", "replace says that it is done when the last change of the membership is proposed", ""},
		{SilenceLacks, "silence-lacks", "at a start, a server that does not answer counts as one that has lost what was committed", "torn.pml BUG_SILENCE"},
		{LostByStaleLog, "lost-by-stale-log", "a server that missed a replacement reports a lost majority from its outdated list of voters", ""},
		{FollowerTrusts, "follower-trusts", "a follower takes what its leader sends, and does not compare it with what it knows as committed", "torn.pml BUG_NOFOLLOW"},
		{TermsUsedTwice, "terms-used-twice", "a server that starts goes on with the term that its disk has", "torn.pml BUG_TERMS"},
		{OldTermBelieved, "old-term-believed", "certificates of earlier terms count after a new leader has greeted", "greet.pml BUG_NOFENCE, greet.pml BUG_FORGET"},
		{VotesUngreeted, "votes-ungreeted", "a new leader votes on transfers with a shard that has not answered its greeting", "greet.pml BUG_EARLYVOTE"},
		{TombstonesUngreeted, "tombstones-ungreeted", "a new leader writes and certifies tombstones for such transfers", "greet.pml BUG_EARLYPOISON"},
		{StaleJudge, "stale-judge", "a leader compares a greeting's answer with its log without asking the others whether it still leads", "greet.pml BUG_STALEJUDGE"},
		{GreetedFirst, "greeted-first", "a leader answers greetings only when its own were answered", "greet.pml BUG_BLOCK"},
		{RevocationForgotten, "revocation-forgotten", "a checkpoint lacks the revoked tokens", ""},
		{CutoffKept, "cutoff-kept", "revoking a name again spares the tokens that were created since the first time", ""},
		{BackupForgotten, "backup-forgotten", "a checkpoint lacks the note of the last backup", ""},
		{ErasedComesBack, "erased-comes-back", "a replica that fetches a checkpoint keeps rows from before a text was erased", ""},
		{RepairMisplaced, "repair-misplaced", "a repair writes the first block of a copy at the position of every block", "repair.pml BUG_POSITION"},
		{RepairRestoresText, "repair-restores-text", "a repair keeps text that this server has erased and its peer has not", "repair.pml BUG_NOERASE"},
		{RepairOverclaims, "repair-overclaims", "a copy claims an erasure that its source has not completed", "repair.pml BUG_HALF"},
		{RepairKeepsJournal, "repair-keeps-journal", "a repair leaves an older form of its block in ERASING", ""},
		{RepairUnsynced, "repair-unsynced", "a repaired packed file replaces the original before it is durable", ""},
		{RepairTrustsBackup, "repair-trusts-backup", "a repair does not compare the row that follows a backup's blocks", "repair.pml BUG_ORIGIN"},
		{RepairKeepsBackupText, "repair-keeps-backup-text", "a repair keeps text that was erased after the backup", "repair.pml BUG_NOSCAN"},
		{RepairLostEarly, "repair-lost-early", "a peer that has not replayed its log counts as having no copy", "repair.pml BUG_EARLY"},
		{MoveDropsUncommitted, "move-drops-uncommitted", "a log that moves past damage leaves its uncommitted entries behind", ""},
		{MoveSkipsCheckpoint, "move-skips-checkpoint", "damaged log segments are removed before a checkpoint has replaced them", ""},
		{FinishDelaysAnswers, "finish-delays-answers", "a FINISH waits for a write although a read or a refusal waits for it", ""},
		{OnlyOldestEntryLost, "only-oldest-entry-lost", "a deposed leader reports all but its oldest entry in flight as never logged", ""},
		{LostPartNotResent, "lost-part-not-resent", "a repeated request for a part of a checkpoint counts as an acknowledgement", ""},
		{PackUnsynced, "pack-unsynced", "a packed file replaces the original before it is synced", "pack.pml BUG_NOSYNC"},
		{PackOutlivesErasure, "pack-outlives-erasure", "a file is replaced with a packed copy from before an erasure", "pack.pml BUG_NOCANCEL"},
		{PackedTextKept, "packed-text-kept", "an erasure leaves the old bytes of a packed block in its file", "pack.pml BUG_NOZERO"},
		{PatchesUnlogged, "patches-unlogged", "a packed block is overwritten without a copy in ERASING", "pack.pml BUG_NOJOURNAL"},
		{VotesLeftOut, "votes-left-out", "a restore leaves out transfers that were prepared everywhere", "restore.pml BUG_LEFTOUT"},
		{LoneVoteKept, "lone-vote-kept", "a restore commits what one cluster has voted for", "restore.pml BUG_LONE"},
		{BankSideByTable, "bank-side-by-table", "a side of the company account happens wherever the table has it", "parts.pml BUG_TABLE"},
		{LateCapture, "late-capture", "a hold whose time has passed can be captured from", "hold.pml BUG_LATE"},
		{EarlyExpiry, "early-expiry", "a hold ends by the leader's word, whatever the entry's time is", ""},
		{HoldEndsBusy, "hold-ends-busy", "a hold ends though a capture from it is prepared", "hold.pml BUG_ENDBUSY"},
		{OneClock, "one-clock", "an entry's time is that of its leader's clock alone", ""},
		{CapturesUnclaimed, "captures-unclaimed", "what is captured from a hold may be what another capture claims", "hold.pml BUG_NOCLAIM"},
		{NetIgnored, "net-ignored", "what an account gets in a transfer does not count against what it pays there", "parts.pml BUG_RESERVE, parts.pml BUG_FINISH"},
		{JumpFollowed, "jump-followed", "a server follows every jump of its wall clock at once", ""},
		{RestartTrustsJump, "restart-trusts-jump", "a server that restarts during a clock jump ignores the offset that it saved", ""},
		{OwnVoteTime, "own-vote-time", "a shard takes the time of its own vote for the commit time", "time.pml BUG_OWNTIME"},
		{BookTimeStays, "book-time-stays", "a FINISH does not raise the book time to the commit time", "time.pml BUG_NORAISE"},
		{HoldsByBookTime, "holds-by-book-time", "holds expire by the book time, which other clusters' clocks can move", "time.pml BUG_ONECLOCK"},
		{OpenVoteFinal, "open-vote-final", "a moment is final although an earlier vote is still prepared", "time.pml BUG_OPENVOTE"},
		{FinalAtBookTime, "final-at-book-time", "the book time itself counts as final", "time.pml BUG_ATBOOK"},
		{SomeVotesTimed, "some-votes-timed", "a transfer gets a commit time although one of its votes is not timed", "time.pml BUG_SOMETIMED"},
		{TimeUncertified, "time-uncertified", "a COMMITTED certificate lacks the commit time", "time.pml BUG_STRIPPED"},
		{TimeBeforeLevel, "time-before-level", "a leader logs the times of certificates before the format level is raised", ""},
		{BookTimeForgotten, "book-time-forgotten", "a server that starts from a checkpoint takes its clock for the book time", ""},
		{PastAuditByRowTime, "past-audit-by-row-time", "a past audit leaves out commits that were finished after its time", ""},
		{PastBalanceByRowTime, "past-balance-by-row-time", "a past balance leaves out commits that were finished after its time", ""},
		{PastAuditEarly, "past-audit-early", "a past audit does not wait until its time is final", ""},
		{PastNeverProvisional, "past-never-provisional", "a balance at a time that is not final is not marked as provisional", ""},
		{PastSettingsOfToday, "past-settings-of-today", "a past balance has today's credit line and state", ""},
		{InTransitLeftOut, "in-transit-left-out", "a past audit does not count half-posted transfers from before the upgrade", ""},
		{PeriodUnsorted, "period-unsorted", "the statement of a period is in the order of its rows, not of commit times", ""},
		{EmptyHoldStays, "empty-hold-stays", "a hold stays active after all of it is captured", "hold.pml BUG_EMPTYSTAYS"},
		{EmptyHoldEndsUnraised, "empty-hold-ends-unraised", "an emptied hold ends before the format level is raised", ""},
		{LateExtension, "late-extension", "a hold can be extended after its expiry", "hold.pml BUG_REVIVE"},
		{ExtensionShortens, "extension-shortens", "a delayed extension moves a hold's expiry back", "hold.pml BUG_SHORTEN"},
		{TextUncompared, "text-uncompared", "any certificate of the text shard confirms a participant's text", "text.pml BUG_NOCOMPARE"},
		{TextOfRetry, "text-of-retry", "the certificate for a retry has the hash of the retry's text", "text.pml BUG_REQUEST"},
		{OtherTextUnreported, "other-text-unreported", "a client ignores that the stored text differs from its own", ""},
		{MetadataKept, "metadata-kept", "replacing an account's metadata leaves the previous text in the history", ""},
		{NameBeforeLevel, "name-before-level", "a name that begins with a digit is accepted before the upgrade is finished", ""},
		{DecimalsOverwritten, "decimals-overwritten", "a currency's recorded decimal places can be replaced", "decimals.pml BUG_OVERWRITE"},
		{DecimalsForgotten, "decimals-forgotten", "a checkpoint lacks the recorded decimal places", ""},
		{NamesForgotten, "names-forgotten", "a checkpoint lacks the names of the company accounts", ""},
		{NamesUnrecorded, "names-unrecorded", "an upgrade raises the format level without the names of the company accounts", "names.pml BUG_APART"},
		{NamesUnchecked, "names-unchecked", "a server does not compare its bank_accounts with the names that it applies", "names.pml BUG_UNCHECKED"},
		{NamesUncheckedAtStart, "names-unchecked-at-start", "a server does not compare its bank_accounts with the names in its checkpoint", "names.pml BUG_UNCHECKED"},
		{PaysBeforeNames, "pays-before-names", "a new leader accepts operations before it has applied the recorded names", "names.pml BUG_EARLY"},
		{BackupNotCompared, "backup-not-compared", "a separately restored server serves without comparing its backup", "restorepoint.pml BUG_NOWAIT"},
		{MinorityConfirms, "minority-confirms", "one waiting server confirms a backup for its whole cluster", "restorepoint.pml BUG_ANYSERVER"},
		{OwnClusterSkipped, "own-cluster-skipped", "a restored server compares its backup only with other clusters", "restorepoint.pml BUG_OTHERS"},
		{ConfirmationUnsynced, "confirmation-unsynced", "a crash undoes the confirmation of a restore", ""},
		{HitAnsweredLocally, "hit-answered-locally", "the client refuses a reused id itself, without poisoning its content", "idcheck.pml BUG_LOCAL"},
		{IDsUnordered, "ids-unordered", "a client checks and sends two payments with one id at once", "idcheck.pml BUG_UNORDERED"},
		{TombstoneIsHit, "tombstone-is-hit", "the id check takes a tombstone or a refusal for another payment", "idcheck.pml BUG_TOMBSTONE"},
		{FirstLookupPasses, "first-lookup-passes", "a payment is sent once one of the other clusters has answered", "idcheck.pml BUG_UNASKED"},
		{SkippedForGood, "skipped-for-good", "the id check never asks a cluster again that has once failed to answer", ""},
		{SplitUnchecked, "split-unchecked", "an id is not checked again under a new table", ""},
		{SettingsUnscanned, "settings-unscanned", "rows that came with a fetched checkpoint are not searched for past credit lines", ""},
		{PayersAtOnce, "payers-at-once", "a client asks all payer shards at once", "order.pml BUG_PARALLEL, order.pml BUG_ONEOLD"},
		{UnaskedNotPoisoned, "unasked-not-poisoned", "at its deadline, a client takes a shard that it has not asked for one that has refused", ""},
		{OneNone, "one-none", "one None makes a transfer undecided, although a third shard may have refused", "order.pml BUG_ONENONE, read3.pml BUG_ONENONE"},
		{OneYes, "one-yes", "a shard commits on the YES of one other participant", "order.pml BUG_ONEYES"},
		{MajorityCommits, "majority-commits", "the commit rule accepts the YES of a majority of the participants", ""},
		{LevelUnasked, "level-unasked", "a client sends a transfer over many shards without asking for their format levels", ""},
		{LevelUnchecked, "level-unchecked", "a leader proposes a transfer over many shards before the format level is raised", ""},
		{AllAgain, "all-again", "a retry of a transfer of everything available moves what has arrived since", "all.pml BUG_REFIX"},
		{AllUsesCredit, "all-uses-credit", "a transfer of everything available also takes the credit line", "all.pml BUG_CREDIT"},
		{AllUnsettled, "all-unsettled", "a transfer of everything available does not wait for prepared credits", "all.pml BUG_NOWAIT"},
		{RefundUnlimited, "refund-unlimited", "a keeper compares a refund with the leg, and ignores other refunds", ""},
		{PreparedRefundIgnored, "prepared-refund-ignored", "a keeper does not count prepared refunds", "refund.pml BUG_NOPREPARED"},
		{UnpaidRefunded, "unpaid-refunded", "a payment that is prepared or aborted can be refunded", "refund.pml BUG_UNPAID"},
		{RefundUnmirrored, "refund-unmirrored", "a keeper does not compare a refund's accounts and currency with the payment's", ""},
		{RefundRefunded, "refund-refunded", "a refund or a hold can be refunded", ""},
		{ExchangeInPart, "exchange-in-part", "one leg of an exchange can be refunded alone", ""},
		{KeeperNotPayer, "keeper-not-payer", "a shard on which only the company account pays back does not count as a keeper", ""},
		{RefundBeforePayment, "refund-before-payment", "a refund is refused at once while its payment is prepared", "refund.pml BUG_NOWAITPAY"},
		{RefundRefusedAtOnce, "refund-refused-at-once", "a refund is refused at once while other refunds are prepared", "refund.pml BUG_NOWAIT"},
		{RefundKeyUnsaved, "refund-key-unsaved", "a checkpoint leaves out the keys of refunds", "refund.pml BUG_LOSTKEY"},
		{RefundKeyUnfetched, "refund-key-unfetched", "a replica that fetches a checkpoint does not index its refunds", ""},
		{RefundsUnsettled, "refunds-unsettled", "a strong query for a payment's refunds does not settle what is prepared", ""},
		{RefundBeforeLevel, "refund-before-level", "a refund needs no format level", ""},
		{OwnerSeesLaterParts, "owner-sees-later-parts", "an owner sees every part that follows one of its own", ""},
		{OwnerSeesAttempts, "owner-sees-attempts", "an owner sees the failed attempts of others to pay it", ""},
		{EventShowsWholeOrder, "event-shows-whole-order", "an owner's event has the parts and the total of other owners", ""},
		{LaterPartsUnchecked, "later-parts-unchecked", "the caller's right to pay is checked only for the first part", ""},
		{MissingNotFinal, "missing-not-final", "a refusal for a missing account leaves the id unused", ""},
		{RetryEchoesNote, "retry-echoes-note", "a retry is answered with its own reference instead of the stored one", ""},
		{RefundNoTombstone, "refund-no-tombstone", "a copy of a refund writes no tombstones on the shards that it leaves out", "refund_copies.pml BUG_NOTOMB"},
		{RefundCopyOverlooked, "refund-copy-overlooked", "a copy of a refund is sent although another one came before its tombstone", "refund_copies.pml BUG_NOLOOK"},
		{RefundRefusalNotFinal, "refund-refusal-not-final", "the refusal of a refund is reported while another copy can still commit", "refund_copies.pml BUG_OPENPART"},
		{RefundCrossesSplit, "refund-crosses-split", "a copy of a refund is sent under a newer table than that of its tombstones", "refund_copies.pml BUG_UNPINNED"},
		{RefundIgnoresOwners, "refund-ignores-owners", "each account of an owner counts as a source of its own", ""},
		{RefundDrifts, "refund-drifts", "each refund is rounded as if it were the first", ""},
		{RefundUnbalanced, "refund-unbalanced", "rounding makes an account that only passed money on add some of its own", ""},
		{RefundShowsWholeOrder, "refund-shows-whole-order", "an owner's refund and its whole include the parts of other owners", ""},
		{AnchorIgnored, "anchor-ignored", "a refund's company part happens with the refund's own first customer", "refund_company.pml BUG_OWNCUSTOMER"},
		{AnchorUnchecked, "anchor-unchecked", "a keeper does not compare a refund's anchor with the payment's", "refund_company.pml BUG_ANYANCHOR"},
		{CompanyPartsEarly, "company-parts-early", "an exchange's company parts go back while the refund of its rest is only prepared", "refund_company.pml BUG_EARLY"},
		{PassedOnRefunded, "passed-on-refunded", "the right refund may take back what a company account has paid out", ""},
		{OldVersionPoisons, "old-version-poisons", "an inquiry with poison that was routed by an older table writes a tombstone", "split.pml BUG_OLDINQ"},
		{OldVersionNone, "old-version-none", "an inquiry that was routed by an older table is answered None", "split.pml BUG_OLDNONE"},
		{NewerTableBelieved, "newer-table-believed", "a shard uses a certificate that was signed under a newer table", "split.pml BUG_NOVERSION"},
		{SignedAfterSplit, "signed-after-split", "a vote from the turn of a table change is certified with the new version", ""},
		{WaitsSurviveSplit, "waits-survive-split", "reads that wait for their read point are served after the table has changed", ""},
		{DeferralSurvivesSplit, "deferral-survives-split", "deferrals and settling reads are not refused when the table changes", ""},
		{ParticipantsKept, "participants-kept", "a leader keeps the participants of prepared transfers when the table changes", ""},
		{CopiesForgotten, "copies-forgotten", "WRONG_SHARD counts as a refusal of all earlier copies of a transfer", ""},
		{CutCrossesSplit, "cut-crosses-split", "an audit is confirmed and collected although the table has changed since its cut", ""},
		{LostSplitUnnoticed, "lost-split-unnoticed", "a parent that has lost its SPLIT ignores the table that shows it", ""},
		{SplitJudgedStale, "split-judged-stale", "a leader raises the alarm for a missing SPLIT without a linearizable read", ""},
		{TwoPlansOpen, "two-plans-open", "the first shard opens a plan while another is open", "plan.pml BUG_TWOPLANS"},
		{CancelledPlanAccepted, "cancelled-plan-accepted", "a parent accepts a plan that it has cancelled", "plan.pml BUG_REVIVE"},
		{PlanCancelledLate, "plan-cancelled-late", "a parent certifies that a plan is cancelled after its SPLIT", "plan.pml BUG_LATECANCEL"},
		{AnyPlanClosed, "any-plan-closed", "the certificate of an earlier cancelled plan closes the open one", "plan.pml BUG_ANYCLOSE"},
		{OldVersionVotes, "old-version-votes", "a transfer or PREPARE that was made by another version of the table is applied", "split.pml BUG_OLDVOTE"},
		{OldVersionCancels, "old-version-cancels", "a CANCEL that was made by another version of the table is applied", "split.pml BUG_OLDCANCEL"},
		{SplitDropsVotes, "split-drops-votes", "the child takes the accounts, but not the votes prepared on them", "split.pml BUG_NOVOTES"},
		{SplitForgetsOutcomes, "split-forgets-outcomes", "the child does not know the ids that its parent has decided", "split.pml BUG_NOIDS"},
		{SplitForgetsVoteID, "split-forgets-vote-id", "each side of a split forgets the ids that are prepared only on the other", "split.pml BUG_FORGET"},
		{SplitKeepsAudit, "split-keeps-audit", "a shard keeps withholding for an audit of an older table", ""},
		{SplitDoublesBank, "split-doubles-bank", "the child also keeps the balances of the company accounts", ""},
		{SplitKeepsPending, "split-keeps-pending", "the parent keeps what moved votes had pending on the company accounts", ""},
		{RowsByPresentTable, "rows-by-present-table", "rows from before a split are read with the present table", ""},
		{MovedMetadataKept, "moved-metadata-kept", "replaced metadata stays on the shard that the account has left", ""},
		{SplitDropsHolds, "split-drops-holds", "the child takes the accounts, but not their holds", ""},
		{InheritedCountedTwice, "inherited-counted-twice", "past totals subtract the rows from before a split on both sides", ""},
		{ResolveOldShards, "resolve-old-shards", "after WRONG_SHARD, Resolve and Cancel still ask only the shards of the old table", ""},
		{AuditCrossesSplit, "audit-crosses-split", "an audit continues with its number under a new table", ""},
		{GainedShardIgnored, "gained-shard-ignored", "the client does not ask a participant that a split has added to a transfer", ""},
		{PayersByID, "payers-by-id", "the client asks payer shards by id, not in table order", ""},
		{WrongShardRefusesAll, "wrong-shard-refuses-all", "WRONG_SHARD counts as a refusal of all earlier copies too", ""},
		{NewerVoteCounts, "newer-vote-counts", "the client counts a vote that was certified under a newer table than its own", ""},
		{TableNotDelivered, "table-not-delivered", "the client does not deliver its table to a shard that is behind", ""},
		{EventsByLowestID, "events-by-lowest-id", "the participant with the lowest id reports a transfer, not the first in table order", ""},
		{EventsByPresentTable, "events-by-present-table", "the present table decides which shard reports a transfer from before a split", ""},
		{InheritedEvents, "inherited-events", "a child also reports the events of the rows that it inherited", ""},
		{ChildInEarlierAudit, "child-in-earlier-audit", "the audit of a time before a split lists the child beside its parent", ""},
		{LearnerUnfenced, "learner-unfenced", "a learner stores the parent's entries behind SPLIT", "handover.pml BUG_NOFENCE"},
		{LearnersRemovedEarly, "learners-removed-early", "the parent stops feeding the learners as soon as it has applied SPLIT", "handover.pml BUG_DISMISS"},
		{AddedServerFounds, "added-server-founds", "an added server with an empty directory helps to found a cluster", ""},
		{PromotedAlone, "promoted-alone", "an added server gets a vote before a second one has caught up", ""},
		{PendingClockCounts, "pending-clock-counts", "the time needs the clocks of added servers that do not vote", ""},
		{PendingVouches, "pending-vouches", "a starting voter takes no fresh term if its learners follow a leader", ""},
		{AddedCountsAsEmpty, "added-counts-as-empty", "two empty added servers pass for a cluster that is new", ""},
		{OldClientAdmitted, "old-client-admitted", "a client that cannot follow a split is not told so when it connects after one", ""},
		{FetcherHasRoom, "fetcher-has-room", "a voter that is fetching a checkpoint counts towards the majority with disk space", ""},
		{FullDiskKeepsLog, "full-disk-keeps-log", "a server whose disk is nearly full keeps its log for the copy of a checkpoint", ""},
		{ProposedTakeNoMemory, "proposed-take-no-memory", "accounts that are proposed and not yet applied do not count against the memory limit", ""},
		{UncommittedRowsShared, "uncommitted-rows-shared", "a restore from a minority accepts the old bank's event positions in rows that may not have committed", ""},
		{BackupsEvictAudits, "backups-evict-audits", "a shard forgets its oldest cut, though it has newer ones of backups", "cuts.pml BUG_OLDEST"},
		{BackupMarkForgotten, "backup-mark-forgotten", "a checkpoint does not say which cuts are those of backups", ""},
		{RunningBackupsEvict, "running-backups-evict", "a shard has no room for the cuts of backups that are not marked yet", "cuts.pml BUG_NOROOM"},
		{AbandonedCutUnmarked, "abandoned-cut-unmarked", "a backup does not mark the cuts of its failed attempts", "cuts.pml BUG_UNMARKED"},
		{LockIgnored, "lock-ignored", "a vote ignores the period lock", "lock.pml BUG_NOLOCK"},
		{LockAtFinish, "lock-at-finish", "FINISH aborts a transfer whose period was locked after its votes", "lock.pml BUG_ATFINISH"},
		{ClosedBeforeMidnight, "closed-before-midnight", "a day is locked before its end is final on every shard", "lock.pml BUG_NOEND"},
		{OffsetsUncopied, "offsets-uncopied", "a day is locked before every shard has its zone offsets", "offsets.pml BUG_NOCOPY"},
		{NoRefundUncopied, "no-refund-uncopied", "an account is reported as not refundable before every shard has the setting", "refundable.pml BUG_NOCOPY"},
		{NoRefundAfterType, "no-refund-after-type", "an account gets its new type before it is set to not refundable", "refundable.pml BUG_TYPEFIRST"},
		{NoRefundIgnored, "no-refund-ignored", "the right refund may pay from an account that is set to not refundable", ""},
		{ClosedWhilePrepared, "closed-while-prepared", "a lock is confirmed before the transfers that were prepared before it have ended", "lock.pml BUG_NOWAIT"},
		{ConfirmedUncopied, "confirmed-uncopied", "an account or a lock is confirmed before every shard has it", "lock.pml BUG_NOCOPY, open.pml BUG_NOCOPY"},
		{ChartAddedAnywhere, "chart-added-anywhere", "a new entry of the chart goes to the last shard instead of the first", "open.pml BUG_ANYSHARD"},
		{DateOverdraws, "date-overdraws", "an effective date also skips the check of the payer's funds", ""},
		{LateClearingRefused, "late-clearing-refused", "a forced capture is refused if its hold has expired", ""},
		{DepositPassesCap, "deposit-passes-cap", "a credit from a company account ignores the cap", ""},
		{PastIgnoresDecrease, "past-ignores-decrease", "statements and past balances do not undo the decrease of a hold", ""},
		{AdjustmentIsPayment, "adjustment-is-payment", "an adjustment of a hold also has the event of a transfer", ""},
		{OverdrawSkipsAll, "overdraw-skips-all", "an overdraw skips every check of its accounts", ""},
		{DateOutsideDigest, "date-outside-digest", "the digest does not cover the effective date", ""},
		{TermsMixed, "terms-mixed", "the parts of one payment may have different terms", ""},
		{SideCountedTwice, "side-counted-twice", "a child's trial balance also has the bank's sides of the rows that it inherited", ""},
		{SumsSurviveSplit, "sums-survive-split", "cached sums are still used after a split", ""},
		{SumsIgnoreKnownAt, "sums-ignore-known-at", "cached sums are used although only some of their payments were known", ""},
		{SumsIgnoreZone, "sums-ignore-zone", "cached sums are used for another time zone", ""},
		{StretchPassesTime, "stretch-passes-time", "a past balance skips a cached stretch that reaches back beyond its time", ""},
		{RestoreLosesChart, "restore-loses-chart", "a restore does not add the entries of the chart that a shard lacks", ""},
		{RefundDebitsAsset, "refund-debits-asset", "the right refund may take money from an asset account", ""},
		{FutureDateAccepted, "future-date-accepted", "a leader accepts any effective date", ""},
		{RefundUnrestricted, "refund-unrestricted", "a server does not tell the leader that a token has only the right refund", ""},
		{AnyoneOverdraws, "anyone-overdraws", "the right transfer may overdraw", ""},
		{AnyoneBackdates, "anyone-backdates", "the right transfer may give an effective date", ""},
		{AccountantReopens, "accountant-reopens", "the right accounts may reopen a period", ""},
		{ScanIsSilent, "scan-is-silent", "a leader sends no keepalives while a client waits for a scan", ""},
		{CopyJoinsOldScan, "copy-joins-old-scan", "a query shares a running scan that is older than its read point", ""},
		{StrandedKeepalive, "stranded-keepalive", "a leader that has lost its majority sends keepalives for scans", ""},
		{SlowFollowerLeads, "slow-follower-leads", "a slow leader hands over to a follower that is slow too", ""},
		{LeadershipCircles, "leadership-circles", "a server that has handed over because it was slow is fit to lead again at once", ""},
		{NewBankTrusted, "new-bank-trusted", "a client carries on with a cluster that was founded again", ""},
		{FactsSharedEarly, "facts-shared-early", "a FINISH leaves out repeated facts below format level 4", ""},
		{OtherFactsShared, "other-facts-shared", "a FINISH leaves out facts that differ from those of the previous run", ""},
		{AnyoneForces, "anyone-forces", "the right transfer may force", ""},
		{ForcePaysClosed, "force-pays-closed", "force also skips the check for a closed account", ""},
		{ForceTakesReserved, "force-takes-reserved", "a forced capture lowers a hold by what a prepared capture has reserved", "force.pml BUG_RESERVED"},
		{AbortLowersHold, "abort-lowers-hold", "an aborted forced capture lowers its hold", "force.pml BUG_ABORT"},
		{HoldAfterClearing, "hold-after-clearing", "a final forced capture does not cancel a hold that has not arrived", "force.pml BUG_LATEHOLD"},
		{ClearedHoldStays, "cleared-hold-stays", "a final forced capture leaves a hold on which another capture is prepared", "force.pml BUG_KEEPS"},
		{ForceLowersAnyHold, "force-lowers-any-hold", "a forced capture lowers another payer's hold with the same id", ""},
		{RestoreKeepsHeld, "restore-keeps-held", "a restore commits a forced capture without lowering its hold", ""},
		{ClearingRefusesTwice, "clearing-refuses-twice", "a refusal counts a committed forced capture as both paid and held", ""},
		{ClearingReadTwice, "clearing-read-twice", "a strong read shows a committed forced capture as both paid and held", ""},
		{FrozenPaysAnyone, "frozen-pays-anyone", "a frozen account's hold can be captured to any payee", ""},
		{FrozenPassesOn, "frozen-passes-on", "a frozen account can pass money on to a customer", "controls.pml BUG_NET"},
		{FeeFromOwnMoney, "fee-from-own-money", "a frozen account can pass its owner's money on to the company", "controls.pml BUG_OWNFEE"},
		{OwnRefundPassesCap, "own-refund-passes-cap", "a refund between accounts of one owner ignores the cap", "controls.pml BUG_REFUND"},
		{ControlsBeforeLevel, "controls-before-level", "money that passes through a frozen account is refused below format level 5", ""},
		{ForcedSweepOverdraws, "forced-sweep-overdraws", "a forced transfer of everything available skips the check of funds", "controls.pml BUG_SWEEP"},
		{ForcedTimesOut, "forced-times-out", "a forced request of one shard is poisoned at its deadline", "deadline.pml BUG_POISON"},
		{TimeoutUnrecorded, "timeout-unrecorded", "a forced request that is not poisoned is still reported as refused", "deadline.pml BUG_UNRECORDED"},
		{LevelRefusalUnrecorded, "level-refusal-unrecorded", "a refusal for the format level leaves the id unused", ""},
		{AdjustedAgain, "adjusted-again", "a retry of an adjustment is applied again", "adjust.pml BUG_AGAIN"},
		{IncreaseUnfunded, "increase-unfunded", "an increase does not check the funds", "adjust.pml BUG_UNFUNDED"},
		{IncreaseIgnoresFreeze, "increase-ignores-freeze", "the hold of a frozen account can be increased", "adjust.pml BUG_FROZEN"},
		{ExpiredHoldAdjusted, "expired-hold-adjusted", "a hold can be adjusted after its expiry", "adjust.pml BUG_EXPIRED"},
		{OtherHoldAdjusted, "other-hold-adjusted", "an adjustment changes another payer's hold", ""},
		{IncreaseRefusedAtOnce, "increase-refused-at-once", "an increase is refused while a credit is prepared", "adjust.pml BUG_ATONCE"},
		{DecreaseTakesReserved, "decrease-takes-reserved", "a decrease takes what a prepared capture has reserved", "adjust.pml BUG_RESERVED"},
		{DecreaseCaptures, "decrease-captures", "a decrease counts as captured", "adjust.pml BUG_CAPTURED"},
		{DecreasedHoldStays, "decreased-hold-stays", "a decrease of everything leaves the hold active", "adjust.pml BUG_STAYS"},
		{GrantUnsettled, "grant-unsettled", "a part of a hold is granted while a credit is prepared", "adjust.pml BUG_NOWAIT"},
		{RetryComparedWithGrant, "retry-compared-with-grant", "a retry of a hold is compared with the granted amount", "adjust.pml BUG_GRANTED"},
		{CancelOnlyReleases, "cancel-only-releases", "cancelling a hold that has not arrived does not use up its id", "adjust.pml BUG_NOTOMB"},
		{PayeeIncreases, "payee-increases", "an owner can increase a hold as its payee", ""},
		{PayerDecreases, "payer-decreases", "an owner can decrease a hold as its payer", ""},
		{OwnerCancelsAnyHold, "owner-cancels-any-hold", "an owner can cancel a hold that is unknown, or that it pays", ""},
		{MisplacedBlockRead, "misplaced-block-read", "old entries are read from an intact block that is in another block's place", ""},
		{FirstBlockMisreported, "first-block-misreported", "a segment that begins without the HardState is not reported as damaged", ""},
		{CutProvesRollback, "cut-proves-rollback", "a peer whose log ends before this server's log begins counts as rolled back", ""},
		{LeaderRollbackMissed, "leader-rollback-missed", "a follower does not remember what its leader has committed, and so accepts its older directory", ""},
		{AttemptsShareProof, "attempts-share-proof", "a second replacement of a server is reported as done because the first one was", ""},
		{LateMessageProvesLife, "late-message-proves-life", "a late message of a lost server completes its replacement", ""},
		{UnusedSegmentIsLog, "unused-segment-is-log", "if only an unused segment is left, the log counts as ending at the checkpoint", ""},
		{HeartbeatUnchecked, "heartbeat-unchecked", "a heartbeat that commits beyond the end of the log reaches raft, which panics", ""},
		{LostMembersIgnored, "lost-members-ignored", "a directory that has lost its MEMBERS file counts as new", ""},
		{SilentServerSuffices, "silent-server-suffices", "a client whose only connection is to a silent server does not dial the others", ""},
		{NewVoterUncounted, "new-voter-uncounted", "a server reports a lost majority without counting a voter whose promotion it has not applied", ""},
		{SplitDropsCommitTime, "split-drops-commit-time", "a single-shard commit is reported without its time if a split overtakes the answer", ""},
		{SplitInventsCommitTime, "split-invents-commit-time", "a transfer that a split made cross-shard is reported with a commit time although it has none", ""},
		{LevelHidesLostEntry, "level-hides-lost-entry", "a shard whose format level is too low for a greeting's table does not look for lost entries", ""},
		{LevelHidesLostSplit, "level-hides-lost-split", "a parent whose format level is too low for a table does not look for its lost SPLIT", ""},
		{SplitsUngreeted, "splits-ungreeted", "a leader proposes SPLIT before every shard has answered its greeting", ""},
		{UnreadableFileRefused, "unreadable-file-refused", "a start refuses a history file whose header is damaged and whose blocks are unreadable", ""},
		{ZeroTimeJoined, "zero-time-joined", "an answer with the commit time 0 gets the time of the next answer in its reply", ""},
		{DistantLearnerLacks, "distant-learner-lacks", "a distant learner is promoted while it lacks up to 128 entries, however old they are", ""},
	}
}

// Named returns the bug with a name.
func Named(name string) (Info, bool) {
	for _, b := range All() {
		if b.Name == name {
			return b, true
		}
	}
	return Info{}, false
}

package planted

// Test names the package test that catches a bug.
type Test struct {
	Package string // directory, from the root of the repository
	Run     string // as for go test -run
}

// CaughtBy returns the test that catches a bug which simulations meet rarely or never, because it
// needs an exact order of events or only causes a delay. Such a bug has no recorded seed.
func CaughtBy(b Bug) (Test, bool) {
	t, ok := caughtBy[b]
	return t, ok
}

const (
	bank      = "internal/bank"
	eventloop = "internal/server/eventloop"
	ledger    = "internal/core/ledger"
	raftgroup = "internal/server/raftgroup"
	refund    = "internal/client/refund"
	replica   = "internal/server/replica"
	restore   = "internal/storage/restore"
	session   = "internal/client/session"
	store     = "internal/storage/store"
	transport = "internal/network/transport"
	txn       = "internal/core/txn"
)

var caughtBy = map[Bug]Test{
	AdjustedAgain:          {ledger, "TestAdjustmentAppliesOnce"},
	IncreaseUnfunded:       {ledger, "TestRefusedIncreaseLeavesTheHold"},
	IncreaseIgnoresFreeze:  {ledger, "TestRefusedIncreaseLeavesTheHold"},
	ExpiredHoldAdjusted:    {ledger, "TestRefusedIncreaseLeavesTheHold"},
	OtherHoldAdjusted:      {ledger, "TestRefusedIncreaseLeavesTheHold"},
	IncreaseRefusedAtOnce:  {ledger, "TestIncreaseWaitsForPreparedCredit"},
	DecreaseTakesReserved:  {ledger, "TestDecreaseLeavesWhatCapturesHaveReserved"},
	DecreaseCaptures:       {ledger, "TestAdjustmentAppliesOnce"},
	DecreasedHoldStays:     {ledger, "TestDecreaseLeavesWhatCapturesHaveReserved"},
	GrantUnsettled:         {ledger, "TestUpToWaitsOnceForPreparedCredits"},
	RetryComparedWithGrant: {ledger, "TestUpToComparesRetriesByTheRequestedAmount"},
	CancelOnlyReleases:     {bank, "TestCancellationOvertakesItsHold"},
	PayeeIncreases:         {bank, "TestOwnerIncreasesAsPayerAndDecreasesAsPayee"},
	PayerDecreases:         {bank, "TestOwnerIncreasesAsPayerAndDecreasesAsPayee"},
	OwnerCancelsAnyHold:    {bank, "TestOwnerCancelsOnlyAKnownHoldAsPayee"},

	PaysBeforeNames:       {replica, "TestUpgradeRecordsBankNames"},
	RepairOverclaims:      {store, "TestCopyDoesNotClaimAnErasureThatFailed"},
	RepairKeepsJournal:    {store, "TestRepairLeavesNoOlderFormOfABlock"},
	RepairUnsynced:        {store, "TestCrashAtEveryStepOfARepair"},
	FinishDelaysAnswers:   {replica, "TestFinishIsProposedAtOnceIfAnAnswerWaits"},
	OnlyOldestEntryLost:   {replica, "TestEveryEntryInFlightIsLostWithLeadership"},
	LostPartNotResent:     {raftgroup, "TestOldReceiverPausesOnceForALostPart"},
	PackUnsynced:          {store, "TestCrashAtEveryStepOfPacking"},
	PatchesUnlogged:       {store, "TestCrashAtEveryStepOfPacking"},
	PackOutlivesErasure:   {store, "TestErasedTextIsInNoFile"},
	PackedTextKept:        {store, "TestErasedTextIsInNoFile"},
	SplitUnchecked:        {session, "TestScripts/idcheck"},
	ReadContextReused:     {raftgroup, "TestEarlierConfirmationDoesNotServeALaterRead"},
	NewerTableBelieved:    {replica, "TestNewerCertificateIsIgnored"},
	SignedAfterSplit:      {replica, "TestCertificateKeepsItsVersion"},
	DeferralSurvivesSplit: {replica, "TestWaitsEndAtSplit"},
	CopiesForgotten:       {txn, "TestCoordinator"},
	MajorityCommits:       {txn, "TestVerdict"},
	CutCrossesSplit:       {replica, "TestNewTableEndsAnAudit"},
	LostSplitUnnoticed:    {replica, "TestLostSplitRaisesTheAlarm"},
	SplitJudgedStale:      {replica, "TestDeposedParentRaisesNoAlarm"},
	TwoPlansOpen:          {replica, "TestOnePlanAtATime"},
	PlanCancelledLate:     {replica, "TestPlanGoesThroughItsPhases"},
	AnyPlanClosed:         {replica, "TestCancelledPlanStaysCancelled"},
	SplitKeepsAudit:       {ledger, "TestScripts/split"},
	SplitKeepsPending:     {ledger, "TestScripts/split"},
	MovedMetadataKept:     {ledger, "TestSplitBankEqualsWholeBank"},
	ResolveOldShards:      {session, "TestScripts/split"},
	AuditCrossesSplit:     {session, "TestScripts/split"},
	GainedShardIgnored:    {session, "TestScripts/split"},
	NewerVoteCounts:       {session, "TestScripts/split"},
	TableNotDelivered:     {session, "TestScripts/split"},
	OwnerSeesLaterParts:   {bank, "TestOwnerSeesOnlyItsParts"},
	OwnerSeesAttempts:     {bank, "TestOwnerDoesNotSeeFailedAttemptsToPayIt"},
	EventShowsWholeOrder:  {bank, "TestOwnerSeesOnlyItsParts"},
	LaterPartsUnchecked:   {bank, "TestRightsToPay"},
	MissingNotFinal:       {bank, "TestRefusalForAMissingAccountIsFinal"},
	RetryEchoesNote:       {bank, "TestRetryGetsTheStoredNote"},
	RefundRefusalNotFinal: {refund, "TestCopiesHaveOneOutcome"},
	RefundCopyOverlooked:  {refund, "TestCopiesHaveOneOutcome"},
	RefundCrossesSplit:    {refund, "TestSplitRestartsACopy"},
	RefundIgnoresOwners:   {refund, "TestRefundIsRefusedOrReturnsWhatWasAsked"},
	LoneVoteKept:          {ledger, "TestLostBehindASplit"},
	LateExtension:         {ledger, "TestExtendHold"},
	AllUnsettled:          {ledger, "TestTransferOfEverythingWaitsForItsPayerBeforeTheCap"},
	CapSkippedLocally:     {ledger, "TestCapRefusesNetCreditsAboveIt"},
	CapIgnoresPrepared:    {ledger, "TestCapWaitsForPreparedTransfers"},
	CapFreedEarly:         {ledger, "TestCapWaitsForPreparedTransfers"},
	CapRefusesAtOnce:      {ledger, "TestCapWaitsForPreparedTransfers"},
	CapRefusesRefund:      {ledger, "TestCapExemptsRefunds"},
	CapRefusesForced:      {ledger, "TestCapRefusesNetCreditsAboveIt"},
	CapLostByChange:       {ledger, "TestOtherChangesKeepTheCap"},
	CapLostBySplit:        {ledger, "TestCapsSurviveSplitsCheckpointsAndReplays"},
	CapOvertaken:          {bank, "TestOrderedBatchFillsACapInOrder"},
	CapNeedsNoRight:       {transport, "TestOnlyAccountsChangesCaps"},
	FreezeUnfreezes:       {ledger, "TestFreezeOnlyAddsBlocks"},
	SupportPays:           {transport, "TestSupportSendsOnlyReleases"},
	SupportChangesAll:     {bank, "TestSupportOnlyFreezes"},
	RefundDrifts:          {refund, "TestProportionalRefunds"},
	RefundUnbalanced:      {refund, "TestProportionalRefunds"},
	RefundShowsWholeOrder: {refund, "TestOwnerSeesOnlyItsParts"},
	OldClientAdmitted:     {transport, "TestOldClientsEndWithASplit"},
	SlowFollowerLeads:     {raftgroup, "TestSlowLeaderHandsOverOnlyToAClearlyFasterFollower"},
	LeadershipCircles:     {raftgroup, "TestLeadershipDoesNotCircleIfLeadingIsSlow"},
	NewBankTrusted:        {"client", "TestClientComparesTheFoundingOnEachConnection"},
	FetcherHasRoom:        {raftgroup, "TestFetchingVoterDoesNotStandInForAFullDisk"},
	FullDiskKeepsLog:      {eventloop, "TestFullSourceKeepsNoLogForACopy"},
	ProposedTakeNoMemory:  {replica, "TestNewAccountsAreRefusedAtTheMemoryLimit"},
	UncommittedRowsShared: {restore, "TestUncommittedRowsOfAMinorityAreNotShared"},
	BackupsEvictAudits:    {ledger, "TestBackupsKeepAudits"},
	BackupMarkForgotten:   {ledger, "TestBackupsKeepAudits"},
	RunningBackupsEvict:   {ledger, "TestBackupsKeepAudits"},
	AbandonedCutUnmarked:  {"client", "TestAnAuditOutlastsBackups"},
	LearnersRemovedEarly:  {eventloop, "TestParentFeedsUntilTheChildHasALeader"},
	OverdrawSkipsAll:      {ledger, "TestOverdrawSkipsOnlyTheFunds"},
	DateOutsideDigest:     {ledger, "TestDigestCoversTerms"},
	TermsMixed:            {ledger, "TestCheckOfTerms"},
	RestoreLosesChart:     {ledger, "TestReplayCompletesTheChart"},
	SumsSurviveSplit:      {"client", "TestCachedSumsEqualTheFullScan"},
	SumsIgnoreKnownAt:     {"client", "TestCachedSumsEqualTheFullScan"},
	SumsIgnoreZone:        {"client", "TestCachedSumsEqualTheFullScan"},
	StretchPassesTime:     {"client", "TestCachedSumsEqualTheFullScan"},
	CompanyPartsEarly:     {ledger, "TestCompanyPartsOfAnExchangeFollowTheRest"},
	PassedOnRefunded:      {replica, "TestRestrictedRefundTakesNothingThatWasPassedOn"},
	RefundDebitsAsset:     {replica, "TestRestrictedRequestDebitsNoAsset"},
	FutureDateAccepted:    {replica, "TestLeaderRefusesImplausibleDates"},
	RefundUnrestricted:    {transport, "TestRefundRightIsRestricted"},
	AnyoneForces:          {transport, "TestServersLetOnlyTheRightAccountsForce"},
	ForcePaysClosed:       {ledger, "TestForceSkipsOnlyFundsAndFreezes"},
	ForceTakesReserved:    {ledger, "TestForcedCaptureLeavesWhatIsReserved"},
	AbortLowersHold:       {ledger, "TestAbortedForcedCaptureLeavesItsHold"},
	HoldAfterClearing:     {ledger, "TestForcedCaptureBooksTheSameWhateverItsHold"},
	ClearedHoldStays:      {ledger, "TestForcedCaptureLeavesWhatIsReserved"},
	ForceLowersAnyHold:    {ledger, "TestForcedCaptureBooksTheSameWhateverItsHold"},
	RestoreKeepsHeld:      {ledger, "TestRestoreLowersTheHoldOfAForcedCapture"},
	ClearingRefusesTwice:  {ledger, "TestCommittedForcedCaptureJustifiesNoRefusal"},
	ClearingReadTwice:     {replica, "TestStrongReadsLowerTheHoldOfAnAcknowledgedCapture"},
	FrozenPaysAnyone:      {ledger, "TestFrozenAccountPaysOnlyThePayeeOfItsHold"},
	AnyoneOverdraws:       {transport, "TestRightsOfPayments"},
	AnyoneBackdates:       {transport, "TestRightsOfPayments"},
	FactsSharedEarly:      {ledger, "TestFinishLogsRepeatedFactsOnceFromLevel4"},
	OtherFactsShared:      {ledger, "TestFinishLogsRepeatedFactsOnceFromLevel4"},
	ScanIsSilent:          {replica, "TestKeepalivesDuringAScan"},
	CopyJoinsOldScan:      {replica, "TestCopiesOfAQueryShareAScan"},
	StrandedKeepalive:     {replica, "TestPartitionedLeaderSendsNoKeepalives"},
	AccountantReopens:     {transport, "TestRightsOfChartEntries"},
}

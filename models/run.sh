#!/usr/bin/env bash
# Runs the Promela models with Spin: every correct configuration must pass, every faulty variant must be caught by an
# assertion, every reachability probe must be reached. See README.md beside this file.
set -u

usage() {
	cat <<'EOF'
usage: models/run.sh [-j JOBS] [smoke|small|full] [WORD]

  smoke    the first small configuration, variant and probe of each model (as in .ci/run models)
  small    the small configurations and all variants (default, as in .ci/run full)
  full     these and the big configurations (minutes, up to 4 GB each)
  WORD     only the cases whose line contains WORD, such as cancel.pml or BYSTANDER
  -j JOBS  searches at once (default 2)

Prints a Markdown table. Exit codes: 0 all as expected, 1 some were not, 2 could not run.
EOF
}

# size expectation model options...
#   pass   no errors, and the search was complete
#   fail   a faulty variant: an assertion must be violated
#   reach  a probe or a documented anomaly: must be found, as a violation of the assertion on `probe` and of no other
# LTL among the options checks the formula of -DWITHLTL instead of the assertions: a cycle is the violation.
cases() {
	cat <<'EOF'
small pass commit.pml -DNC=1
small pass commit.pml -DNC=2
small pass commit.pml -DNC=2 -DWITHLTL LTL
small pass commit.pml -DNC=2 -DHORIZON
small pass commit.pml -DNC=1 -DNT=2
small pass commit.pml -DNC=1 -DNT=2 -DSAME
small pass commit.pml -DNC=1 -DCONCRETE -DNR=0
small pass commit.pml -DNC=2 -DBYSTANDER
small pass commit.pml -DNC=2 -DBYSTANDER -DHORIZON
full  pass commit.pml -DNC=2 -DNS=3
full  pass commit.pml -DNC=1 -DCONCRETE -DNR=1
full  pass commit.pml -DNC=1 -DCONCRETE -DNR=0 -DBYSTANDER
full  pass commit.pml -DNC=1 -DCONCRETE -DNR=1 -DBYSTANDER
full  pass commit.pml -DNC=1 -DNT=2 -DBYSTANDER
small fail commit.pml -DNC=2 -DBUG_NOTOMB
small fail commit.pml -DNC=2 -DBUG_UNILATERAL
small fail commit.pml -DNC=2 -DBUG_EARLYACK
small fail commit.pml -DNC=2 -DBUG_FORGETC
small fail commit.pml -DNC=1 -DCONCRETE -DBUG_CANCELP
small fail commit.pml -DNC=1 -DNT=2 -DSAME -DBUG_NOESCROW
small fail commit.pml -DNC=2 -DHORIZON -DBUG_FORGETA
small fail commit.pml -DNC=2 -DBUG_NORESOLVE
small fail commit.pml -DNC=2 -DBUG_NORESOLVE -DWITHLTL LTL
small fail commit.pml -DNC=2 -DBYSTANDER -DBUG_BYSTANDERP
small fail commit.pml -DNC=2 -DBYSTANDER -DBUG_BYSTANDERC
small fail commit.pml -DNC=1 -DCONCRETE -DBYSTANDER -DBUG_BYSTANDERP
small fail commit.pml -DNC=1 -DCONCRETE -DBYSTANDER -DBUG_BYSTANDERC
small reach commit.pml -DNC=2 -DREACH1
small reach commit.pml -DNC=2 -DREACH2
small reach commit.pml -DNC=2 -DREACH3
small reach commit.pml -DNC=2 -DREACH4
small reach commit.pml -DNC=1 -DNT=2 -DSAME -DREACH5
small reach commit.pml -DNC=2 -DREACH6
small reach commit.pml -DNC=2 -DBYSTANDER -DREACH7
small reach commit.pml -DNC=2 -DBYSTANDER -DREACH8
small pass cancel.pml -DPATIENT
small pass cancel.pml -DPATIENT -DSAMEP
full  pass cancel.pml
full  pass cancel.pml -DSAMEP
full  pass cancel.pml -DDISJOINT
full  pass cancel.pml -DPATIENT -DSAMEP -DNCAN=2
small fail cancel.pml -DPATIENT -DBUG_SOMESHARDS
small fail cancel.pml -DPATIENT -DBUG_STATUSONLY
small fail cancel.pml -DPATIENT -DBUG_ANYTOMB
small fail cancel.pml -DPATIENT -DBUG_OVERVOTE
small fail cancel.pml -DPATIENT -DBUG_WILDMISS
small fail cancel.pml -DPATIENT -DBUG_BYSTANDER
small reach cancel.pml -DPATIENT -DREACH1
small reach cancel.pml -DPATIENT -DREACH2
small reach cancel.pml -DPATIENT -DREACH3
small reach cancel.pml -DPATIENT -DREACH4
small reach cancel.pml -DPATIENT -DREACH5
full  reach cancel.pml -DPATIENT -DDISJOINT -DREACH6
small pass cancel.pml -DPATIENT -DSAMEP -DRESOLVE
full  pass cancel.pml -DPATIENT -DRESOLVE
full  pass cancel.pml -DPATIENT -DSAMEP -DRESOLVE -DSTRAY
small fail cancel.pml -DPATIENT -DRESOLVE -DBUG_ANYTOMB
small fail cancel.pml -DPATIENT -DRESOLVE -DBUG_SOMESHARDS
small fail cancel.pml -DPATIENT -DSAMEP -DRESOLVE -DBUG_SOMESHARDS
small reach cancel.pml -DPATIENT -DRESOLVE -DREACH8
small reach cancel.pml -DPATIENT -DSAMEP -DRESOLVE -DREACH7
full  pass cancel.pml -DPATIENT -DRULEOUT
small fail cancel.pml -DPATIENT -DRULEOUT -DBUG_ONECONTENT
small reach cancel.pml -DPATIENT -DRULEOUT -DREACH9
small pass reason.pml
small fail reason.pml -DBUG_OWNREASON
small fail reason.pml -DBUG_ASCANCEL
small reach reason.pml -DREACH1
small pass text.pml
small fail text.pml -DBUG_NOCOMPARE
small fail text.pml -DBUG_REQUEST
small fail text.pml -DBUG_SILENT
small reach text.pml -DREACH1
small pass actor.pml
small fail actor.pml -DBUG_BARE
small fail actor.pml -DBUG_UNHASHED
small fail actor.pml -DBUG_CLAIM
small reach actor.pml -DREACH1
small pass read.pml -DNT=1 -DNRD=2
small pass read.pml -DNT=2 -DNRD=1
small pass read.pml -DNT=2 -DNRD=2 -DINTRA
small pass read.pml -DNT=2 -DNRD=2 -DONESHARD
small pass read.pml -DNT=2 -DNRD=3 -DINTRA -DONESHARD
full  pass read.pml -DNT=2 -DNRD=2
small fail read.pml -DNT=2 -DNRD=2 -DINTRA -DBUG_POSTED
small fail read.pml -DNT=1 -DNRD=1 -DBUG_STALE
small fail read.pml -DNT=2 -DNRD=2 -DONESHARD -DBUG_FIRSTRULE
small fail read.pml -DNT=2 -DNRD=2 -DINTRA -DBUG_CURRENT
small fail read.pml -DNT=2 -DNRD=2 -DBUG_CURRENT
small fail read.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DBUG_LATER
small fail read.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DBUG_OWNASK
small fail read.pml -DNT=2 -DNRD=2 -DINTRA -DBUG_EARLYASK
small reach read.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DREACH1
small reach read.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DREACH2
small reach fork.pml
small pass refuse.pml
small fail refuse.pml -DBUG_NOSETTLE
small fail refuse.pml -DBUG_PRECHECK
small pass force.pml
small fail force.pml -DBUG_RESERVED
small fail force.pml -DBUG_ABORT
small fail force.pml -DBUG_LATEHOLD
small fail force.pml -DBUG_KEEPS
small pass controls.pml
small fail controls.pml -DBUG_NET
small fail controls.pml -DBUG_OWNFEE
small fail controls.pml -DBUG_PAYOUT
small fail controls.pml -DBUG_MARK
small fail controls.pml -DBUG_CREDIT
small fail controls.pml -DBUG_REFUND
small fail controls.pml -DBUG_SWEEP
small reach controls.pml -DREACH1
small reach controls.pml -DREACH2
small reach controls.pml -DREACH3
small reach controls.pml -DREACH4
small pass deadline.pml
small fail deadline.pml -DBUG_POISON
small fail deadline.pml -DBUG_UNRECORDED
small reach deadline.pml -DREACH1
small pass refuse_debit.pml -DFIXED
small fail refuse_debit.pml
small pass justify.pml
small fail justify.pml -DBUG_ONCE
small fail justify.pml -DBUG_ONLYNEW
small fail justify.pml -DBUG_CREDITS
small fail justify.pml -DBUG_NOSETTLE
small reach justify.pml -DREACH1
small reach justify.pml -DREACH2
small reach justify.pml -DREACH3
small pass justify.pml -DCAP -DNX=2
small fail justify.pml -DCAP -DNX=2 -DBUG_POSTED
small fail justify.pml -DCAP -DNX=2 -DBUG_EARLY
small fail justify.pml -DCAP -DNX=2 -DBUG_NOSETTLE
small pass audit.pml
small pass audit.pml -DFOLLOWER -DNOX
small pass audit.pml -DFOLLOWER -DNOY
small pass audit.pml -DFOLLOWER -DNOW
full  pass audit.pml -DFOLLOWER
small fail audit.pml -DBUG_NOHOLD
small fail audit.pml -DBUG_IGNOREVOID
small fail audit.pml -DBUG_LOCALCUT
small fail audit.pml -DBUG_READLEAK
small fail audit.pml -DBUG_INQLEAK
small fail audit.pml -DFOLLOWER -DNOW -DBUG_FOLLOWER
small fail audit.pml -DFOLLOWER -DNOY -DBUG_FOLLOWER
small fail audit.pml -DFOLLOWER -DNOW -DBUG_FOLLOWERPATIENCE
small fail audit.pml -DFOLLOWER -DNOY -DBUG_FOLLOWERPATIENCE
small reach audit.pml -DREACH1
small reach audit.pml -DREACH2
small reach audit.pml -DFOLLOWER -DNOX -DREACH3
small pass audit_total.pml -DNT=1 -DNA=2
small pass audit_total.pml -DNT=1 -DNA=2 -DNOADVANCE
small pass audit_total.pml -DNT=2 -DNA=1 -DLOCAL
full  pass audit_total.pml -DNT=2 -DNA=1
small fail audit_total.pml -DNT=2 -DNA=1 -DLOCAL -DBUG_NOHOLD
small fail audit_total.pml -DNT=2 -DNA=1 -DLOCAL -DBUG_VOLATILE
small fail audit_total.pml -DNT=2 -DNA=1 -DLOCAL -DBUG_STALECONFIRM
small fail audit_total.pml -DNT=2 -DNA=1 -DLOCAL -DBUG_EARLYCONFIRM
small fail audit_total.pml -DNT=2 -DNA=1 -DLOCAL -DBUG_OLDEPOCH
small fail audit_total.pml -DNT=1 -DNA=1 -DBUG_OWNEPOCH
small fail audit_total.pml -DNT=1 -DNA=1 -DBUG_NOSETTLE
small fail audit_total.pml -DNT=1 -DNA=1 -DBUG_EARLYNONE
small fail audit_total.pml -DNT=1 -DNA=1 -DBUG_NOPATIENCE
small reach audit_total.pml -DNT=2 -DNA=1 -DLOCAL -DREACH1
small reach audit_total.pml -DNT=1 -DNA=2 -DREACH2
small reach audit_total.pml -DNT=2 -DNA=1 -DLOCAL -DREACH3
small pass pack.pml
small fail pack.pml -DBUG_NOSYNC
small fail pack.pml -DBUG_NOCANCEL
small fail pack.pml -DBUG_NOZERO
small fail pack.pml -DBUG_NOJOURNAL
small reach pack.pml -DREACH1
small reach pack.pml -DREACH2
small pass repair.pml
small fail repair.pml -DBUG_NOERASE
small fail repair.pml -DBUG_HALF
small fail repair.pml -DBUG_SKIP
small fail repair.pml -DBUG_POSITION
small fail repair.pml -DBUG_SILENT
small fail repair.pml -DBUG_REFUSE
small reach repair.pml -DREACH1
small reach repair.pml -DREACH2
small pass repair.pml -DBACKUP
small fail repair.pml -DBACKUP -DBUG_ORIGIN
small fail repair.pml -DBACKUP -DBUG_NOSCAN
small fail repair.pml -DBACKUP -DBUG_EARLY
small reach repair.pml -DBACKUP -DREACH3
small pass torn.pml -DN=1
small pass torn.pml
small pass torn.pml -DREPLACE
small pass torn.pml -DROLL -DCUTS=0
small pass torn.pml -DROLL -DCUTS=0 -DVICTIMS=7
small pass torn.pml -DROLL -DCUTS=0 -DNOSTART
small pass torn.pml -DROLL -DREPLACE -DCUTS=0 -DSPLITS=0
full  pass torn.pml -DROLL -DCUTS=0 -DMORE=1
full  pass torn.pml -DROLL -DSPLITS=0
full  pass torn.pml -DCUTS=2 -DSPLITS=0 -DE=7
full  pass torn.pml -DDEATHS=1 -DSPLITS=0 -DE=6
small fail torn.pml -DBUG_SILENCE
small fail torn.pml -DREPLACE -DBUG_LEARNER
small fail torn.pml -DROLL -DCUTS=0 -DBUG_NOFOLLOW
small fail torn.pml -DROLL -DCUTS=0 -DBUG_TERMS
small fail torn.pml -DROLL -DCUTS=0 -DBUG_CUT
small reach torn.pml -DROLL -DSPLITS=0 -DREACH1
small reach torn.pml -DROLL -DCUTS=0 -DREACH2
small reach torn.pml -DROLL -DCUTS=0 -DREACH3
small pass doubt.pml
small fail doubt.pml -DBUG_NODOUBT
small fail doubt.pml -DBUG_NOMARK
small fail doubt.pml -DBUG_FORGET
small fail doubt.pml -DBUG_STALE
small fail doubt.pml -DBUG_MAJORITY
small reach doubt.pml -DREACH1
small reach doubt.pml -DREACH2
small pass positions.pml
small fail positions.pml -DBUG_NOTERM
small fail positions.pml -DBUG_SAMETERM
small fail positions.pml -DBUG_ONEBACK
small reach positions.pml -DREACH1
small pass greet.pml
small pass greet.pml -DRESTORED
small pass greet.pml -DROLL=1 -DNT=1
small pass greet.pml -DROLL=3 -DOWN=0 -DSTOPS=0
full  pass greet.pml -DROLL=1 -DSTOPS=0 -DTAKEN
full  pass greet.pml -DROLL=1 -DOWN=2 -DSTOPS=0
full  pass greet.pml -DROLL=1 -DOWN=0
full  pass greet.pml -DROLL=3 -DNT=1
small fail greet.pml -DROLL=1 -DOWN=0 -DBUG_NOFENCE
small fail greet.pml -DROLL=1 -DOWN=0 -DBUG_FORGET
small fail greet.pml -DROLL=1 -DOWN=0 -DBUG_COMMITS
small fail greet.pml -DROLL=1 -DOWN=0 -DBUG_EARLYVOTE
small fail greet.pml -DROLL=1 -DOWN=0 -DBUG_EARLYPOISON
small fail greet.pml -DROLL=1 -DOWN=0 -DBUG_STALE
small fail greet.pml -DROLL=1 -DOWN=2 -DSTOPS=0 -DBUG_NEWEST
small fail greet.pml -DROLL=1 -DSTOPS=0 -DTAKEN -DBUG_CONFLICT
small fail greet.pml -DNT=1 -DBUG_STALEJUDGE
small fail greet.pml -DROLL=1 -DNT=1 -DBUG_FOUND
small fail greet.pml -DNT=1 -DBUG_BLOCK
small reach greet.pml -DROLL=1 -DNT=1 -DREACH1
small reach greet.pml -DROLL=1 -DNT=1 -DREACH2
small reach greet.pml -DROLL=1 -DNT=1 -DREACH3
small pass adjust.pml
small fail adjust.pml -DBUG_AGAIN
small fail adjust.pml -DBUG_UNFUNDED
small fail adjust.pml -DBUG_FROZEN
small fail adjust.pml -DBUG_EXPIRED
small fail adjust.pml -DBUG_ATONCE
small fail adjust.pml -DBUG_RESERVED
small fail adjust.pml -DBUG_CAPTURED
small fail adjust.pml -DBUG_STAYS
small fail adjust.pml -DBUG_NOWAIT
small fail adjust.pml -DBUG_GRANTED
small fail adjust.pml -DBUG_NOTOMB
small reach adjust.pml -DREACH1
small pass conditions.pml
small pass conditions.pml -DSPLIT
small pass conditions.pml -DCRASH
full  pass conditions.pml -DSPLIT -DCRASH
small fail conditions.pml -DBUG_PARALLEL
small fail conditions.pml -DBUG_POSTED
small fail conditions.pml -DBUG_UNDECIDED
small fail conditions.pml -DBUG_REFUSE
small fail conditions.pml -DBUG_ATONCE
small fail conditions.pml -DBUG_BOTHWAIT
small fail conditions.pml -DBUG_BOTHYIELD
small fail conditions.pml -DSPLIT -DBUG_OLDLAST
small reach conditions.pml -DREACH1
small reach conditions.pml -DREACH2
small reach conditions.pml -DSPLIT -DREACH3
small pass all.pml
small fail all.pml -DBUG_REFIX
small fail all.pml -DBUG_BYCLIENT
small fail all.pml -DBUG_NOWAIT
small fail all.pml -DBUG_CREDIT
small fail all.pml -DBUG_FORGET
small fail all.pml -DBUG_EARLY
small reach all.pml -DREACH1
small reach all.pml -DREACH2
small pass refund.pml -DCRASH
small pass refund.pml -DLIMIT=1
small pass refund.pml -DPATIENT -DCRASH
small pass refund.pml -DPATIENT -DUNDECIDED -DCRASH
full  pass refund.pml -DUNDECIDED -DCRASH
small fail refund.pml -DBUG_NOPREPARED
small fail refund.pml -DUNDECIDED -DPATIENT -DBUG_UNPAID
small fail refund.pml -DUNDECIDED -DPATIENT -DBUG_NOWAITPAY
small fail refund.pml -DBUG_NOWAIT
small fail refund.pml -DUNDECIDED -DBUG_ONCE
small fail refund.pml -DPATIENT -DBUG_PARALLEL
small fail refund.pml -DCRASH -DBUG_COUNTER
small fail refund.pml -DCRASH -DBUG_LOSTKEY
small fail refund.pml -DLIMIT=1 -DBUG_NOFINAL
small reach refund.pml -DREACH1
small reach refund.pml -DREACH2
small pass refund_company.pml
small pass refund_company.pml -DEXCHANGE
small fail refund_company.pml -DBUG_OWNCUSTOMER
small fail refund_company.pml -DBUG_ANYANCHOR
small fail refund_company.pml -DEXCHANGE -DBUG_EARLY
small reach refund_company.pml -DREACH1
small reach refund_company.pml -DEXCHANGE -DREACH2
small pass refund_copies.pml -DSPLIT
small pass refund_copies.pml -DSPLIT -DOLD
small fail refund_copies.pml -DBUG_NOTOMB
small fail refund_copies.pml -DOLD -DBUG_NOLOOK
small fail refund_copies.pml -DBUG_OPENPART
small fail refund_copies.pml -DSPLIT -DBUG_UNPINNED
small reach refund_copies.pml -DREACH1
small reach refund_copies.pml -DREACH2
small pass time.pml -DRESTORE
full  pass time.pml -DRESTORE -DMAXT=4
small pass time.pml -DNS=3 -DMAXT=2
full  pass time.pml -DNS=3
small fail time.pml -DBUG_OWNTIME
small fail time.pml -DBUG_NORAISE
small fail time.pml -DBUG_ONECLOCK
small fail time.pml -DBUG_OPENVOTE
small fail time.pml -DBUG_ATBOOK
small fail time.pml -DBUG_SOMETIMED
small fail time.pml -DBUG_STRIPPED
small fail time.pml -DRESTORE -DBUG_RESUME
small reach time.pml -DREACH1
small reach time.pml -DREACH2
small pass decimals.pml
small fail decimals.pml -DBUG_OVERWRITE
small fail decimals.pml -DBUG_HOMEONLY
small fail decimals.pml -DBUG_OPENFIRST
small fail decimals.pml -DBUG_STALE
small pass idcheck.pml -DNF=2 -DROUNDS=2 -DLATE
small pass idcheck.pml -DGENERATED -DNF=2 -DLATE
small pass idcheck.pml -DTWO -DDISTINCT -DNF=0
small pass idcheck.pml -DSPLIT -DGENERATED -DDISTINCT -DROUNDS=0
small pass idcheck.pml -DSPLIT_ONE
small pass idcheck.pml -DTWICE
small pass idcheck.pml -DHOLDS -DDISTINCT
full  pass idcheck.pml -DNR=3
full  pass idcheck.pml -DTWO -DNF=0
full  pass idcheck.pml -DTWO -DDISTINCT
full  pass idcheck.pml -DTWO -DSHARED
full  pass idcheck.pml -DTWO -DTWICE
full  pass idcheck.pml -DTWO -DGENERATED -DDISTINCT -DLATE
full  pass idcheck.pml -DTWO -DNR=3 -DDISTINCT -DNF=0 -DROUNDS=0
full  pass idcheck.pml -DHOLDS -DSPLIT -DDISTINCT -DNF=0 -DROUNDS=0
full  pass idcheck.pml -DSPLIT -DNF=0
full  pass idcheck.pml -DSPLIT -DDISTINCT -DROUNDS=0
full  pass idcheck.pml -DTWO -DSHARED -DSPLIT -DDISTINCT -DNF=0 -DROUNDS=0
full  pass idcheck.pml -DTWO -DSHARED -DSPLIT -DMOVED=1 -DDISTINCT -DNF=0 -DROUNDS=0
small fail idcheck.pml -DNF=0 -DBUG_SKIP
small fail idcheck.pml -DNF=0 -DBUG_NOMARK
small fail idcheck.pml -DNF=0 -DBUG_LATEMARK
small fail idcheck.pml -DBUG_NOTERM
small fail idcheck.pml -DBUG_NOFLOOR
small fail idcheck.pml -DNF=0 -DBUG_INFLIGHT
small fail idcheck.pml -DNF=0 -DBUG_DEFER
small fail idcheck.pml -DNF=0 -DBUG_NEWTICKET
small fail idcheck.pml -DGENERATED -DNF=0 -DBUG_REVEALED
small fail idcheck.pml -DSPLIT -DGENERATED -DDISTINCT -DNF=0 -DROUNDS=0 -DBUG_OLDTABLE
small fail idcheck.pml -DTWICE -DBUG_LOCAL
small fail idcheck.pml -DNF=0 -DBUG_TOMBSTONE
small fail idcheck.pml -DTWO -DDISTINCT -DNF=0 -DBUG_NOVOTE
small fail idcheck.pml -DNF=0 -DBUG_NOTICKET
small fail idcheck.pml -DNF=0 -DBUG_UNRECORDED
small fail idcheck.pml -DHOLDS -DDISTINCT -DNF=0 -DBUG_HOLDBARE
small reach idcheck.pml -DREACH1
small reach idcheck.pml -DREACH2
small reach idcheck.pml -DTWICE -DREACH3
small reach idcheck.pml -DREACH4
small reach idcheck.pml -DTWO -DDISTINCT -DNF=0 -DREACH5
small reach idcheck.pml -DTWO -DDISTINCT -DNF=0 -DREACH6
small reach idcheck.pml -DHOLDS -DDISTINCT -DNF=0 -DREACH7
small pass cuts.pml
small fail cuts.pml -DBUG_OLDEST
small fail cuts.pml -DBUG_NOROOM
small fail cuts.pml -DBUG_UNMARKED
small reach cuts.pml -DREACH1
small pass names.pml
small fail names.pml -DBUG_OVERWRITE
small fail names.pml -DBUG_APART
small fail names.pml -DBUG_PARALLEL
small fail names.pml -DBUG_UNCHECKED
small fail names.pml -DBUG_EARLY
small pass lock.pml
small pass lock.pml -DTWO
small fail lock.pml -DBUG_NOLOCK
small fail lock.pml -DBUG_ATFINISH
small fail lock.pml -DBUG_NOEND
small fail lock.pml -DBUG_NOCOPY
small fail lock.pml -DBUG_NOWAIT
small reach lock.pml -DREACH1
small reach lock.pml -DREACH2

small pass offsets.pml
small fail offsets.pml -DBUG_REPLACE
small fail offsets.pml -DBUG_NOCOPY
small fail offsets.pml -DBUG_OWNEND

small pass revoke.pml
small pass revoke.pml -DAHEAD
small fail revoke.pml -DBUG_NORETIRE
small fail revoke.pml -DBUG_NOTIME
small fail revoke.pml -DAHEAD -DBUG_NOKEYS
small fail revoke.pml -DAHEAD -DBUG_FORGET
small reach revoke.pml -DREACH1
small reach revoke.pml -DAHEAD -DREACH2
small pass refundable.pml
small fail refundable.pml -DBUG_NOCOPY
small fail refundable.pml -DBUG_TYPEFIRST
small pass payout.pml
small fail payout.pml -DBUG_NOCOPY
small fail payout.pml -DBUG_REFUNDFIRST
small pass open.pml
small fail open.pml -DBUG_ANYSHARD
small fail open.pml -DBUG_NOINDEX
small fail open.pml -DBUG_NOCOPY
small fail open.pml -DBUG_NOVERSION
small reach open.pml -DREACH1
small pass hold.pml -DNK=2 -DNPAY=0 -DREADER
small pass hold.pml -DNK=1 -DNPAY=1 -DREADER
full  pass hold.pml -DNK=2 -DNPAY=1
full  pass hold.pml -DNK=3 -DNPAY=0
small fail hold.pml -DNK=1 -DNPAY=1 -DBUG_ENDBUSY
small fail hold.pml -DNK=1 -DNPAY=1 -DREADER -DBUG_ENDPART
small fail hold.pml -DNK=2 -DNPAY=0 -DBUG_RESTATONCE
small fail hold.pml -DNK=2 -DNPAY=0 -DBUG_NOCLAIM
small fail hold.pml -DNK=1 -DNPAY=0 -DBUG_LATE
small pass hold.pml -DNK=2 -DNPAY=0 -DRAISE
small pass hold.pml -DNK=1 -DNPAY=0 -DEXTEND
small fail hold.pml -DNK=1 -DNPAY=0 -DBUG_EMPTYSTAYS
small fail hold.pml -DNK=1 -DNPAY=0 -DEXTEND -DBUG_REVIVE
small fail hold.pml -DNK=1 -DNPAY=0 -DEXTEND -DBUG_SHORTEN
small reach hold.pml -DNK=2 -DNPAY=0 -DREACH1
small reach hold.pml -DNK=2 -DNPAY=0 -DREACH2
small reach hold.pml -DNK=2 -DNPAY=0 -DREACH4
small pass expiry.pml
small fail expiry.pml -DBUG_SWEEPONLY
small fail expiry.pml -DBUG_STALE
small fail expiry.pml -DBUG_ANYFRAME
small fail expiry.pml -DBUG_JOIN
small fail expiry.pml -DBUG_OWNCLOCK
small fail expiry.pml -DBUG_CAPTURED
small reach expiry.pml -DREACH1
small reach expiry.pml -DREACH2
small pass parts.pml -DNR=2
full  pass parts.pml -DNR=3
small fail parts.pml -DNR=2 -DBUG_TABLE
small fail parts.pml -DNR=2 -DBUG_RESERVE
small fail parts.pml -DNR=2 -DBUG_FINISH
small fail parts.pml -DNR=2 -DBUG_STEPS
small fail parts.pml -DNR=2 -DBUG_READ
small reach parts.pml -DNR=2 -DREACH1
small reach parts.pml -DNR=2 -DREACH2
small pass payers.pml -DNX=2
full  pass payers.pml -DNX=3
small fail payers.pml -DNX=2 -DBUG_MARKALL
small fail payers.pml -DNX=2 -DBUG_SUM
small reach payers.pml -DNX=2 -DREACH1
small reach payers.pml -DNX=2 -DREACH2
small pass order.pml
small pass order.pml -DTWO -DFORGET
full  pass order.pml -DRICH
full  pass order.pml -DFORGET
full  pass order.pml -DDIE
full  pass order.pml -DLIE -DTWO
full  pass order.pml -DNT=3 -DTWO
full  pass order.pml -DWAIT
full  pass order.pml -DWOUND
small fail order.pml -DBUG_PARALLEL
small fail order.pml -DBUG_DESCEND
small fail order.pml -DBUG_ONEOLD
small fail order.pml -DBUG_ONENONE
small fail order.pml -DBUG_ONEYES
full  fail order.pml -DWAIT -DBUG_PARALLEL
small fail order.pml -DWAIT -DBUG_CREDITS
small reach order.pml -DREACH1
small reach order.pml -DREACH2
small reach order.pml -DREACH3
small pass read3.pml -DNT=1 -DNRD=2 -DONESHARD
full  pass read3.pml -DNT=1 -DNRD=2
full  pass read3.pml -DNT=2 -DNRD=2 -DINTRA
small fail read3.pml -DNT=1 -DNRD=1 -DBUG_ONENONE
small fail read3.pml -DNT=1 -DNRD=1 -DBUG_POSTED
full  fail read3.pml -DNT=2 -DNRD=2 -DINTRA -DBUG_CURRENT
full  fail read3.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DBUG_LATER
full  fail read3.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DBUG_OWNASK
full  fail read3.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DBUG_EARLYASK
full  reach read3.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DREACH1
full  reach read3.pml -DNT=2 -DNRD=2 -DINTRA -DONESHARD -DREACH2
small pass handover.pml
full  pass handover.pml -DCRASHES=2 -DVICTIMS=3
small fail handover.pml -DBUG_NOFENCE
small fail handover.pml -DBUG_FORGET
small fail handover.pml -DBUG_REPLAY
small fail handover.pml -DBUG_EARLY
small fail handover.pml -DBUG_DEAF
small fail handover.pml -DBUG_CHECKPOINT
small fail handover.pml -DBUG_DISMISS
small fail handover.pml -DBUG_ELECTED
small fail handover.pml -DBUG_RESUME
small reach handover.pml -DREACH1
small reach handover.pml -DREACH2
small pass restorepoint.pml
small fail restorepoint.pml -DBUG_NOWAIT
small fail restorepoint.pml -DBUG_ANYSERVER
small fail restorepoint.pml -DBUG_OTHERS
small fail restorepoint.pml -DBUG_SILENT
small pass restore.pml
small pass restore.pml -DNS=3
small fail restore.pml -DBUG_LEFTOUT
small fail restore.pml -DBUG_LONE
small fail restore.pml -DBUG_EPOCH
small reach restore.pml -DREACH1
small reach restore.pml -DREACH2
small reach restore.pml -DREACH3
small pass split.pml
small pass split.pml -DK0=3
full  pass split.pml -DK0=2
full  pass split.pml -DK0=5
full  pass split.pml -DK0=7
full  pass split.pml -DREADER
full  pass split.pml -DTAKEN
full  pass split.pml -DCANCEL -DNC=1
full  pass split.pml -DCANCEL -DK0=2
full  pass split.pml -DSECOND=1 -DNC=1
full  pass split.pml -DSECOND=2 -DNC=1
full  pass split.pml -DSECOND=4 -DNC=1
full  pass split.pml -DSECOND=2 -DK0=3
full  pass split.pml -DNT=2 -DNC=1 -DPATIENT
small fail split.pml -DBUG_NOVOTES
small fail split.pml -DBUG_OLDVOTE
small fail split.pml -DBUG_OLDINQ
small fail split.pml -DREADER -DBUG_OLDNONE
small fail split.pml -DBUG_NOIDS
small fail split.pml -DTAKEN -DBUG_FORGET
small fail split.pml -DBUG_NOVERSION
small fail split.pml -DCANCEL -DK0=2 -DBUG_OLDCANCEL
small reach split.pml -DREACH1
full  reach split.pml -DREACH2
full  reach split.pml -DREACH3
full  reach split.pml -DK0=3 -DREACH4
full  reach split.pml -DK0=7 -DREACH5
small pass plan.pml -DN=4
small fail plan.pml -DBUG_TWOPLANS
small fail plan.pml -DBUG_REVIVE
small fail plan.pml -DBUG_LATECANCEL
small fail plan.pml -DBUG_ANYCLOSE
small reach plan.pml -DREACH1
EOF
}

# A misspelt option changes nothing and would let a case pass; a variant that no case names would never be run.
check_cases() {
	local bad=0 size expect model options option name file
	while read -r size expect model options; do
		for option in $options; do
			[ "$option" = LTL ] && continue
			name=${option#-D} name=${name%%=*}
			grep -qE "(^#|defined).*\b$name\b" "$here/$model" && continue
			echo "models/run.sh: $model has no option $option" >&2
			bad=1
		done
	done < <(cases)
	for file in "$here"/*.pml; do
		model=${file##*/}
		for name in $(grep -E '^#if|^#elif' "$file" | grep -oE '\b(BUG_[A-Z]+|REACH[0-9]+)\b' | sort -u); do
			cases | grep -E "(fail|reach) +$model " | grep -qE -- "-D$name\b" && continue
			echo "models/run.sh: no case runs $model with -D$name" >&2
			bad=1
		done
		[ "$model" = fork.pml ] || cases | grep -qE "pass +$model\b" || { echo "models/run.sh: no case runs $model" >&2; bad=1; }
	done
	return $bad
}

# judge EXPECT EXIT prints what a finished search shows: pass, caught, reached, or why it shows nothing.
judge() {
	local expect=$1 exit_code=$2
	if [ "$exit_code" = 124 ]; then
		echo "no end within $limit_s s"
	elif grep -qE 'max search depth too small|out of memory|reached -DMEMLIM' search.txt; then
		echo "search truncated"
	elif grep -qE '^pan:[0-9]+: (assertion violated|acceptance cycle)' search.txt; then
		case $expect in
		pass) echo "VIOLATION" ;;
		fail) echo "caught" ;;
		reach) grep -qE 'assertion violated +!\(probe\)' search.txt && echo "reached" || echo "VIOLATION" ;;
		esac
	elif grep -qE '^pan:[0-9]+:' search.txt; then
		grep -E '^pan:[0-9]+:' search.txt | head -1
	elif [ "$exit_code" != 0 ] || ! grep -q 'errors: 0$' search.txt || grep -q 'Search not completed' search.txt; then
		echo "search not completed (exit code $exit_code)"
	else
		echo "pass"
	fi
}

# run_case NUMBER builds and searches one case in its own directory, and leaves its row and verdict there.
run_case() {
	local number=$1 expect model options size states got want code=0
	local mode="-DSAFETY" optimise=-O1 search="" defines=() option
	read -r size expect model options < <(sed -n "${number}p" "$work/cases")
	mkdir "$work/$number" && cd "$work/$number" || exit 2
	for option in $options; do
		if [ "$option" = LTL ]; then mode="" search="-a -A"; else defines+=("$option"); fi
	done
	# Most variants are caught at once: compiling is what they cost.
	[ "$expect" = pass ] || optimise=-O0
	cp "$here/$model" . || exit 2
	if ! spin -a "${defines[@]}" "$model" >build.txt 2>&1 ||
		! gcc $optimise $mode -DNOFAIR -DCOLLAPSE -w -o pan pan.c >>build.txt 2>&1; then
		got="does not build"
		cp build.txt search.txt
	else
		timeout --foreground "$limit_s" ./pan -m10000 -w22 $search >search.txt 2>&1 || code=$?
		got=$(judge "$expect" "$code")
	fi
	times >times.txt # processor time, ours and our children's: it depends less than the clock on what else runs here
	states=$(awk '/states, stored/ { print $1; exit }' search.txt)
	case $expect in pass) want=pass ;; fail) want=caught ;; reach) want=reached ;; esac
	printf '| %s | %s | %s | %s s | %s | %s |\n' "$model" "${options:--}" "${states:--}" \
		"$(tr 'ms' '  ' <times.txt | awk '{ sum += 60*($1+$3)+$2+$4 } END { printf "%.1f", sum }')" "$want" "$got" >row
	rm -f pan pan.*
	if [ "$got" = "$want" ]; then
		[ -t 2 ] && echo "ok  $model $options" >&2
		return 0
	fi
	touch unexpected
	{
		echo "NOT AS EXPECTED: $model $options: expected $want, got $got"
		sed '/^unreached/,$d; s/^/    /' search.txt | head -25
		echo "    to see the steps, in a copy of models/: spin -a ${defines[*]} $model &&" \
			"gcc -O1 $mode -DNOFAIR -DCOLLAPSE -o pan pan.c && ./pan $search -i -m10000; spin -t -p -g ${defines[*]} $model"
	} >&2
}

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd) || exit 2
limit_s=1800
if [ "${1:-}" = --case ]; then # this script as xargs calls it
	work=$RAFTBANK_MODELS_WORK
	run_case "$2"
	exit 0
fi

jobs=2 size=small word=""
while [ $# -gt 0 ]; do
	case $1 in
	-h | --help) usage; exit 0 ;;
	-j) [ $# -ge 2 ] || { usage >&2; exit 2; }; jobs=$2; shift ;;
	smoke | small | full) size=$1 ;;
	-*) usage >&2; exit 2 ;;
	*) word=$1 ;;
	esac
	shift
done
[[ $jobs =~ ^[1-9][0-9]*$ ]] || { echo "models/run.sh: -j $jobs: a number from 1 is needed" >&2; exit 2; }
for tool in spin gcc timeout awk xargs; do
	command -v "$tool" >/dev/null && continue
	echo "models/run.sh: $tool is not installed; on Debian or Ubuntu: apt-get install spin gcc coreutils findutils mawk" >&2
	exit 2
done
check_cases || exit 2

work=$(mktemp -d) || exit 2
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT TERM
export RAFTBANK_MODELS_WORK=$work
case $size in
smoke) cases | awk '$1 == "small" && !seen[$2, $3]++' ;;
small) cases | grep '^small' ;;
full) cases ;;
esac | grep -F -- "$word" >"$work/cases"
count=$(wc -l <"$work/cases")
[ "$count" -gt 0 ] || { echo "models/run.sh: no $size case contains $word" >&2; exit 2; }

SECONDS=0
seq "$count" | xargs -P "$jobs" -I{} bash "$here/run.sh" --case {}
echo "| Model | Options | States | CPU | Expected | Got |"
echo "|---|---|---:|---:|---|---|"
rows=0
for ((number = 1; number <= count; number++)); do
	cat "$work/$number/row" 2>/dev/null && rows=$((rows + 1))
done
bad=$(find "$work" -name unexpected | wc -l)
echo
echo "$size: $count cases, $((count - rows + bad)) not as expected, $SECONDS s with $jobs at once, $(spin -V)"
[ "$rows" = "$count" ] && [ "$bad" = 0 ] || exit 1

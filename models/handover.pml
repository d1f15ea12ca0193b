/* handover.pml - the new servers of a split follow the parent as learners and become the child.
 *
 * The parent is one Raft cluster that is taken for granted. Its log has three entries: 1 stands for all before SPLIT, 2 is
 * SPLIT, and 3 stands for all after it. The child's log has the same entries 1 and 2, and an entry 3 of its own. As the worst
 * case, a follower cannot tell the two entries 3 apart by their terms, and the parent's terms are never too old.
 *
 * Each of the three new servers has a log, a commit index that reaches the disk with the next entry or vote, and an applied
 * index. It is a voter of the child once it has applied entry 2. Servers restart and replay their logs (CRASHES times in
 * all), the parent changes its leader, a deposed leader sends a SPLIT that never commits, and the parent's appends arrive
 * late, also after the learners have been removed. At some point the faults end, and one new server may be lost permanently.
 *
 * Checked: no new server applies an entry or installs a checkpoint of the parent from after SPLIT, or becomes a voter before
 * SPLIT is committed. No entry of the child is overwritten. In the end the child has a leader, its living servers have applied
 * its entry, and the parent has removed all learners.
 * Left out: terms, cancelled plans, emptied servers and the child's own checkpoints (see the tests of package eventloop).
 *
 * Faulty: -DBUG_NOFENCE     a learner stores entries behind a SPLIT that it has not applied
 *         -DBUG_FORGET      after a restart, it does not notice that its log ends with SPLIT
 *         -DBUG_REPLAY      it takes appends while it replays its log
 *         -DBUG_EARLY       it becomes a voter when it has stored SPLIT
 *         -DBUG_DEAF        it ignores the child until it has applied SPLIT
 *         -DBUG_CHECKPOINT  the parent takes a checkpoint during the handover
 *         -DBUG_DISMISS     the parent removes the learners when all have stored SPLIT
 *         -DBUG_ELECTED     the parent removes them when the child has elected a leader, before that has committed an entry
 *         -DBUG_RESUME      a new leader of the parent asks the child again although a learner has been removed
 * Probes: -DREACH1 a learner that the parent has removed gets SPLIT from the child's leader
 *         -DREACH2 a learner installs the parent's checkpoint after SPLIT is committed
 */
#ifndef CRASHES
#define CRASHES 1
#endif
#ifndef VICTIMS
#define VICTIMS 1      /* how many of the new servers may restart, or get the SPLIT of a deposed leader */
#endif
#define NOBODY 3

byte last[3];          /* disk: length of the log */
bit stale[3];          /* disk: entry 2 is the SPLIT of a deposed leader */
bit own[3];            /* disk: entry 3 is the child's */
byte durable[3];       /* disk: commit index */
byte commit[3], applied[3];
bit fence[3];          /* it knows that its entry 2 is a SPLIT */
bit replays[3];

byte plast = 1, pcommit = 1, pcheckpoint;   /* the parent's log is cut at its checkpoint */
bit member[3];
bit started;           /* the parent's leader has heard that the child has started */
byte leader = NOBODY, lost = NOBODY, crashes;
bit calm, probe;

#ifdef BUG_EARLY
#define VOTER(i) (last[i] >= 2)
#else
#define VOTER(i) (applied[i] >= 2)
#endif
#ifdef BUG_REPLAY
#define TAKES(i) (lost != i)
#else
#define TAKES(i) (lost != i && (VOTER(i) || !replays[i]))
#endif
#ifdef BUG_DEAF
#define HEARS(i) (lost != i && VOTER(i))
#else
#define HEARS(i) TAKES(i)
#endif
#define MEMBERS (member[0] + member[1] + member[2])
#define GOOD(i) (stale[i] -> 1 : last[i])
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define GRANTS(j, i) (j != i && HEARS(j) && GOOD(j) <= GOOD(i))
#define HOLDS(j) (j != leader && last[j] == 3)
#ifdef BUG_CHECKPOINT
#define PAUSED false
#else
#define PAUSED (pcommit >= 2 && MEMBERS > 0)
#endif
#if defined(BUG_DISMISS)
#define REPORTS(i) (GOOD(0) >= 2 && GOOD(1) >= 2 && GOOD(2) >= 2 || applied[i] == 3)
#elif defined(BUG_ELECTED)
#define REPORTS(i) (leader == i || applied[i] == 3)
#else
#define REPORTS(i) (applied[i] == 3)
#endif
#ifdef BUG_RESUME
#define RESUMES false
#else
#define RESUMES (MEMBERS < 3)
#endif

/* Server i takes an append of the entries that it lacks, up to the index to, with the sender's commit index. */
inline append(to, known, child) {
    upto = to;
#ifndef BUG_NOFENCE
    if
    :: !VOTER(i) && upto >= 2 && (GOOD(i) < 2 || fence[i]) -> upto = 2; fence[i] = 1
    :: else
    fi;
#endif
    if
    :: upto == 3 && !child -> assert(!own[i])
    :: upto == 3 && child && last[i] < 3 -> own[i] = 1
    :: else
    fi;
    if :: MIN(known, upto) > commit[i] -> commit[i] = MIN(known, upto) :: else fi;
    if :: upto > GOOD(i) -> last[i] = upto; stale[i] = 0; durable[i] = commit[i] :: else fi;
    upto = 0
}

active [3] proctype server() {
    byte i = _pid, upto;
end_idle:
    do
    /* The parent adds the learner, feeds it, hears from it, and removes it. */
    :: d_step { plast == 1 && !member[i] && lost != i -> member[i] = 1 }
    :: d_step { member[i] && TAKES(i) && !VOTER(i) && GOOD(i) >= pcheckpoint &&
                (GOOD(i) < MIN(plast, 2) || commit[i] < MIN(pcommit, 2)) -> append(plast, pcommit, false) }
    :: d_step { member[i] && TAKES(i) && !VOTER(i) && GOOD(i) < pcheckpoint ->
                assert(pcheckpoint < 2);
#ifdef REACH2
                probe = pcommit >= 2; assert(!(probe));
#endif
                last[i] = 1; commit[i] = 1; durable[i] = 1 }
    :: d_step { member[i] && lost != i && pcommit >= 2 && !started && REPORTS(i) -> started = 1 }
    :: d_step { member[i] && pcommit >= 2 && (started || RESUMES) -> member[i] = 0 }

    /* The server applies an entry, campaigns, commits as the leader, and follows the child's leader. */
    :: d_step { lost != i && applied[i] < commit[i] ->
                applied[i]++;
                assert(applied[i] < 2 || !stale[i]);
                assert(applied[i] < 3 || own[i]);
                if :: applied[i] == commit[i] -> replays[i] = 0 :: else fi }
    :: d_step { lost != i && leader == NOBODY && VOTER(i) && (GRANTS(0, i) || GRANTS(1, i) || GRANTS(2, i)) ->
                assert(pcommit >= 2);
                leader = i; durable[i] = commit[i];
                if :: last[i] < 3 -> last[i] = 3; own[i] = 1 :: else fi }
    :: d_step { leader == i && commit[i] < 3 && (HOLDS(0) || HOLDS(1) || HOLDS(2)) -> commit[i] = 3 }
    :: d_step { leader != NOBODY && leader != i && HEARS(i) &&
                (GOOD(i) < (VOTER(i) -> 3 : 2) || commit[i] < MIN(commit[leader], last[i])) ->
#ifdef REACH1
                probe = !member[i] && GOOD(i) < 2; assert(!(probe));
#endif
                append(3, commit[leader], true) }

    /* Faults. */
    :: d_step { !calm && i < VICTIMS && member[i] && last[i] == 1 && pcommit < 2 && TAKES(i) -> last[i] = 2; stale[i] = 1; fence[i] = 1 }
    :: d_step { !calm && plast == 3 && TAKES(i) && !VOTER(i) -> append(3, pcommit, false) }
    :: d_step { !calm && i < VICTIMS && crashes < CRASHES ->
                crashes++; commit[i] = durable[i]; applied[i] = 0; replays[i] = commit[i] > 0;
#ifdef BUG_FORGET
                fence[i] = 0;
#else
                fence[i] = last[i] == 2;
#endif
                if :: leader == i -> leader = NOBODY :: else fi }
    :: d_step { !calm && plast >= 2 -> calm = 1; lost = i; if :: leader == i -> leader = NOBODY :: else fi }
    od
}

#define DONE(i) (lost == i || applied[i] == 3)

active proctype parent() {
    do
    :: d_step { plast == 1 && MEMBERS == 3 || plast == 2 -> plast++ }
    :: d_step { pcommit < plast -> pcommit++ }
    :: d_step { !calm && !PAUSED && pcheckpoint < pcommit -> pcheckpoint = pcommit }
    :: d_step { !calm && started -> started = 0 }   /* a new leader */
    :: d_step { !calm -> calm = 1 }
    :: timeout -> break
    od;
    assert(leader != NOBODY && DONE(0) && DONE(1) && DONE(2) && MEMBERS == 0)
}

/* doubt.pml - a server that discards the last block of its log (docs/internals/protocol/last-block.md).
 *
 * Three servers run Raft up to the election of a second term. Votes, acknowledgements and reports stay in the
 * network, so they arrive arbitrarily late, also after their sender has lost what they promise. A crash may tear a write
 * that nobody has relied on, on any number of servers. Once, the last block of one server is damaged after it was
 * acknowledged. The server cannot tell the two apart, and is in doubt about its term.
 *
 * Checked: a term has one leader; every leader has all entries that earlier terms commit, even later; once all servers
 * have reported, the one with the newest log can end its doubt and get every vote.
 *
 * Left out: pre-votes, membership changes, checkpoints, and the operator's command.
 *
 * Faulty: -DBUG_NODOUBT  a discarded block causes no doubt
 *         -DBUG_NOMARK   a vote leaves before a mark block follows it
 *         -DBUG_FORGET   a restart ends the doubt
 *         -DBUG_STALE    a report counts although its sender had not left the doubted term
 *         -DBUG_MAJORITY the reports of a majority suffice
 *
 * Probes: -DREACH1  a leader is elected after all servers were in doubt at once
 *         -DREACH2  a committed entry is lost on one server, which then votes without the third server's report
 */
#define N 3
#define TERMS 2
#ifndef BUG_NODOUBT
#define BUG_NODOUBT 0
#endif
#ifndef BUG_NOMARK
#define BUG_NOMARK 0
#endif
#ifndef BUG_FORGET
#define BUG_FORGET 0
#endif
#ifndef BUG_STALE
#define BUG_STALE 0
#endif
#ifndef BUG_MAJORITY
#define BUG_MAJORITY 0
#endif

/* Each leader writes one entry, so a log is a set of terms, with bit t-1 for term t. A newer log is a larger number. */
#define BIT(t) (1 << ((t) - 1))
#define AFTER(l, t) ((l) >= BIT((t) + 1))
#define NONE 255
#define MAJORITY(set) ((set) == 3 || (set) >= 5)

byte term[N], vote[N] = NONE, entries[N], doubt[N];
byte led[N];      /* the last term that the present process has led */
byte before;      /* the log of server 0 without its last block */
bit voteIsLast;
byte votes[N];    /* granted to a candidate in its present term */
byte leaderLog[TERMS + 1], acks[TERMS + 1];
byte reportTerm[N], reportLog[N], reportLed[N];
byte committed;
bit damaged, allDoubted, probe;

#define P(s) (((s) + 1) % N)
#define Q(s) (((s) + 2) % N)
#define HAS(s, p) (reportTerm[p] + BUG_STALE > doubt[s])
#define LED(s, p) (HAS(s, p) && (reportLed[p] >= doubt[s] || BUG_MAJORITY))
#define ENOUGH(s) (HAS(s, P(s)) && HAS(s, Q(s)) || LED(s, P(s)) || LED(s, Q(s)))
#define REACHES(s, p, l) (!HAS(s, p) || (l) >= reportLog[p])
#define COVERS(s, l) (doubt[s] == 0 || AFTER(l, doubt[s]) || ENOUGH(s) && REACHES(s, P(s), l) && REACHES(s, Q(s), l))
#define CURRENT(s) (reportTerm[s] == TERMS && reportLog[s] == entries[s] && doubt[s] < TERMS)
#define WINS(s) (COVERS(0, entries[s]) && COVERS(1, entries[s]) && COVERS(2, entries[s]))

inline block(s, isVote) {
  if
  :: s == 0 && !damaged -> before = entries[0]; voteIsLast = isVote
  :: else
  fi
}

/* A new term or vote is followed by a mark block before it is used. */
inline ballot(s, t, v) { block(s, BUG_NOMARK); term[s] = t; vote[s] = v; votes[s] = 0 }

inline append(s, l) { block(s, 0); entries[s] = l }

inline restart(s) { block(s, 0); led[s] = 0; votes[s] = 0 }

inline discard(s) {
  restart(s);
  doubt[s] = (BUG_NODOUBT -> 0 : term[s]);
#ifdef REACH1
  allDoubted = doubt[0] && doubt[1] && doubt[2]
#endif
}

#define GRANTS(s, c) (votes[c] && term[c] == term[s] && vote[s] == NONE && term[c] > doubt[s] && \
  entries[c] >= entries[s] && COVERS(s, entries[c]))

inline grant(s, c) {
#ifdef REACH2
  probe = doubt[s] && (committed & ~entries[s]) && !HAS(s, 3 - s - c);
#endif
  ballot(s, term[c], c);
  votes[c] = votes[c] | 1 << s
}

#define me _pid
active [N] proctype server() {
  do
  :: d_step { term[me] < TERMS -> ballot(me, term[me] + 1, NONE) }
  :: d_step { term[me] < TERMS && doubt[me] == 0 -> ballot(me, term[me] + 1, me); votes[me] = 1 << me }
  :: d_step { GRANTS(me, P(me)) -> grant(me, P(me)) }
  :: d_step { GRANTS(me, Q(me)) -> grant(me, Q(me)) }
  :: d_step {
       MAJORITY(votes[me]) ->
       assert(leaderLog[term[me]] == 0);
       votes[me] = 0;
       led[me] = term[me];
       append(me, entries[me] | BIT(term[me]));
       leaderLog[term[me]] = entries[me];
       acks[term[me]] = 1 << me;
       probe = probe || allDoubted
     }
  :: d_step {
       term[me] < TERMS && term[me] > doubt[me] && leaderLog[term[me]] && entries[me] != leaderLog[term[me]] ->
       votes[me] = 0;
       append(me, leaderLog[term[me]]);
       acks[term[me]] = acks[term[me]] | 1 << me
     }
  :: d_step { term[me] == 1 && led[me] == 1 && MAJORITY(acks[1]) -> committed = committed | entries[me] }
  :: d_step {
       term[me] + BUG_STALE > 1 && leaderLog[TERMS] == 0 ->
       reportTerm[me] = term[me];
       reportLog[me] = entries[me];
       reportLed[me] = led[me]
     }
  :: d_step { doubt[me] && COVERS(me, entries[me]) -> doubt[me] = 0 }
  :: d_step { restart(me); doubt[me] = (BUG_FORGET -> 0 : doubt[me]) }
  :: d_step { me != 0 && term[me] == 1 -> discard(me) }
  :: d_step {
       me == 0 && !damaged && term[me] > 0 ->
       damaged = 1;
       entries[me] = before;
       before = 0;
       if
       :: voteIsLast -> term[me]--; vote[me] = NONE
       :: else
       fi;
       discard(me)
     }
  :: d_step {
       assert(leaderLog[TERMS] == 0 || (committed & ~leaderLog[TERMS]) == 0);
       assert(!(CURRENT(0) && CURRENT(1) && CURRENT(2)) || WINS(0) || WINS(1) || WINS(2));
#if defined(REACH1) || defined(REACH2)
       assert(!probe)
#endif
     }
  od
}

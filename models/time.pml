/* time.pml - one commit time per transfer, and moments that are final (docs/internals/protocol/commit-time.md).
 *
 * NS shards take part in a transfer X that pays an account on shard 1. A second transfer Y, inside shard 1, spends that money. Shard 1
 * also has a hold that expires at MAXT. Every entry carries any time, so the clocks are skewed without a bound. Each shard starts at
 * format level 1 or 2 and may be raised at any step. Certificates never expire and anyone may relay them, so FINISH can use any that was
 * ever issued. A relay cannot change them, because the times are under the block's MAC.
 * A reader watches one moment T. With -DRESTORE the bank may be restored from a backup of any state, onto machines with any clocks.
 *
 * Rules checked:
 *   a. A vote at level 2 is timed. YES certifies its time, and COMMITTED the commit time; both certify 0 if they have none.
 *   b. The commit time is the latest vote time if all votes are timed. Otherwise each shard dates the transfer by its own commit row.
 *   c. FINISH raises book time to the commit time. Rows are dated by book time, and holds expire by the shard's own clock.
 *   d. T is final on a shard once its book time is past T and it has no prepared vote dated T or earlier.
 *   e. A restore gives a prepared transfer the same commit time, and resumes above every shard's book time.
 *
 * Checked: all shards agree on whether X has a commit time, and on its value, and so does the client; no vote is later than it; Y is not
 *   dated before X; the transfers dated T or earlier never change on a shard once T is final there; X is on all shards or on none at a T
 *   that is final on all; a shard below level 2 stores no commit time; no other shard's clock ends the hold.
 *
 * Left out: aborts, which have no commit time; lost data.
 *
 * Faulty: -DBUG_OWNTIME     a shard takes its own vote's time for the commit time
 *         -DBUG_NORAISE     FINISH does not raise book time
 *         -DBUG_ONECLOCK    holds expire by book time
 *         -DBUG_OPENVOTE    T is final although an earlier vote is prepared
 *         -DBUG_ATBOOK      T is final when book time equals T
 *         -DBUG_SOMETIMED   votes without a time are skipped, and the others give a commit time
 *         -DBUG_STRIPPED    a certificate is accepted without its time, as if an old client could drop it
 *         -DBUG_RESUME      a restore resumes at the time of the newest row
 * Probes: -DREACH1 X commits with a timed and an untimed vote; -DREACH2 X is finished after its commit time has passed
 */
#ifndef NS
#define NS 2
#endif
#ifndef MAXT
#define MAXT 3
#endif
#define NONE 0
#define PREPARED 1
#define COMMITTED 2
#define max(a, b) ((a) > (b) -> (a) : (b))
#define certified(k) (timed[k] -> vote[k] : 0)
#define hasX(k) (state[k] == COMMITTED && date[k] <= T)
#define hasY(k) (k == 1 && spent != 0 && spent <= T)
#define books(k) (1 + hasX(k) + 2 * hasY(k))
#if defined(BUG_OPENVOTE)
#define final(k) (book[k] > T)
#elif defined(BUG_ATBOOK)
#define final(k) (book[k] >= T && !(state[k] == PREPARED && vote[k] <= T))
#else
#define final(k) (book[k] > T && !(state[k] == PREPARED && vote[k] <= T))
#endif

byte T;
bool raised[NS], timed[NS];
byte clock[NS], book[NS];
byte state[NS], vote[NS];
byte commit[NS];        /* the commit time in the commit row; 0: none */
byte date[NS];          /* what statements show */
byte spent;             /* the date of Y; 0: not yet */
byte closed[NS];        /* what the reader saw when T became final; 0: it is open */
bool restored, probe;
byte i, j, s, t, c;
bool all;

inline check() {
  for (i: 0 .. NS - 1) {
    assert(closed[i] == 0 || final(i) && closed[i] == books(i));
    closed[i] = (final(i) -> books(i) : 0);
    assert(commit[i] == 0 || raised[i]);
    for (j: 0 .. NS - 1) {
      assert(state[i] != COMMITTED || state[j] != COMMITTED || commit[i] == commit[j]);
      assert(commit[i] == 0 || vote[j] <= commit[i]);
      assert(commit[i] == 0 || !final(i) || !final(j) || hasX(i) == hasX(j))
    }
  }
  assert(spent == 0 || date[1] <= spent);
  i = 0; j = 0; s = 0; t = 0; c = 0; all = false
}

/* c is the commit time that the YES certificates give. The client computes the same. */
inline latestVote() {
  c = 0; all = true;
  for (i: 0 .. NS - 1) {
    c = max(c, certified(i));
    all = all && timed[i]
  }
#ifndef BUG_SOMETIMED
  c = (all -> c : 0)
#endif
}

inline finish(k) {
  c = (timed[k] -> max(c, vote[k]) * (c != 0) : 0);
#ifdef BUG_OWNTIME
  c = (c != 0 -> vote[k] : 0);
#endif
#ifndef BUG_NORAISE
  book[k] = max(book[k], c);
#endif
  state[k] = COMMITTED; commit[k] = c; date[k] = (c != 0 -> c : book[k])
}

inline countVotes() {
  all = true;
  for (i: 0 .. NS - 1) { all = all && state[i] != NONE }
}

inline entry() {
  clock[s] = max(clock[s], t);
  book[s] = max(book[s], t);
  if
  :: true       /* an empty entry */
  :: !raised[s] -> raised[s] = true
  :: state[s] == NONE && !restored -> state[s] = PREPARED; vote[s] = book[s]; timed[s] = raised[s]
  :: state[s] == PREPARED ->
     countVotes();
     if
     :: all ->
        if
        :: latestVote()
        :: state[(s + 1) % NS] == COMMITTED -> c = commit[(s + 1) % NS]
#ifdef BUG_STRIPPED
        :: c = 0
#endif
        fi;
        finish(s);
#ifdef REACH1
        probe = timed[s] && commit[s] == 0;
#endif
#ifdef REACH2
        probe = commit[s] != 0 && commit[s] < book[s];
#endif
        assert(!probe)
     :: else
     fi
  :: s == 1 && state[1] == COMMITTED && spent == 0 -> spent = book[1]
#ifdef BUG_ONECLOCK
  :: s == 1 && book[1] >= MAXT -> assert(clock[1] >= MAXT)
#endif
  fi
}

inline restore() {
  restored = true;
  for (j: 0 .. NS - 1) {
#ifdef BUG_RESUME
    t = max(t, max(spent, max(vote[j], date[j])))
#else
    t = max(t, book[j])
#endif
  }
  countVotes();
  s = all;
  for (j: 0 .. NS - 1) {
    clock[j] = 0; book[j] = t + 1; raised[j] = true;
    if
    :: state[j] == PREPARED && s -> latestVote(); finish(j)
    :: state[j] == PREPARED && !s -> state[j] = NONE; vote[j] = 0; timed[j] = false
    :: else
    fi
  }
}

active proctype bank() {
  select(T: 1 .. MAXT - 1);
end:
  do
  :: atomic { select(s: 0 .. NS - 1); select(t: 1 .. MAXT); entry(); check() }
#ifdef RESTORE
  :: atomic { !restored -> restore(); check() }
#endif
  od
}

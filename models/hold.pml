/* hold.pml - holds: money of an account that is set aside for somebody, and captured or given back later.
 *
 * One account with an opening balance of 2 to 4, a hold of 2 on it, NK captures of 1 or 2, NPAY payments of 1 to 3 from the same account
 * (if there are two, of 1 or 2), and one release or expiry.  The hold lives on the payer's shard.  Captures and payments are transfers
 * to another shard, which votes, refuses or is poisoned at any time: so a client may die anywhere, and an abort may come before the vote here or
 * long after it.  A transfer within the shard is one that the other side voted on first and that is finished at once.
 *
 * Rules checked (default): a hold has a rest of its own.
 *   a. Placing moves money from the payer's account to the hold in one entry.  It is refused like a payment.
 *   b. A capture is a transfer that the hold pays, under the rules for every account: its vote reserves, and who finds too little while others are
 *      prepared on the hold is deferred (docs/internals/protocol/refusals.md).  Captures go side by side.
 *   c. Release and expiry move the rest back, in one entry, and only while nothing is prepared on the hold.  A release waits, expiry passes by.
 *   d. Once its time has passed a hold takes no new capture.
 *   e. The entry that captures the last of a hold ends it.  This applies from a format level on, which is raised at any instant (-DRAISE) or
 *      from the start; the leader releases a hold that was already empty then.
 *   f. -DEXTEND: an extension names an absolute time, and may arrive late or twice.  It never moves the expiry back, and is refused once
 *      the expiry has passed.
 *
 * Checked: neither the account nor the hold falls below zero; no capture commits after release or expiry; a refusal for lack of funds, or
 *   of the hold's rest, was true at an instant of the request, counting as taken only what was committed or undecided then; nothing
 *   new keeps a hold beyond its time; -DREADER: a strong read shows the account and its hold as they were at its point, with each
 *   transfer that it settled wholly done or wholly undone.  When nothing can happen any more nothing is prepared, held or waiting, and the
 *   balance is the opening one less what was committed.  No run is endless, so that end always comes.
 *
 * Left out: the payee's account, currencies, credits from elsewhere (justify.pml has them), the limit of 16 rounds (a request goes on), who
 *   may capture.  Time is one step at any instant: "the end has passed"; with EXTEND, one for each of three expiries.
 *
 * Also checked: an empty hold ends without a release or expiry; a hold that was past its expiry never takes a capture again; a hold never
 *   expires before a time to which an extension was confirmed.
 *
 * Run: spin -a OPTIONS hold.pml; gcc -O2 -DSAFETY -DNOFAIR -DCOLLAPSE -o pan pan.c; ./pan -m10000 -w22
 *   -DNK=2 -DNPAY=0 -DREADER    345,559 states,  4 s
 *   -DNK=1 -DNPAY=1 -DREADER    416,305 states,  4 s
 *   -DNK=2 -DNPAY=1           2,865,945 states, 22 s
 *   -DNK=3 -DNPAY=0           4,171,015 states, 32 s
 *
 * Faulty: -DBUG_ENDBUSY     release or expiry ends a hold with a prepared capture, and gives all of it back
 *         -DBUG_ENDPART     ... gives back what no capture claims; what an abort frees later goes to the payer (with READER)
 *         -DBUG_RESTATONCE  a capture that finds too little is refused at once, though a prepared one may yet abort
 *         -DBUG_NOCLAIM     captures look at the rest and ignore what is prepared
 *         -DBUG_LATE        captures are taken until the hold's end is in the log
 *         -DBUG_EMPTYSTAYS  a hold stays after all of it is captured
 *         -DBUG_REVIVE      a hold can be extended after its expiry (with EXTEND)
 *         -DBUG_SHORTEN     a late extension moves the expiry back (with EXTEND)
 */
#define NONE 0
#define P 1
#define C 2
#define A 3
#ifndef NK
#define NK 2            /* captures: 0 to NK-1 */
#endif
#ifndef NPAY
#define NPAY 1          /* payments: NK to N-1 */
#endif
#define N (NK+NPAY)
#define PLACE N         /* the placing of the hold: a request for funds */
#define READ (N+1)      /* a strong read */
#define HOLD 2          /* the hold's amount */

byte here[N], other[N]; /* a transfer's state at the payer's shard, and the vote of the payee's shard */
byte want[N+1];         /* amounts */
byte start;             /* opening balance */
short bal, res;         /* the account without its hold: posted, reserved by payments */
short rest, claim;      /* the hold: posted, reserved by captures */
byte hold;              /* NONE, P: open, A: over */
bit late;               /* its time has passed */
#ifdef RAISE
bit raised, sweep;      /* the format level is raised; the leader has found the hold empty then */
#else
#define raised true
#define sweep false
#endif
#ifdef EXTEND
byte now, expiry = 1, promised = 1;     /* promised: the latest expiry that a caller was told */
bit waslate;
#endif
byte watched, low;      /* requests under way, and those that were truly short at an instant of theirs */
byte waits[N+2];        /* what a settlement waits for */
short sum[N+1];         /* what could be spent at the DEFER, and what has been freed by what was pending there */
#ifdef READER
short rbal, rres, rrest, rclaim;        /* what the read will show */
#endif
#define FREE (bal-res)
#ifdef BUG_NOCLAIM
#define LEFT rest
#else
#define LEFT (rest-claim)
#endif
#ifdef BUG_ENDPART
#define PARTLY true
#else
#define PARTLY false
#endif

/* probes, when nothing can happen any more: */
#ifdef REACH1
#define REACH (here[0]==C && here[1]==C)                                        /* captured in two parts */
#endif
#ifdef REACH2
#define REACH (other[0]==A && want[0]==2 && here[1]==C && want[1]==2)           /* what one gave back the other one has */
#endif
#ifdef REACH4
#define REACH (late && here[0]==C && here[1]==A && other[1]==P)                 /* its time passed: one was still captured, one was not */
#endif
#ifdef REACH
bit probe;
#endif

/* What is true by decisions.  A transfer that has voted here is decided once the payee's shard has spoken. */
inline look() { d_step {
  short funds = FREE, left = rest; byte j = 0;
  do
  :: j < NK ->
     if
     :: here[j]==P && other[j]!=A -> left = left - want[j]
     :: else -> skip
     fi; j++
  :: j >= NK && j < N -> funds = funds + (here[j]==P && other[j]==A -> want[j] : 0); j++
  :: else -> break
  od;
  j = 0;
  do
  :: j <= N ->
     if :: (watched & 1<<j) && want[j] > (j < NK -> left : funds) -> low = low | 1<<j :: else -> skip fi; j++
  :: else -> break
  od;
  funds = 0; left = 0; j = 0 } }

/* FINISH.  What it changes is added for all that wait. */
inline finish(t) { d_step {
  short b0 = bal, r0 = res, h0 = rest, c0 = claim; byte k = 0;
  here[t] = (other[t]==P -> C : A);
  if
  :: t >= NK -> res = res-want[t]; bal = bal-(here[t]==C -> want[t] : 0)
  :: else -> claim = claim-want[t];
     if
     :: here[t]==C -> assert(hold==P || PARTLY);
        rest = rest-want[t]
#ifdef BUG_ENDPART
     :: here[t]==A && hold==A -> bal = bal+want[t]; rest = rest-want[t]
#endif
     :: else -> skip
     fi
  fi;
  do
  :: k <= N ->
     if
     :: waits[k] & 1<<t -> waits[k] = waits[k] & ~(1<<t);
        sum[k] = sum[k]+(k < NK -> LEFT-h0+c0 : FREE-b0+r0)
     :: else -> skip
     fi; k++
  :: else -> break
  od;
#ifdef READER
  if
  :: waits[READ] & 1<<t -> waits[READ] = waits[READ] & ~(1<<t);
     rbal = rbal+bal-b0; rres = rres+res-r0; rrest = rrest+rest-h0; rclaim = rclaim+claim-c0
  :: else -> skip
  fi;
#endif
#ifndef BUG_EMPTYSTAYS
  if :: t < NK && here[t]==C && raised && !rest -> hold = A :: else -> skip fi;
#endif
  assert(!(raised && hold==P && !rest) || sweep);
  assert(FREE >= 0 && res >= 0 && rest >= claim && claim >= 0);
  b0 = 0; r0 = 0; h0 = 0; c0 = 0; k = 0 } }

/* The payee's shard, and recovery. */
proctype Transfer(byte t) {
end:
  do
  :: atomic { other[t]==NONE -> other[t] = P; look() }               /* it votes */
  :: atomic { other[t]==NONE -> other[t] = A; look() }               /* it refuses, or is poisoned */
  :: atomic { here[t]==NONE && other[t]!=NONE -> here[t] = A }       /* the client is dead: poisoned here, or the abort comes first */
  :: atomic { here[t]==P && other[t]!=NONE -> finish(t); look() }
  od
}

/* A capture, a payment, or the placing of the hold: all of them are requests for funds. */
#define OWN (t < NK -> LEFT : FREE)
#ifdef BUG_LATE
#define OVER (t < NK && hold!=P)
#else
#define OVER (t < NK && (hold!=P || late))
#endif
#ifdef BUG_RESTATONCE
#define ATONCE (t < NK)
#else
#define ATONCE false
#endif
proctype Request(byte t) {
  byte pending, i; bit marked;
  do
  :: atomic { t >= NK || hold!=NONE ->
       watched = watched | 1<<t; look(); pending = 0; i = (t < NK -> 0 : NK);
       do :: i < (t < NK -> NK : N) -> pending = pending | (here[i]==P)<<i; i++ :: else -> break od;
       i = 0;
       if
       :: t < N && here[t]!=NONE -> goto done
       :: else ->
          if
          :: OVER -> here[t] = A; goto done                          /* refused: the hold is over */
          :: !OVER && OWN >= want[t] ->
             if
             :: t==PLACE -> bal = bal-HOLD; rest = HOLD; hold = P
             :: t >= NK && t < N -> here[t] = P; res = res+want[t]
             :: t < NK -> here[t] = P; claim = claim+want[t];
#ifdef EXTEND
                assert(!waslate);
#endif
                assert(!late)                                        /* or a hold could be kept for ever */
             fi;
             look(); goto done
          :: !OVER && OWN < want[t] && (marked || !pending || ATONCE) ->
             assert(low & 1<<t);                                     /* refused: too little */
             if :: t==PLACE -> hold = A :: else -> here[t] = A fi;
             goto done
          :: !OVER && OWN < want[t] && !(marked || !pending || ATONCE) -> sum[t] = OWN; waits[t] = pending       /* DEFER */
          fi
       fi };
     do
     :: atomic { (waits[t] & 1) && other[0]==NONE -> waits[t] = waits[t] & ~1 }      /* undecided at this instant */
     :: atomic { (waits[t] & 2) && other[1]==NONE -> waits[t] = waits[t] & ~2 }
#if NK+NPAY>2
     :: atomic { (waits[t] & 4) && other[2]==NONE -> waits[t] = waits[t] & ~4 }
#endif
     :: atomic { !waits[t] -> marked = (sum[t] < want[t]); sum[t] = 0; break }
     od
  od;
done:
  atomic { watched = watched & ~(1<<t); low = low & ~(1<<t); pending = 0; marked = 0 }
}

/* Release, or expiry. */
proctype End() {
  if
#ifdef EXTEND
  :: do
     :: atomic { hold==P && now < 3 -> now++; late = (now >= expiry); waslate = waslate | late; assert(!late || now >= promised) }
     :: late || hold==A -> break
     od
#else
  :: atomic { hold==P -> late = 1 }
  :: atomic { hold==A }
#endif
  :: true                                                            /* a release before its time */
  fi;
  if
#if defined(BUG_ENDBUSY)
  :: atomic { hold==P -> bal = bal+rest; rest = 0; hold = A; look() }
#elif defined(BUG_ENDPART)
  :: atomic { hold==P -> bal = bal+rest-claim; rest = claim; hold = A; look() }
#else
  :: atomic { hold==P && !claim -> bal = bal+rest; rest = 0; hold = A; look() }
#endif
  :: atomic { hold==A }
  fi
}

#ifdef RAISE
/* The upgrade, and the leader's release of a hold that was empty before it. */
proctype Raise() {
  atomic { raised = 1; sweep = (hold==P && !rest) };
  atomic { if :: sweep -> assert(!claim && !rest); hold = A; sweep = 0 :: else -> skip fi }
}
#endif

#ifdef EXTEND
#ifdef BUG_REVIVE
#define EXTENSIBLE (hold==P)
#else
#define EXTENSIBLE (hold==P && !late)
#endif
#ifdef BUG_SHORTEN
#define MOVES true
#else
#define MOVES (to > expiry)
#endif
proctype Extend(byte to) {
  atomic { hold!=NONE ->
    if
    :: EXTENSIBLE && MOVES -> expiry = to; late = (now >= expiry); promised = (to > promised -> to : promised)
    :: else -> skip
    fi }
}
#endif

#ifdef READER
/* A strong read of the account and its hold: the sums at its point, and what was changed by what was pending there. */
proctype Read() {
  byte i, u, undecided; short b, r, h, c;
  atomic { hold!=NONE ->
    do :: i < N -> u = u | (here[i]==P)<<i; i++ :: else -> break od;
    i = 0; waits[READ] = u; rbal = bal; rres = res; rrest = rest; rclaim = claim; b = bal; r = res; h = rest; c = claim };
  do
  :: atomic { (waits[READ] & 1) && other[0]==NONE -> waits[READ] = waits[READ] & ~1; undecided = undecided | 1 }
  :: atomic { (waits[READ] & 2) && other[1]==NONE -> waits[READ] = waits[READ] & ~2; undecided = undecided | 2 }
#if NK+NPAY>2
  :: atomic { (waits[READ] & 4) && other[2]==NONE -> waits[READ] = waits[READ] & ~4; undecided = undecided | 4 }
#endif
  :: atomic { !waits[READ] ->
       u = u & ~undecided;
       do
       :: i < N ->
          if
          :: (u & 1<<i) && i >= NK -> r = r-want[i]; b = b-(here[i]==C -> want[i] : 0)
          :: (u & 1<<i) && i < NK -> c = c-want[i]; h = h-(here[i]==C -> want[i] : 0)
          :: else -> skip
          fi; i++
       :: else -> break
       od;
       assert(rbal==b && rres==r && rrest==h && rclaim==c && b >= r && h >= c);
       i = 0; u = 0; undecided = 0; b = 0; r = 0; h = 0; c = 0; rbal = 0; rres = 0; rrest = 0; rclaim = 0; break }
  od
}
#endif

/* When nothing can happen any more. */
proctype Quiet() {
  byte i; short paid;
  atomic { timeout ->
    do :: i < N -> assert(here[i]==C || here[i]==A); paid = paid+(here[i]==C -> want[i] : 0); i++ :: else -> break od;
    assert(hold==A && !rest && !claim && !res && bal+paid==start && !watched);
#ifdef REACH
    probe = (REACH); assert(!probe);
#endif
  }
}
init { byte i, kind; atomic {
  if :: start = 2 :: start = 3 :: start = 4 fi;
  bal = start; want[PLACE] = HOLD;
  do                                                                 /* in order of kind: those of a kind are alike */
  :: i < NK ->
     if
     :: kind <= 1 -> kind = 1
     :: kind = 2
     fi;
     want[i] = kind; run Transfer(i); run Request(i); i++
  :: i >= NK && i < N ->
     if
     :: kind <= 11 -> kind = 11
     :: kind <= 12 -> kind = 12
#if NPAY<2
     :: kind = 13
#endif
     fi;
     want[i] = kind-10; run Transfer(i); run Request(i); i++
  :: else -> break
  od;
  i = 0; kind = 0; run Request(PLACE); run End(); run Quiet();
#ifdef RAISE
  run Raise();
#endif
#ifdef EXTEND
  run Extend(2); run Extend(3);
#endif
#ifdef READER
  run Read()
#endif
} }

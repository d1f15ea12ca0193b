/* Conditions on balances (docs/internals/protocol/conditions.md).

   Three accounts begin at 0, and three payments run at once:

     0  has a condition on account 1, adds 0 or 1 to it, and adds 1 to account 0.
     1  has a condition on any account, takes part there, and adds 1 to account 1.
     2  has no condition. It adds 1 or -1 to account 1, and may take part on account 2.

   A condition asks for a balance of 0, or of 0 to 1. Either conditional payment may have the lower id. To take part
   without adding anything stands for a payment on another account of the same owner.

   As in the argument for splits, a vote is cast for each account; a shard casts those of all its accounts in one step.
   A request stays in the network forever, and counts only under the table by which it was routed (split.pml).

   Checked:
     - At its commit point, a payment's condition holds for the true balance, which has exactly the payments that have
       passed their commit points. The commit points are therefore a serial order.
     - A refusal is justified: the true balance fails the condition, or the payment gives way to a conditional payment
       with a lower id that had not ended when the request was first deferred. Two never give way to each other.
     - Without crashes, every payment ends without a timeout, and the one without a condition commits.

   Options:
     SPLIT  accounts 0 and 1 begin on one shard, and a split moves account 1. Otherwise each has its own shard.
     CRASH  any payment is poisoned at any time, as after the crash of its client, and leaders forget their deferrals.

   Planted bugs:
     BUG_PARALLEL   the client asks the conditions' shard together with the others
     BUG_POSTED     the shard compares only the posted balance
     BUG_UNDECIDED  after settling, the shard ignores the payments that it found undecided
     BUG_REFUSE     after settling, the shard refuses instead of waiting
     BUG_ATONCE     a payment gives way before settling
     BUG_BOTHWAIT   no payment gives way
     BUG_BOTHYIELD  a payment gives way whatever the ids
     BUG_OLDLAST    after a split, the client still asks last the shard that had the account before

   Probes:
     REACH1  one payment gives way, and the other commits
     REACH2  a payment commits after it has waited for an undecided one
     REACH3  a payment that was deferred on the parent commits on the child */

#define NT 3
#define NA 3
#define NONE 0
#define P 1
#define C 2
#define A 3
#define IX(t,a) ((t)*NA+(a))

byte st[NT*NA];       /* the state of a payment on an account */
byte parts[NT];       /* the accounts on which it takes part */
short delta[NT*NA];
byte cond[NT];        /* the account of its condition, or NA */
bit top[NT];          /* the highest balance that the condition admits; the lowest is 0 */
bit lowest;           /* the conditional payment with the lower id */
short posted[NA], truth[NA];

bit version;          /* of the table */
bit routed[NT];       /* the version that the client has */
byte asked[NT];       /* bit version*NA+shard */
byte yes[NT];         /* the shards whose YES the client has */

byte open[NT];        /* the payments that a deferred request waits for */
bit settled[NT];      /* Command.Settled */
bit awaitAny[NT];
byte ended[NT];       /* history: prepared here, but already decided, at the first deferral */
bit gaveWay[NT];

#if defined(REACH1) || defined(REACH2) || defined(REACH3)
bit probe, noted;
#endif

#ifdef SPLIT
#define HOME(a,v) ((a)==1 && !(v) -> 0 : (a))
#else
#define HOME(a,v) (a)
#endif
#define IN(t,a) (parts[t] & 1<<(a))
#define ON(t,a,s,v) (IN(t,a) && HOME(a,v)==(s))
#define TAKES(t,s,v) (ON(t,0,s,v) || ON(t,1,s,v) || ON(t,2,s,v))
#define CROSS(t) (TAKES(t,0,version) + TAKES(t,1,version) + TAKES(t,2,version) > 1)
#define IS(t,s,x) (ON(t,0,s,version) && st[IX(t,0)]==(x) || ON(t,1,s,version) && st[IX(t,1)]==(x) || ON(t,2,s,version) && st[IX(t,2)]==(x))
#define VOTED(t,a) (!IN(t,a) || st[IX(t,a)]==P || st[IX(t,a)]==C)
#define COMMITTED(t) (VOTED(t,0) && VOTED(t,1) && VOTED(t,2))
#define ABORTED(t) (st[IX(t,0)]==A || st[IX(t,1)]==A || st[IX(t,2)]==A)
#define DECIDED(t) (COMMITTED(t) || ABORTED(t))
#define ADMITS(t,b) ((b) >= 0 && (b) <= top[t])

#define PENDING(u) (st[IX(u,cond[t])]==P)
#define PENDINGS (PENDING(0) | PENDING(1)<<1 | PENDING(2)<<2)
#define ADDS(u,d) (PENDING(u) && delta[IX(u,cond[t])]==(d))
#if defined(BUG_POSTED)
#define COUNTS false
#elif defined(BUG_UNDECIDED)
#define COUNTS (!settled[t])
#else
#define COUNTS true
#endif
#define LOW (posted[cond[t]] - (COUNTS -> ADDS(0,-1) + ADDS(1,-1) + ADDS(2,-1) : 0))
#define HIGH (posted[cond[t]] + (COUNTS -> ADDS(0,1) + ADDS(1,1) + ADDS(2,1) : 0))
#define HOLDS (ADMITS(t,LOW) && ADMITS(t,HIGH))
#define FAILS (HIGH < 0 || LOW > top[t])

#define OTHER (1-t)
#if defined(BUG_ATONCE)
#define YIELDS (CROSS(t) && lowest==OTHER && ADDS(OTHER,1))
#elif defined(BUG_BOTHWAIT)
#define YIELDS false
#elif defined(BUG_BOTHYIELD)
#define YIELDS (settled[t] && CROSS(t) && ADDS(OTHER,1))
#else
#define YIELDS (settled[t] && CROSS(t) && lowest==OTHER && ADDS(OTHER,1))
#endif

inline forget(x) { open[x] = 0; settled[x] = 0; awaitAny[x] = 0; ended[x] = 0 }

/* Gives t a state on all its accounts of shard s. */
inline enter(to) {
  do
  :: i < NA ->
     if
     :: ON(t,i,s,version) ->
        st[IX(t,i)] = to;
        posted[i] = posted[i] + (to==C -> delta[IX(t,i)] : 0);
        if :: cond[t]==i -> forget(t) :: else -> skip fi
     :: else -> skip
     fi; i++
  :: else -> break
  od;
  i = 0
}

inline accept() {
  if :: CROSS(t) -> enter(P) :: else -> enter(C) fi;
  if
  :: COMMITTED(t) ->
     assert(cond[t]==NA || ADMITS(t, truth[cond[t]]));
     truth[0] = truth[0]+delta[IX(t,0)]; truth[1] = truth[1]+delta[IX(t,1)]; truth[2] = truth[2]+delta[IX(t,2)]
  :: else -> skip
  fi
}

inline defer() {
  open[t] = PENDINGS; awaitAny[t] = settled[t];
  if
  :: !settled[t] -> ended[t] = PENDINGS & (DECIDED(0) | DECIDED(1)<<1 | DECIDED(2)<<2)
  :: else -> skip
  fi
#ifdef REACH2
  ; noted = noted || t==0 && settled[t]
#endif
#ifdef REACH3
  ; noted = noted || t==0 && !version
#endif
}

#define CHECKS (cond[t] < NA && HOME(cond[t],version)==s)
proctype Shard(byte t; byte s) {
  byte i;
end:
  do
  :: d_step { asked[t] & 1<<(version*NA+s) && IS(t,s,NONE) && !(CHECKS && open[t]) ->
       if
       :: !CHECKS || HOLDS -> accept()
       :: CHECKS && FAILS -> assert(!ADMITS(t, truth[cond[t]])); enter(A)
       :: CHECKS && !HOLDS && !FAILS && YIELDS ->
          assert(settled[t] && !(ended[t] & 1<<OTHER) || !settled[t] && !DECIDED(OTHER));
          assert(!gaveWay[OTHER]);
          gaveWay[t] = 1; enter(A)
#ifdef BUG_REFUSE
       :: CHECKS && !HOLDS && !FAILS && !YIELDS && settled[t] -> assert(!ADMITS(t, truth[cond[t]])); enter(A)
#endif
       :: else -> defer()
       fi }
  :: d_step { IS(t,s,P) && COMMITTED(t) -> enter(C) }
  :: d_step { IS(t,s,P) && ABORTED(t) -> enter(A) }
#ifdef CRASH
  :: d_step { IS(t,s,NONE) -> enter(A) }
#endif
  od
}

/* The leader that has deferred t learns about u. */
proctype Settle(byte t; byte u) {
end:
  do
  :: d_step { open[t] & 1<<u && (!PENDING(u) || !awaitAny[t] && !DECIDED(u)) ->
       open[t] = (awaitAny[t] -> 0 : open[t] & ~(1<<u));
       settled[t] = settled[t] || !open[t];
       awaitAny[t] = 0 }
#ifdef CRASH
  :: d_step { open[t] || settled[t] -> forget(t) }
#endif
  od
}

#define V routed[t]
#ifdef BUG_OLDLAST
#define LAST HOME(cond[t],0)
#else
#define LAST HOME(cond[t],V)
#endif
#define DONE(q) ((q)==LAST || !TAKES(t,q,V) || yes[t] & 1<<(q))
#ifdef BUG_PARALLEL
#define DUE(s) true
#else
#define DUE(s) (cond[t]==NA || (s)!=LAST || DONE(0) && DONE(1) && DONE(2))
#endif
#define MAYASK(s) (TAKES(t,s,V) && DUE(s) && !(yes[t] & 1<<(s)) && !(asked[t] & 1<<(V*NA+(s))))
#define HEARS(s) (V==version && asked[t] & 1<<(V*NA+(s)) && !(yes[t] & 1<<(s)) && (IS(t,s,P) || IS(t,s,C)))

/* A request can be delayed by any time, so the client loses nothing by sending all that are due at once. */
inline ask() {
  do
  :: i < NA -> if :: MAYASK(i) -> asked[t] = asked[t] | 1<<(V*NA+i) :: else -> skip fi; i++
  :: else -> break
  od;
  i = 0
}

proctype Client(byte t) {
  byte i;
  d_step { ask() };
end:
  do
  :: d_step { cond[t] < NA && LAST!=0 && HEARS(0) -> yes[t] = yes[t] | 1; ask() }
  :: d_step { cond[t] < NA && LAST!=1 && HEARS(1) -> yes[t] = yes[t] | 2; ask() }
  :: d_step { cond[t] < NA && LAST!=2 && HEARS(2) -> yes[t] = yes[t] | 4; ask() }
  :: d_step { V < version -> V = version; ask() }
  od
}

#ifdef SPLIT
/* The child inherits the votes. Deferred requests get WRONG_SHARD. */
proctype Split() { d_step { version = 1; forget(0); forget(1) } }
#endif

#define FINISHED(t) (DECIDED(t) && st[IX(t,0)]!=P && st[IX(t,1)]!=P && st[IX(t,2)]!=P)
proctype Quiet() {
  atomic { timeout ->
    assert(FINISHED(0) && FINISHED(1) && FINISHED(2));
    assert(posted[0]==truth[0] && posted[1]==truth[1] && posted[2]==truth[2]);
#ifndef CRASH
    assert(COMMITTED(2));
#endif
#if defined(REACH1)
    probe = gaveWay[0] && COMMITTED(1); assert(!probe)
#elif defined(REACH2)
    probe = noted && COMMITTED(0); assert(!probe)
#elif defined(REACH3)
    probe = noted && COMMITTED(0) && asked[0] & 1<<(NA+1); assert(!probe)
#endif
  }
}

init { byte t; atomic {
  cond[0] = 1; parts[0] = 3; delta[IX(0,0)] = 1;
  if :: delta[IX(0,1)] = 1 :: true fi;
  if :: cond[1] = 0 :: cond[1] = 1 :: cond[1] = 2 fi;
  parts[1] = 2 | 1<<cond[1] | (cond[1]==1 -> 4 : 0); delta[IX(1,1)] = 1;
  cond[2] = NA;
  if :: parts[2] = 2 :: parts[2] = 6 fi;
  if :: delta[IX(2,1)] = 1 :: delta[IX(2,1)] = -1 fi;
  if :: top[0] = 1 :: true fi;
  if :: top[1] = 1 :: true fi;
  if :: lowest = 1 :: true fi;
  do
  :: t < NT -> run Client(t); run Shard(t,0); run Shard(t,1); run Shard(t,2); t++
  :: else -> break
  od;
  t = 0;
  run Settle(0,1); run Settle(0,2); run Settle(1,0); run Settle(1,2);
#ifdef SPLIT
  run Split();
#endif
  run Quiet() } }

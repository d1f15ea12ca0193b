/* refund.pml - refunds and reversals (docs/internals/protocol/refunds.md).
 *
 * One payment with two equal legs. Shard 0 keeps leg 0 and shard 1 keeps leg 1. Shard 2 has the
 * payment's payer, who receives the refunds. Two clients each send one refund of any
 * amounts, at any time, and may crash after any step. Recovery may poison a refund at any time.
 *
 * Options: -DUNDECIDED  the payment starts as prepared on both keepers, and shard 2 has not voted
 *          -DCRASH      a keeper crashes once: it loses its leader's deferrals, or replays its log
 *                       over an index that may be ahead of the checkpoint
 *          -DPATIENT    both refunds are reversals, no client crashes, and nothing is poisoned
 *          -DLIMIT=1    a keeper that has one refund accepts only one that takes the rest
 *
 * Rules checked:
 *   a. A keeper votes yes only if the payment is committed there, and if committed refunds, prepared
 *      refunds and this one do not exceed its leg.
 *   b. It defers while the payment or another refund is prepared there. It refuses only if the
 *      refund would not have fitted at the deferral, with the outcomes that settling has found.
 *   c. Clients ask keepers in ascending order, like payer shards.
 *   d. The index has one key per refund, and the sums are computed from the keys.
 *   e. The limit on the number of refunds never refuses one that takes the rest.
 *
 * Checked: no leg is refunded beyond its amount; only a committed payment is refunded; every refusal
 *   was true at some instant of the request, counting only refunds that were not yet aborted; with
 *   -DPATIENT, exactly one reversal commits.
 *
 * Left out: the refunding account's funds (justify.pml); certificates (commit.pml); comparing a
 *   refund's accounts with the payment's, which needs no concurrency.
 *
 * Faulty: -DBUG_NOPREPARED  prepared refunds are not counted
 *         -DBUG_UNPAID      a payment that is only prepared can be refunded
 *         -DBUG_NOWAITPAY   a refund is refused at once while the payment is prepared
 *         -DBUG_NOWAIT      a refund is refused at once while other refunds are prepared
 *         -DBUG_ONCE        a refund is deferred at most once
 *         -DBUG_PARALLEL    keepers are asked in any order
 *         -DBUG_COUNTER     the index keeps a sum, which a replay increases again
 *         -DBUG_LOSTKEY     a crash loses a key that the replay does not write again
 *         -DBUG_NOFINAL     the limit also refuses the final refund
 *
 * Probes: -DREACH1  a refund is accepted after waiting for one that was aborted elsewhere
 *         -DREACH2  two refunds commit and together take a whole leg
 */
mtype = { None, Prepared, Committed, Aborted };

#ifdef LIMIT
#define LEG 3
#else
#define LEG 2
#define LIMIT 2
#endif
#define ST(r, s)   state[(r) * 3 + (s)]
#define AMT(r, k)  amount[(r) * 2 + (k)]
#define KEY(r, k)  key[(r) * 2 + (k)]
#define OTHER      (1 - me)

mtype payment[3];   /* at each shard; on shard 2, Prepared stands for any yes vote */
mtype state[6] = None;
byte amount[4];
byte key[4];        /* how often the index counts a refund */
bit justified[4];   /* at some instant of the request, the refund did not fit at the keeper */
bit started[2], crashed;
bit probe;

#define YES(r, s)  (ST(r, s) == Prepared || ST(r, s) == Committed)
#define COMMITS(r) (YES(r, 2) && (AMT(r, 0) == 0 || YES(r, 0)) && (AMT(r, 1) == 0 || YES(r, 1)))
#define ABORTS(r)  (ST(r, 0) == Aborted || ST(r, 1) == Aborted || ST(r, 2) == Aborted)

/* Whether an amount fits beside n other refunds that have taken a sum. */
#define FITS(a, n, sum) ((a) + (sum) <= LEG && ((n) < LIMIT || (a) + (sum) == LEG))
#ifdef BUG_NOFINAL
#define ALLOWS(a, n, sum) ((a) + (sum) <= LEG && (n) < LIMIT)
#else
#define ALLOWS(a, n, sum) FITS(a, n, sum)
#endif

/* What the keeper counts, and what is true. */
#ifdef BUG_NOPREPARED
#define COUNTED KEY(OTHER, k)
#else
#define COUNTED (KEY(OTHER, k) + (ST(OTHER, k) == Prepared -> 1 : 0))
#endif
#ifdef BUG_UNPAID
#define PAID (payment[k] != Aborted)
#else
#define PAID (payment[k] == Committed)
#endif
#define ALIVE (YES(OTHER, k) && !ABORTS(OTHER) -> 1 : 0)

inline observe() {
  if
  :: payment[2] != Prepared || !FITS(AMT(me, k), ALIVE, ALIVE * AMT(OTHER, k)) -> justified[me * 2 + k] = 1
  :: else
  fi
}

inline finishRefund(r, s) {
  if
  :: ST(r, s) == Prepared && COMMITS(r) -> ST(r, s) = Committed; KEY(r, s) = 1
  :: ST(r, s) == Prepared && ABORTS(r) -> ST(r, s) = Aborted
  :: else
  fi
}

inline finishPayment(s) {
  if
  :: payment[s] == Prepared && payment[2] == Prepared -> payment[s] = Committed
  :: payment[s] == Prepared && payment[2] == Aborted -> payment[s] = Aborted
  :: else
  fi
}

/* The PREPARE of refund `me` at keeper k, with its deferrals. */
inline ask() {
  do
  :: atomic {
       if :: AMT(me, k) == 0 || ST(me, k) != None -> break :: else fi;
       observe();
       paid = PAID; counted = COUNTED; waitsPayment = (payment[k] == Prepared); waitsRefund = (ST(OTHER, k) == Prepared);
#ifdef BUG_NOWAITPAY
       waitsPayment = false;
#endif
#ifdef BUG_NOWAIT
       waitsRefund = false;
#endif
       if
       :: paid && ALLOWS(AMT(me, k), counted, counted * AMT(OTHER, k)) ->
          ST(me, k) = Prepared;
#ifdef REACH1
          probe = (waited && ST(OTHER, k) == Aborted); assert(!probe);
#endif
          break
       :: else ->
          if
          :: !paid && waitsPayment && settled != 1 || paid && waitsRefund && settled != 2 -> skip   /* DEFER */
          :: else -> assert(justified[me * 2 + k]); ST(me, k) = Aborted; break
          fi
       fi
     }
     atomic {   /* settling finishes what is decided, and finds the rest undecided */
       if
       :: waitsPayment -> finishPayment(k); paid = (payment[k] == Committed)
       :: else -> finishRefund(OTHER, k); counted = (ST(OTHER, k) == Aborted -> 0 : counted);
#ifdef REACH1
          waited = true
#endif
       fi;
       if
       :: !paid -> settled = 1
       :: paid && !ALLOWS(AMT(me, k), counted, counted * AMT(OTHER, k)) -> settled = 2
       :: else ->
#ifdef BUG_ONCE
          settled = 2
#else
          settled = 0
#endif
       fi;
       if :: settled != 0 && !crashed -> crashed = 1; settled = 0 :: skip fi;   /* a new leader starts over */
       paid = false; counted = 0; waitsPayment = false; waitsRefund = false
     }
  od;
  atomic { settled = 0; paid = false; counted = 0; waitsPayment = false; waitsRefund = false }
}

proctype client(byte me) {
  byte k, counted, settled;
  bool paid, waitsPayment, waitsRefund, waited;
  atomic {
#ifdef PATIENT
    AMT(me, 0) = LEG; AMT(me, 1) = LEG;
#else
    if
    :: AMT(me, 0) = 1
    :: AMT(me, 0) = LEG; AMT(me, 1) = LEG
    :: AMT(me, 0) = 1; AMT(me, 1) = 1
    :: AMT(me, 1) = 2
    fi;
#endif
    started[me] = 1;
#ifdef BUG_PARALLEL
    if :: k = 1 :: skip fi
#endif
  }
  ask();
  atomic {
    if
    :: ST(me, k) == Aborted -> goto done
#ifndef PATIENT
    :: goto done   /* the client crashes */
#endif
    :: ST(me, k) != Aborted -> k = 1 - k
    fi
  }
  ask();
done: k = 0
}

#define FINISH(r, s) atomic { ST(r, s) == Prepared && (COMMITS(r) || ABORTS(r)) -> finishRefund(r, s) }
#define POISON(r, s) atomic { started[r] && AMT(r, s) > 0 && ST(r, s) == None -> ST(r, s) = Aborted }

/* Shard 2, recovery, and the crash of keeper 0. */
proctype servers() {
end:
  do
  :: atomic { payment[2] == None -> if :: payment[2] = Prepared :: payment[2] = Aborted fi }
  :: atomic { payment[0] == Prepared && payment[2] != None -> finishPayment(0) }
  :: atomic { payment[1] == Prepared && payment[2] != None -> finishPayment(1) }
  :: atomic { started[0] && ST(0, 2) == None -> ST(0, 2) = Prepared }
  :: atomic { started[1] && ST(1, 2) == None -> ST(1, 2) = Prepared }
  :: FINISH(0, 0) :: FINISH(0, 1) :: FINISH(1, 0) :: FINISH(1, 1)
#ifndef PATIENT
  :: atomic { started[0] && ST(0, 2) == None -> ST(0, 2) = Aborted }
  :: POISON(0, 0) :: POISON(0, 1) :: POISON(1, 0) :: POISON(1, 1)
#endif
  :: atomic { !crashed && ST(0, 0) == Committed ->
       crashed = 1;
       if :: KEY(0, 0) = 0 :: skip fi;   /* the key had reached the disk, or not */
#if defined(BUG_COUNTER)
       KEY(0, 0)++
#elif !defined(BUG_LOSTKEY)
       KEY(0, 0) = 1
#endif
     }
  od
}

#define REFUNDED(k) ((COMMITS(0) -> AMT(0, k) : 0) + (COMMITS(1) -> AMT(1, k) : 0))

init {
  atomic {
#ifdef UNDECIDED
    payment[0] = Prepared; payment[1] = Prepared; payment[2] = None;
#else
    payment[0] = Committed; payment[1] = Committed; payment[2] = Prepared;
#endif
#ifndef CRASH
    crashed = 1;
#endif
    run client(0); run client(1); run servers()
  }
  timeout;
  assert(REFUNDED(0) <= LEG && REFUNDED(1) <= LEG);
  assert(payment[2] == Prepared || REFUNDED(0) + REFUNDED(1) == 0);
#if defined(PATIENT) && !defined(UNDECIDED)
  assert(COMMITS(0) != COMMITS(1));
#endif
#ifdef REACH2
  probe = (COMMITS(0) && COMMITS(1) && REFUNDED(0) == LEG); assert(!probe)
#endif
}

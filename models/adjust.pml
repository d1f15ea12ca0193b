/* adjust.pml - adjusting, partly granting and cancelling a hold (docs/internals/protocol/holds.md, "Adjusting a hold").
 *
 * The payer's shard and one hold. A request for up to ASKED, an increase, a decrease and a cancellation
 * arrive in any order and any number of times. A capture of 1 is prepared and then commits or aborts.
 * A credit that was acknowledged before may still be prepared. The payer may be frozen, and the hold
 * may expire.
 *
 * Checked: the held sum is the hold's rest, and covers what the capture has reserved; amount - rest is
 *   what was captured; an adjustment applies at most once; only force overdraws or passes a freeze; an
 *   expired hold does not grow; a refusal or a partial grant counts the acknowledged credit; a retry of
 *   the hold is recognised; nothing is held after a cancellation, or after a decrease of everything.
 *
 * Left out: the other shards of the capture (hold.pml), and repeated deferrals (justify.pml).
 *
 * Faulty: -DBUG_AGAIN      an adjustment's id is not recorded
 *         -DBUG_UNFUNDED   an increase does not check the funds
 *         -DBUG_FROZEN     an increase ignores a freeze
 *         -DBUG_EXPIRED    an increase ignores the expiry
 *         -DBUG_ATONCE     an increase is refused while a credit is prepared
 *         -DBUG_RESERVED   a decrease takes what a capture has reserved
 *         -DBUG_CAPTURED   a decrease lowers the rest but not the amount
 *         -DBUG_STAYS      a decrease of everything leaves the hold active
 *         -DBUG_NOWAIT     a part is granted while a credit is prepared
 *         -DBUG_GRANTED    a retry is compared with the granted amount
 *         -DBUG_NOTOMB     a cancellation only releases
 *
 * Probes: -DREACH1  a partial grant is increased, captured from, and ended by a decrease
 */
mtype = { None, Active, Ended, Refused, Cancelled };

#define ASKED 3
#define AVAILABLE (balance - held)
#define MIN(a, b) ((a) < (b) -> (a) : (b))

#ifndef BUG_AGAIN
#define BUG_AGAIN 0
#endif
#ifndef BUG_UNFUNDED
#define BUG_UNFUNDED 0
#endif
#ifndef BUG_FROZEN
#define BUG_FROZEN 0
#endif
#ifndef BUG_EXPIRED
#define BUG_EXPIRED 0
#endif
#ifndef BUG_ATONCE
#define BUG_ATONCE 0
#endif
#ifndef BUG_RESERVED
#define BUG_RESERVED 0
#endif
#ifndef BUG_CAPTURED
#define BUG_CAPTURED 0
#endif
#ifndef BUG_STAYS
#define BUG_STAYS 0
#endif
#ifndef BUG_NOWAIT
#define BUG_NOWAIT 0
#endif
#ifndef BUG_GRANTED
#define BUG_GRANTED 0
#endif
#ifndef BUG_NOTOMB
#define BUG_NOTOMB 0
#endif

mtype hold = None;
short balance, held, amount, rest, reserved, captured, credit;
byte stored, granted, less, increases, n;
bit force, frozen, expired, increaseKnown, decreaseKnown, captureKnown, cancelling, cancelled, probe;

inline finish() { held = held - rest; hold = Ended }

inline place() {
  if
  :: hold == Active || hold == Ended -> assert(stored == ASKED)
  :: hold == None && frozen -> hold = Refused
  :: hold == None && !frozen && (AVAILABLE >= ASKED || credit == 0 || BUG_NOWAIT) ->
     granted = MIN(ASKED, AVAILABLE);
     assert(granted == MIN(ASKED, AVAILABLE + credit));
     hold = (granted > 0 -> Active : Refused);
     amount = granted; rest = granted; held = granted;
     stored = (BUG_GRANTED -> granted : ASKED)
  :: else
  fi
}

inline increase() {
  if
  :: hold != Active || (expired && !BUG_EXPIRED) || (frozen && !force && !BUG_FROZEN) -> increaseKnown = 1
  :: else ->
     if
     :: force || AVAILABLE >= 1 || BUG_UNFUNDED ->
        assert(!expired && (force || !frozen));
        amount++; rest++; held++; increases++;
        assert(increases == 1);
        increaseKnown = !BUG_AGAIN
     :: !force && AVAILABLE < 1 && (credit == 0 || BUG_ATONCE) -> assert(AVAILABLE + credit < 1); increaseKnown = 1
     :: else /* deferred */
     fi
  fi
}

inline decrease() {
  n = MIN(less, rest);
  if
  :: hold != Active || expired -> decreaseKnown = 1
  :: hold == Active && !expired && (n <= rest - reserved || BUG_RESERVED) ->
     rest = rest - n; held = held - n; decreaseKnown = 1;
     amount = (BUG_CAPTURED -> amount : amount - n);
     if
     :: rest == 0 && !BUG_STAYS -> finish(); probe = (granted < ASKED && increases && captured)
     :: else
     fi
  :: else /* deferred */
  fi;
  n = 0
}

init {
  atomic {
    select(balance : 0 .. 4); select(credit : 0 .. 1); select(less : 1 .. 5); select(force : 0 .. 1)
  }
  do
  :: atomic { place() }
  :: atomic { hold != None && !increaseKnown -> increase() } /* before the hold, the id stays unused */
  :: atomic { hold != None && !decreaseKnown -> decrease() }
  :: atomic { hold == Active && !expired && !captureKnown && rest > 0 -> reserved = 1; captureKnown = 1 }
  :: atomic { reserved -> reserved = 0 }
  :: atomic { reserved -> reserved = 0; rest--; held--; balance--; captured++; if :: rest == 0 -> finish() :: else fi }
  :: atomic { credit -> balance++; credit = 0 }
  :: atomic { !frozen -> frozen = 1 }
  :: atomic { hold == Active -> expired = 1 }
  :: atomic { hold == Active && !reserved && (expired || cancelling) -> finish() }
  :: atomic { !cancelling -> cancelling = 1; if :: hold == None && !BUG_NOTOMB -> hold = Cancelled :: else fi }
  :: atomic { cancelling && hold != Active -> cancelled = 1 }
  :: atomic {
       assert(held == (hold == Active -> rest : 0) && reserved <= held);
       assert(amount - rest == captured);
       assert(force || AVAILABLE >= 0);
       assert(hold != Active || (rest > 0 && !cancelled));
#ifdef REACH1
       assert(!probe)
#endif
     }
  od
}

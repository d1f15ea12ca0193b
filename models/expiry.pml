/* expiry.pml - an expired hold affects no payment (docs/internals/protocol/holds.md, "Expired holds").
 *
 * One shard of three servers has a hold that ends at EXPIRY, and may get a capture of it. A payment
 * needs the hold's money. Time passes at any moment, so every step can follow a stall. Each follower
 * has one frame with its clock in flight at a time, which may be old when it arrives. The leader's
 * clock may be ahead. A new leader knows no clocks, and the payment is sent to it again. The leader's
 * own expiry can come at any time, or never.
 *
 * Checked: a payment that arrives after the expiry is not refused, unless the hold is being captured;
 *   no hold ends before its time, or with a prepared capture; the payment is decided in the end.
 *
 * Left out: followers with wrong clocks (time.pml), and the deferral while a capture is prepared
 *   (hold.pml).
 *
 * Faulty: -DBUG_SWEEPONLY  only the leader's own expiry ends the hold
 *         -DBUG_STALE      the leader proposes without asking for the clocks
 *         -DBUG_ANYFRAME   any frame that arrives after the request counts as a reply
 *         -DBUG_JOIN       the payment joins a round that began before it arrived
 *         -DBUG_OWNCLOCK   the leader's own clock gives the entry its time
 *         -DBUG_CAPTURED   the payment also ends a hold with a prepared capture
 *
 * Probes: -DREACH1  the payment ends the hold, after a round
 *         -DREACH2  the payment is refused after a round that only the leader's wrong clock has caused
 */
#define EXPIRY 2
#define LAST 3

byte now = 1;          /* true time, and that of the followers' clocks */
bit ahead;             /* of the leader's clock */
byte heard[2];         /* the leader's last reading of each follower; 0: none */
byte frameTime[2];     /* of the frame in flight; 0: none */
byte frameRound[2];    /* the newest round that the follower knew when it sent that frame */
byte asked, confirmed; /* numbers of rounds */
byte awaited;          /* the round that the payment waits for; 0: none */
byte clock;            /* the shard's: the latest time of an entry */
bit held = 1, captured, elected, arrived, late, probe;

#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define OWN (now + ahead)
#define KNOWN MAX(heard[0], heard[1]) /* with the leader's own, which is never lower, a majority */
#define STALE (held && OWN >= EXPIRY && MAX(KNOWN, clock) < OWN)

#ifdef BUG_STALE
#define MAYPROPOSE true
#else
#define MAYPROPOSE (!STALE || (awaited && confirmed >= awaited))
#endif
#ifdef BUG_OWNCLOCK
#define ENTRYTIME OWN
#else
#define ENTRYTIME KNOWN
#endif
#ifdef BUG_ANYFRAME
#define REPLIESTO(f) asked
#else
#define REPLIESTO(f) frameRound[f]
#endif
#if defined(BUG_SWEEPONLY)
#define PAYMENTENDS false
#elif defined(BUG_CAPTURED)
#define PAYMENTENDS (held && clock >= EXPIRY)
#else
#define PAYMENTENDS (held && clock >= EXPIRY && !captured)
#endif

inline expire() { assert(now >= EXPIRY && !captured); held = 0 }

inline send(f) { frameTime[f] = now; frameRound[f] = asked }

inline receive(f) {
  heard[f] = frameTime[f];
  confirmed = MAX(confirmed, REPLIESTO(f));
  frameTime[f] = 0; frameRound[f] = 0
}

inline apply() {
  clock = MAX(clock, ENTRYTIME);
  if
  :: PAYMENTENDS -> expire();
#ifdef REACH1
     probe = (awaited > 0)
#endif
  :: else
  fi;
  assert(!held || !late || captured);
#ifdef REACH2
  probe = (held && awaited && now < EXPIRY);
#endif
  assert(!probe)
}

init {
  select(ahead : 0 .. 1);
  do
  :: atomic { now < LAST -> now++ }
  :: atomic { !frameTime[0] && (heard[0] < now || confirmed < asked) -> send(0) }
  :: atomic { !frameTime[1] && (heard[1] < now || confirmed < asked) -> send(1) }
  :: atomic { frameTime[0] -> receive(0) }
  :: atomic { frameTime[1] -> receive(1) }
  :: atomic { !elected -> elected = 1; heard[0] = 0; heard[1] = 0; awaited = 0 }
  :: atomic { held && !captured && MAX(KNOWN, clock) < EXPIRY -> captured = 1 }
  :: atomic { held && !captured && KNOWN >= EXPIRY -> clock = MAX(clock, KNOWN); expire() }
  :: atomic { !arrived && !asked && STALE -> asked++ }           /* for an earlier proposal */
  :: atomic { !arrived -> arrived = 1; late = (now >= EXPIRY);
#ifdef BUG_JOIN
       awaited = asked
#endif
     }
  :: atomic { arrived && !awaited && STALE -> asked++; awaited = asked }
  :: atomic { arrived && MAYPROPOSE -> apply(); break }
  od
}

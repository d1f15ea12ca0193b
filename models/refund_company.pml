/* refund_company.pml - refunds of company parts (docs/internals/protocol/refunds.md, "Refunds of company parts").
 *
 * One committed payment has a customer part that shard 0 keeps, another that shard 1 keeps, and a
 * company part. Its anchor is the customer of the first. At any step, shard 0 may split and move that
 * customer to shard 2, which inherits its history. Two clients each send a refund of any of the parts
 * in full, and may name either customer as the anchor. Any participant may refuse at any time.
 *
 * Options: -DEXCHANGE  the customer parts go back together, and the company part with them or later
 *
 * Rules checked:
 *   a. A refund's company part happens on the shard of the anchor that the refund names.
 *   b. That shard refuses the refund unless the stored payment has this anchor.
 *   c. A child inherits the refunds of its parent, and the votes of those that it takes part in.
 *   d. The company part of an exchange goes back alone only after a refund of the first customer
 *      part has committed on the keeper.
 *
 * Checked: no part is refunded twice; an exchange's company part is never refunded before the rest.
 *
 * Left out: amounts, deferrals and crashes (refund.pml); outdated tables (split.pml).
 *
 * Faulty: -DBUG_OWNCUSTOMER  the company part happens with the refund's own first customer
 *         -DBUG_ANYANCHOR    the keeper does not compare the anchor
 *         -DBUG_EARLY        a prepared refund of the rest of an exchange is enough
 *
 * Probes: -DREACH1  the child refuses a company part that its parent has refunded
 *         -DREACH2  the company part of an exchange goes back later
 */
mtype = { None, Prepared, Committed, Aborted };

#define COMPANY 2
#define ST(r, s)  state[(r) * 3 + (s)]
#define HAS(r, p) ((parts[r] >> (p)) & 1)

mtype state[6] = None;
byte parts[2];   /* a bit for each part that the refund includes */
bit anchor[2];   /* the customer that it names; 0 is right */
byte home[2];    /* of the customers */
bit probe;

#ifdef BUG_OWNCUSTOMER
#define KEEPER(r) (HAS(r, 0) -> home[0] : (HAS(r, 1) -> home[1] : 0))
#else
#define KEEPER(r) home[anchor[r]]
#endif
#define KEPT(r, s) (parts[r] & ((home[0] == s) + 2 * (home[1] == s) + 4 * (KEEPER(r) == s)))
#define YES(r, s)  (ST(r, s) == Prepared || ST(r, s) == Committed)
#define AGREES(r, s) (KEPT(r, s) == 0 || YES(r, s))
#define REFUSES(r, s) (KEPT(r, s) != 0 && ST(r, s) == Aborted)
#define COMMITS(r) (AGREES(r, 0) && AGREES(r, 1) && AGREES(r, 2))
#define ABORTS(r)  (REFUSES(r, 0) || REFUSES(r, 1) || REFUSES(r, 2))

#define EXCEEDS (YES(1 - r, s) && (KEPT(r, s) & parts[1 - r]) != 0)
#ifdef BUG_ANYANCHOR
#define MIRRORS true
#else
#define MIRRORS (anchor[r] == 0)
#endif
#if !defined(EXCHANGE)
#define IN_ORDER true
#elif defined(BUG_EARLY)
#define IN_ORDER (HAS(r, 0) || HAS(1 - r, 0) && YES(1 - r, s))
#else
#define IN_ORDER (HAS(r, 0) || HAS(1 - r, 0) && ST(1 - r, s) == Committed)
#endif

inline check() {
  assert(!(COMMITS(0) && COMMITS(1) && (parts[0] & parts[1]) != 0));
#ifdef EXCHANGE
  assert(!COMMITS(r) || HAS(r, 0) || COMMITS(1 - r) && HAS(1 - r, 0));
#endif
#ifdef REACH2
  probe = (COMMITS(r) && !HAS(r, 0)); assert(!probe)
#endif
}

/* What shard s does about refund r. */
proctype participant(byte r, s) {
end:
  do
  :: atomic { KEPT(r, s) != 0 && ST(r, s) == None && MIRRORS && IN_ORDER && !EXCEEDS -> ST(r, s) = Prepared; check() }
  :: atomic { KEPT(r, s) != 0 && ST(r, s) == None -> ST(r, s) = Aborted;
#ifdef REACH1
       probe = (s == 2 && parts[r] == 1 << COMPANY && EXCEEDS && ST(1 - r, 0) == Committed); assert(!probe)
#endif
     }
  :: atomic { ST(r, s) == Prepared && COMMITS(r) -> ST(r, s) = Committed }
  :: atomic { ST(r, s) == Prepared && ABORTS(r) -> ST(r, s) = Aborted }
  od
}

inline draw(r) {
  if
  :: parts[r] = 3 :: parts[r] = 4 :: parts[r] = 7
#ifndef EXCHANGE
  :: parts[r] = 1 :: parts[r] = 2 :: parts[r] = 5 :: parts[r] = 6
#endif
  fi;
  if :: HAS(r, COMPANY) -> anchor[r] = 1 :: skip fi;
  run participant(r, 0); run participant(r, 1); run participant(r, 2)
}

/* Each side keeps a vote if it takes part, and both keep an outcome. */
inline divide(r) {
  ST(r, 2) = (ST(r, 0) == Prepared && KEPT(r, 2) == 0 -> Aborted : ST(r, 0));
  ST(r, 0) = (ST(r, 0) == Prepared && KEPT(r, 0) == 0 -> Aborted : ST(r, 0))
}

init {
  atomic { home[1] = 1; draw(0); draw(1) }
  atomic { home[0] = 2; divide(0); divide(1) }
}

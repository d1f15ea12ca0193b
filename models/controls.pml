/* controls.pml - freezes and caps on the parts of a payment (docs/internals/protocol/controls.md, "Freezes and caps").
 *
 * Eva has a wallet with a cap, and a pot with a hold for the wallet. There are also a shop and a
 * company account, which takes either fees or payouts, the latter by its type or by a mark. A payment
 * has one or two parts of one unit between any of them. It may be a refund, and its first part may
 * capture the hold. At some moment both of her accounts lose the right to pay, and at some moment the
 * shop loses the right to be paid.
 * The company may sweep the pot by force, with an amount that was fixed at any earlier moment.
 *
 * Checked: after the freeze, no unforced payment lowers what Eva has, pays the shop from her
 *   accounts, or raises a payout account with her parts; a payment that only she pays never lifts the
 *   wallet above its cap; no account is overdrawn. The blocked shop never gains, and except in a
 *   refund, all that it pays comes out of its own balance.
 *
 * Left out: that a refund mirrors a payment, which only restricts it (refund.pml), and prepared
 *   transfers (justify.pml).
 *
 * Faulty: -DBUG_NET     a frozen account may pass money on to a customer
 *         -DBUG_OWNFEE  a frozen account may pay a fee out of its owner's money
 *         -DBUG_PAYOUT  a frozen account may pay a payout account as if that were a fee
 *         -DBUG_MARK    the same, if only a mark makes it a payout account
 *         -DBUG_CREDIT  the block of the shop is compared with its net amount
 *         -DBUG_REFUND  no refund obeys the cap
 *         -DBUG_SWEEP   a forced sweep skips the check of funds
 *
 * Probes: -DREACH1  a frozen account pays a fee
 *         -DREACH2  the shop's refund lifts the wallet above its cap
 *         -DREACH3  a frozen account pays a payout account back
 *         -DREACH4  the blocked shop gets a fee back in a refund
 */
#define WALLET 0
#define POT 1
#define SHOP 2
#define COMPANY 3
#define CAP 1

#ifndef BUG_NET
#define BUG_NET 0
#endif
#ifndef BUG_OWNFEE
#define BUG_OWNFEE 0
#endif
#ifndef BUG_PAYOUT
#define BUG_PAYOUT 0
#endif
#ifndef BUG_MARK
#define BUG_MARK 0
#endif
#ifndef BUG_CREDIT
#define BUG_CREDIT 0
#endif
#ifndef BUG_REFUND
#define BUG_REFUND 0
#endif
#ifndef BUG_SWEEP
#define BUG_SWEEP 0
#endif

short balance[4] = 1;
byte from[2], to[2], a, swept;
bit held = 1, frozen, noCredits, payout, marked, two, refund, capture, accepted, probe;

#define HERS(x) ((x) <= POT)
#define GETS(x) ((to[0] == x) + (two && to[1] == x))
#define GETS_FROM_OTHERS(x) ((to[0] == x && !HERS(from[0])) + (two && to[1] == x && !HERS(from[1])))
#define PAYS(x) ((from[0] == x && !capture) + (two && from[1] == x))
#define PAYS_TO(x, y) ((from[0] == x && to[0] == y) + (two && from[1] == x && to[1] == y))
#define NET(x) (GETS(x) - PAYS(x) - (capture && x == POT))
#define AVAILABLE(x) (balance[x] - (held && x == POT))
#define CAPPED (refund -> (BUG_REFUND -> 0 : NET(WALLET) - GETS_FROM_OTHERS(WALLET)) : NET(WALLET))

inline decide() {
  accepted = from[0] != to[0] && from[1] != to[1];
  accepted = accepted && (!capture || (held && !refund && from[0] == POT && (!frozen || to[0] == WALLET)));
  accepted = accepted && (CAPPED <= 0 || balance[WALLET] + CAPPED <= CAP);
  accepted = accepted && (!noCredits || (refund || BUG_CREDIT -> NET(SHOP) : GETS(SHOP)) <= 0);
  for (a : WALLET .. COMPANY) {
    accepted = accepted && PAYS(a) - GETS(a) <= AVAILABLE(a);
    if
    :: frozen && HERS(a) ->
       accepted = accepted && (BUG_NET || PAYS(a) == PAYS_TO(a, COMPANY));
       accepted = accepted && (BUG_PAYOUT || !payout || PAYS_TO(a, COMPANY) <= PAYS_TO(COMPANY, a));
       accepted = accepted && (BUG_MARK || !marked || refund || PAYS_TO(a, COMPANY) <= PAYS_TO(COMPANY, a));
       accepted = accepted && PAYS(a) <= (BUG_OWNFEE -> GETS(a) : GETS_FROM_OTHERS(a))
    :: else
    fi
  }
}

inline post() {
  assert(!frozen || NET(WALLET) + NET(POT) >= 0);
  assert(!frozen || PAYS_TO(WALLET, SHOP) + PAYS_TO(POT, SHOP) == 0);
  assert(!frozen || !(payout || (marked && !refund)) || NET(COMPANY) <= PAYS_TO(SHOP, COMPANY));
  assert(!noCredits || NET(SHOP) <= 0);
  assert(!noCredits || refund || NET(SHOP) + PAYS(SHOP) == 0);
  for (a : WALLET .. COMPANY) { balance[a] = balance[a] + NET(a) }
  held = held && !capture;
  assert(NET(WALLET) <= 0 || balance[WALLET] <= CAP || (refund && GETS_FROM_OTHERS(WALLET) > 0));
#ifdef REACH1
  probe = frozen && PAYS(WALLET) > 0;
#endif
#ifdef REACH2
  probe = balance[WALLET] > CAP && from[0] == SHOP && !two;
#endif
#ifdef REACH3
  probe = frozen && payout && PAYS(WALLET) > 0;
#endif
#ifdef REACH4
  probe = noCredits && PAYS_TO(COMPANY, SHOP) > 0;
#endif
  assert(!probe)
}

inline draw(part) {
  select(a : WALLET .. COMPANY); from[part] = a;
  select(a : WALLET .. COMPANY); to[part] = a
}

init {
  do
  :: atomic {
       draw(0); draw(1); select(two : 0 .. 1); select(refund : 0 .. 1); select(capture : 0 .. 1);
       decide();
       if :: accepted -> post() :: else fi;
       from[0] = 0; from[1] = 0; to[0] = 0; to[1] = 0; two = 0; refund = 0; capture = 0; accepted = 0
     }
  :: atomic { !frozen -> frozen = 1; select(payout : 0 .. 1) }
  :: atomic { frozen && !payout && !marked -> marked = 1 }
  :: atomic { !noCredits -> noCredits = 1 }
  :: atomic { held -> held = 0 }
  :: atomic { AVAILABLE(POT) > 0 -> swept = AVAILABLE(POT) }
  :: atomic {
       swept > 0 && (swept <= AVAILABLE(POT) || BUG_SWEEP) ->
       balance[POT] = balance[POT] - swept; balance[COMPANY] = balance[COMPANY] + swept; swept = 0;
       assert(AVAILABLE(POT) >= 0)
     }
  od
}

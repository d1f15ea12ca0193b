/* decimals.pml - clients agree on the decimal places of a currency (docs/internals/protocol/settings.md, "Decimal places").
 *
 * One currency and three clusters of a bank with a confirmed table. Each cluster has a leader's entry for the currency, and a follower's
 * copy that lags. Two clients, whose configurations give any of two values, each open an account on any cluster and may stop after any step.
 * Two payers, each with any value or none in its configuration, pay from an account that exists. Any answer may fail to arrive.
 *
 * Rules checked:
 *   a. An entry is never replaced.
 *   b. A client writes the entry to the first cluster, then to the account's cluster, and then opens the account.
 *   c. A payer believes an entry from any replica. It believes that there is none only if the first cluster's leader says so.
 *   d. A client whose configuration contradicts an entry stops.
 *
 * Checked: the clusters never have different entries; all payments use the same value; the cluster of an account has the entry, so its
 *   payments need no other cluster.
 *
 * Left out: `upgrade finish`, which writes a whole table in the order of rule b; the founding currency.
 *
 * Faulty: -DBUG_OVERWRITE  a second entry replaces the first
 *         -DBUG_HOMEONLY   the entry is written to the account's cluster alone
 *         -DBUG_OPENFIRST  the account is opened before the entry is written
 *         -DBUG_STALE      a follower is believed when it has no entry
 */
#define NONE 0
#define STANDARD 1      /* what a client without a table assumes */
#define OTHER 2
#define NS 3

byte entry[NS], copy[NS];
bool account[NS];
byte paidWith = NONE;

inline record(s, value, ok) {
  atomic {
#ifdef BUG_OVERWRITE
    entry[s] = value;
#endif
    if
    :: entry[s] == NONE -> entry[s] = value
    :: else
    fi;
    ok = (entry[s] == value);
    assert(entry[1] == NONE || entry[2] == NONE || entry[1] == entry[2]);
    assert(entry[0] == NONE || entry[s] == entry[0])
  }
}

active [2] proctype opener() {
  byte own, home;
  bool ok = true;
  atomic { select(own: STANDARD .. OTHER); select(home: 0 .. 2) }
#ifdef BUG_OPENFIRST
  account[home] = true;
#endif
#ifndef BUG_HOMEONLY
  record(0, own, ok);
#endif
  if :: ok -> record(home, own, ok) :: else fi;
  if :: ok -> account[home] = true :: else fi
}

active [2] proctype payer() {
  byte own, home, asked, value;
  atomic { select(own: NONE .. OTHER); select(home: 0 .. 2) }
end:
  atomic { account[home] -> assert(entry[home] != NONE); home = 0 }
  atomic {
    select(asked: 0 .. 2);
    if
    :: entry[asked] != NONE -> value = entry[asked]
    :: copy[asked] != NONE -> value = copy[asked]
    :: entry[0] == NONE -> value = (own == NONE -> STANDARD : own)
#ifdef BUG_STALE
    :: copy[0] == NONE -> value = (own == NONE -> STANDARD : own)
#endif
    :: true             /* no answer: unavailable */
    fi;
    asked = 0
  }
  atomic {
    if
    :: value != NONE && (own == NONE || own == value) -> assert(paidWith == NONE || paidWith == value); paidWith = value
    :: else
    fi;
    own = 0; value = 0
  }
}

active proctype followers() {
end:
  do
  :: atomic { copy[0] != entry[0] -> copy[0] = entry[0] }
  :: atomic { copy[1] != entry[1] -> copy[1] = entry[1] }
  :: atomic { copy[2] != entry[2] -> copy[2] = entry[2] }
  od
}

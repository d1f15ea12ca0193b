/* revoke.pml - dropping revocations after a key change revives no token
 * (internal/core/ledger/retiredkeys.go).
 *
 * One shard, whose list is always full, and one token. The bank has key 1, and gets a second key
 * whose id is the time on its creator's clock. The leader restarts at any moment with any key file
 * that has ever existed. Tokens are signed with either key.
 *
 * Rules checked:
 *   a. A revocation's bound is the shard's time or the newest logged key, whichever is higher.
 *   b. The leader logs its keys before each revocation, and the newest logged key never decreases.
 *   c. Dropping a revocation retires the keys up to its bound.
 *
 * Checked: once the token is revoked, every later state refuses it, whatever the key file. A replica
 * that lags or comes from a split has one of these states, so it needs no process of its own.
 *
 * Assumed: the creator's clock is not ahead, or a leader has logged the key before one of its tokens
 * is revoked. -DAHEAD is the second case, and -DAHEAD -DREACH2 shows that one of them is needed.
 *
 * Faulty: -DBUG_NORETIRE          a drop retires no key
 *         -DBUG_NOTIME            the bound ignores the time
 *         -DAHEAD -DBUG_NOKEYS    the bound ignores the logged keys
 *         -DAHEAD -DBUG_FORGET    an old key file lowers the newest logged key
 * Probes: -DREACH1                a revocation is dropped
 */
byte now = 2, second;               /* second is the new key's id, or 0 */
byte oldest = 1, newest = 1;        /* the leader's key file */
byte logged, first, bound;          /* the ledger; bound is 0 unless the token is listed */
byte signer;                        /* the revoked token's key, or 0 */
bool secondLogged, probe;

#define max(a, b) (a > b -> a : b)
#define refused (bound != 0 || signer < first)

inline logKeys() {
#ifdef BUG_FORGET
  logged = newest;
#else
  logged = max(logged, newest);
#endif
  secondLogged = secondLogged || newest == second;
  if
  :: bound != 0 && bound < oldest ->
#ifndef BUG_NORETIRE
     first = max(first, bound + 1);
#endif
#ifdef REACH1
     probe = true;
#endif
     bound = 0
  :: else
  fi
}

inline revoke(key) {
  logKeys();
  signer = key;
#if defined(BUG_NOTIME)
  bound = logged
#elif defined(BUG_NOKEYS)
  bound = now
#else
  bound = max(now, logged)
#endif
}

#if defined(AHEAD) && !defined(REACH2)
#define mayRevokeSecond (secondLogged || newest == second)
#else
#define mayRevokeSecond true
#endif

active proctype bank() {
  do
  :: atomic {
       if
       :: now < 6 -> now++
       :: second == 0 -> second = now
       :: second == 0 -> second = 2 /* a clock that is behind */
#ifdef AHEAD
       :: second == 0 -> second = now + 2
#endif
       :: oldest = 1; newest = 1
       :: second != 0 -> oldest = 1; newest = second
       :: second != 0 -> oldest = second; newest = second
       :: logKeys() /* for another token's revocation */
       :: signer == 0 -> revoke(1)
       :: signer == 0 && second != 0 && mayRevokeSecond -> revoke(second)
       fi;
#ifdef REACH2
       probe = signer != 0 && !refused;
#else
       assert(signer == 0 || refused);
#endif
       assert(!probe);
       assert(second == 0 || first <= second) /* the new key is never retired */
     }
  od
}

/* deadline.pml - the deadline of a request that one shard decides (docs/internals/protocol/outcome.md).
 *
 * A caller sends one request under one id, up to three times and also after a definite answer. Copies
 * and poison reach the shard in any order, arbitrarily late or never. A deadline may pass at any moment.
 *
 * Checked: a forced request is never refused; a request that was reported as refused never commits.
 *
 * Left out: refusals by the ledger's rules, cancellation (cancel.pml), and several shards (commit.pml).
 *
 * Faulty: -DBUG_POISON      a forced request is poisoned like any other
 *         -DBUG_UNRECORDED  a request that is not poisoned is still reported as timed out
 *
 * Probes: -DREACH1  a forced request is booked after its outcome was reported as unknown
 */
mtype = { None, Committed, Aborted, Idle, Waiting, Settling };

#ifndef BUG_POISON
#define BUG_POISON 0
#endif
#ifndef BUG_UNRECORDED
#define BUG_UNRECORDED 0
#endif

mtype stored = None, client = Idle;
byte attempts, copies;
bit forced, poison, toldRefused, toldUnknown, probe;

inline record(outcome) { stored = (stored == None -> outcome : stored) }

init {
  select(forced : 0 .. 1);
  do
  :: atomic { client == Idle && attempts < 3 -> attempts++; copies++; client = Waiting }
  :: atomic { copies > 0 -> copies--; probe = forced && toldUnknown && stored == None; record(Committed) }
  :: atomic { poison -> poison = 0; record(Aborted) }
  :: atomic { client != Idle && stored != None -> toldRefused = toldRefused || stored == Aborted; client = Idle }
  :: atomic { client == Waiting && (!forced || BUG_POISON) -> poison = 1; client = Settling }
  :: atomic { client == Waiting && forced && !BUG_POISON -> toldRefused = BUG_UNRECORDED; toldUnknown = 1; client = Idle }
  :: atomic { client == Settling -> toldUnknown = 1; client = Idle }
  :: atomic {
       assert(!(forced && stored == Aborted));
       assert(!(toldRefused && stored == Committed));
#ifdef REACH1
       assert(!probe)
#endif
     }
  od
}

/* all.pml - transferring everything available (docs/internals/protocol/controls.md, "Transferring everything available").
 *
 * One id, the payer's shard and the payee's shard. Two clients send the same request, and may crash
 * after any step or reach their deadline. Recovery may poison the payee at any time. The payer has a
 * credit line. Before the request, a credit to the payer may have been acknowledged that is still
 * prepared on its shard. During the request the payer receives one more payment and makes one.
 *
 * Rules checked:
 *   a. The payer's shard fixes the amount in the entry that takes the id out of None, and answers
 *      every later request or poison with that amount.
 *   b. It first settles what is prepared on the account, once.
 *   c. The amount leaves the credit line untouched. If it is zero, the refusal is recorded.
 *   d. A client asks the payee only with the fixed amount, and reports success only after its vote.
 *
 * Checked: the money moves at most once, with the same amount on both shards; all definite answers
 *   agree, in outcome and amount, with what happened; the payer never goes below zero; a credit that
 *   was acknowledged before the request is included.
 *
 * Left out: holds and prepared debits, which only lower what is available; the justification of a
 *   refusal (justify.pml); certificates (commit.pml).
 *
 * Faulty: -DBUG_REFIX     a retry works out the amount again
 *         -DBUG_BYCLIENT  each client reads the amount and sends an ordinary transfer
 *         -DBUG_NOWAIT    the amount is fixed without settling
 *         -DBUG_CREDIT    the credit line counts as available
 *         -DBUG_FORGET    "nothing available" is not recorded
 *         -DBUG_EARLY     the payer's vote is reported as success
 *
 * Probes: -DREACH1  a client completes a transfer that the other one began, after more money came in
 *         -DREACH2  a retry is refused although the payer has money by now
 */
mtype = { None, Prepared, Committed, Aborted };

#define LINE 1
#ifdef BUG_CREDIT
#define AVAILABLE (balance - reserved + LINE)
#else
#define AVAILABLE (balance - reserved)
#endif

mtype payer = None, payee = None, reported = None;
short balance, reserved;
byte pendingCredit;   /* acknowledged before the request */
byte fixed, voted;    /* the amounts that the payer and the payee have voted on */
byte reportedAmount;
bit probe;

inline settle() { balance = balance + pendingCredit; pendingCredit = 0 }

inline report(outcome, n) {
  assert(reported == None || (reported == outcome && reportedAmount == n));
  reported = outcome; reportedAmount = n
}

inline vote(n) {
  assert(pendingCredit == 0);
  if
  :: n > 0 -> payer = Prepared; fixed = n; reserved = n; assert(balance >= reserved)
  :: else ->
#ifdef BUG_FORGET
     report(Aborted, 0)
#else
     payer = Aborted
#endif
  fi
}

proctype client() {
  byte amount;
  bool retry;
#ifndef BUG_NOWAIT
  atomic { settle() }
#endif
#ifdef BUG_BYCLIENT
  amount = AVAILABLE;
#endif
  atomic {   /* the first round: the request, or the poison after a deadline */
    retry = (payer != None);
    if
#ifdef BUG_BYCLIENT
    :: payer == None && amount <= AVAILABLE -> vote(amount)
    :: payer != None && payer != Aborted && amount != fixed -> report(Aborted, 0); goto done
#else
    :: payer == None -> amount = AVAILABLE; vote(amount)
#endif
    :: payer == None -> payer = Aborted
    :: else
    fi;
    amount = fixed;
#ifdef BUG_REFIX
    if :: retry && payer != Aborted && AVAILABLE > 0 -> amount = AVAILABLE :: else fi;
#endif
#ifdef REACH2
    probe = (retry && payer == Aborted && fixed == 0 && AVAILABLE > 0); assert(!probe);
#endif
    if
    :: payer == None -> goto done
    :: payer == Aborted -> report(Aborted, 0); goto done
    :: else
    fi
  }
#ifdef BUG_EARLY
  atomic { report(Committed, amount) }
#endif
  if :: goto done :: skip fi;   /* the client may crash */
  atomic {   /* the second round: the payee votes, or is poisoned after the deadline */
    if
    :: payee == None -> payee = Prepared; voted = amount;
#ifdef REACH1
       probe = (retry && AVAILABLE > 0); assert(!probe)
#endif
    :: payee == None -> payee = Aborted
    :: else
    fi;
    if
    :: payee != Aborted && voted == amount -> report(Committed, amount)
    :: else -> report(Aborted, 0)
    fi
  }
done: skip
}

/* Recovery poisons the payee, and finishes each shard once the outcome is decided. */
proctype recovery() {
end:
  do
  :: atomic { payer == Prepared && payee == None -> payee = Aborted }
  :: atomic { payer == Prepared && payee == Aborted -> payer = Aborted; reserved = 0 }
  :: atomic { payer == Prepared && (payee == Prepared || payee == Committed) ->
       assert(voted == fixed);
       payer = Committed; balance = balance - fixed; reserved = 0 }
  :: atomic { payee == Prepared && (payer == Prepared || payer == Committed) -> payee = Committed }
  od
}

proctype receive() { balance++ }
proctype spend() { atomic { if :: balance - reserved > 0 -> balance-- :: else fi } }
proctype finishCredit() { atomic { settle() } }

init {
  atomic {
    select(balance: 0 .. 2); select(pendingCredit: 0 .. 1);
    run client(); run client(); run recovery(); run receive(); run spend(); run finishCredit()
  }
  timeout;
  assert(payer != Prepared && payee != Prepared);
  assert((payer == Committed) == (payee == Committed));
  assert(reported != Committed || (payer == Committed && reportedAmount == fixed));
  assert(reported != Aborted || payer != Committed)
}

/* idcheck.pml - an id pays once, although it has no home cluster (docs/internals/protocol/ids.md, "The id check").
 *
 * Two shards, and two contents under one id: content s has shard s as its only participant. Each of
 * NR requests has either content and goes through either of two clients, at any moment. A request
 * asks the other shard for the id, and then submits or poisons its content. A shard may refuse a
 * content for lack of funds. With -DSILENT, a client may also give up waiting for the other shard.
 * With -DTWICE, an earlier release has already committed both contents.
 *
 * Rules checked:
 *   a. A client starts the check of a request only when it has no request with the other content.
 *   b. Only a committed payment is a hit, and a tombstone or a refusal is none.
 *   c. After a hit, the client poisons its content, and reports what the participant says.
 *
 * Checked: both contents commit only if a shard was silent, or if requests for them overlapped in
 *   different clients; a content that was reported as refused never commits, and the reverse; an id
 *   is refused as reused only if the other content has committed.
 *
 * Left out: contents with several participants, whose votes commit.pml has (a YES is a hit like a
 *   commit); splits; a request that ends with an unknown outcome, which is a silent shard.
 *
 * Faulty: -DBUG_LOCAL      a hit is answered by the client, without a tombstone
 *         -DBUG_UNORDERED  a client checks and sends two contents at once
 *         -DBUG_TOMBSTONE  a tombstone counts as a hit
 *         -DBUG_UNASKED    a client does not wait for the answer of a shard that works
 * Probes: -DREACH1  both contents commit, through different clients at the same moment
 *         -DREACH2  both commit in turn, because a shard was silent (needs SILENT)
 *         -DREACH3  a reused id is refused
 *         -DREACH4  a retry has a hit, and still gets its first outcome
 */
#ifndef NR
#define NR 3
#endif
#define NONE 0
#define COMMITTED 1
#define ABORTED 2

#ifdef TWICE
byte state[2] = COMMITTED;
bool skipped = true;
#else
byte state[2];                  /* of content s on shard s */
bool skipped;                   /* a content has committed without the other shard's answer */
#endif
bool overlapped;                /* two clients have run different contents at once */
byte told[2];                   /* the first outcome that was reported for a content */
byte running[4];                /* requests in their turn, by client and content */
bool probe;

#define RUNNING(client, content) running[2 * (client) + (content)]

inline report(outcome) {
  assert(told[own] == NONE || told[own] == outcome);
  told[own] = outcome
}

active [NR] proctype request() {
  bit client, own;
  bool hit, silent;
  atomic { if :: client = 0 :: client = 1 fi; if :: own = 0 :: own = 1 fi };
  atomic {
#ifndef BUG_UNORDERED
    RUNNING(client, 1 - own) == 0;
#endif
    RUNNING(client, own)++;
    overlapped = overlapped || RUNNING(1 - client, 1 - own) > 0
  };
  if
#ifdef BUG_TOMBSTONE
  :: hit = (state[1 - own] != NONE)
#else
  :: hit = (state[1 - own] == COMMITTED)
#endif
#ifdef SILENT
  :: silent = true
#endif
#ifdef BUG_UNASKED
  :: skip
#endif
  fi;
  atomic {
    assert(!hit || state[1 - own] == COMMITTED);
    if
#ifdef BUG_LOCAL
    :: hit -> report(ABORTED)
#else
    :: hit ->
       if :: state[own] == NONE -> state[own] = ABORTED :: else fi;
       report(state[own])
#endif
    :: else ->
       if
       :: state[own] == NONE -> state[own] = COMMITTED; skipped = skipped || silent
       :: state[own] == NONE -> state[own] = ABORTED
       :: else
       fi;
       report(state[own])
    fi;
    assert(told[own] != ABORTED || state[own] != COMMITTED);
    assert(state[0] != COMMITTED || state[1] != COMMITTED || skipped || overlapped);
#ifdef REACH1
    probe = state[0] == COMMITTED && state[1] == COMMITTED && !skipped;
#endif
#ifdef REACH2
    probe = state[0] == COMMITTED && state[1] == COMMITTED && !overlapped;
#endif
#ifdef REACH3
    probe = hit && state[own] == ABORTED;
#endif
#ifdef REACH4
    probe = hit && state[own] == COMMITTED;
#endif
    assert(!probe)
  };
  RUNNING(client, own)--
}

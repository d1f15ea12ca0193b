/* refund_copies.pml - copies of one request for a refund (docs/internals/protocol/refunds.md, "Copies of one refund").
 *
 * A payment has two parts with no shard in common. Two clients send copies of one request under one
 * id. Shares depend on other refunds, so each copy refunds any of the parts: content 1, 2, or 3 for
 * both. A keeper may refuse any content. A client may stop after any step.
 *
 * Options: -DSPLIT  both parts start on shard 0, which gives part 1 to shard 1 at any time
 *          -DOLD    one client is of an earlier release: it writes no tombstones, and ignores splits
 *
 * Rules checked:
 *   a. A copy first writes a tombstone on the shard that it leaves out, and then looks the id up
 *      again. If it finds another copy, it sends that one.
 *   b. After a refusal, it sends any other copy that it finds. It reports the refusal only when every
 *      part has a shard on which the id is used.
 *   c. A copy is sent only under the table by which it chose its tombstones.
 *
 * Checked: at most one content commits, and none commits if a client has reported a refusal.
 *
 * Left out: amounts (refund.pml); finishing and recovery (commit.pml), which change no vote. A shard
 *   that a split leaves only an id keeps its content here, since the other side has that content.
 *
 * Faulty: -DBUG_NOTOMB    no tombstone is written before a copy is sent
 *         -DBUG_NOLOOK    the id is not looked up again after the tombstone, which matters with -DOLD
 *         -DBUG_OPENPART  a refusal is reported while a part's shard does not know the id
 *         -DBUG_UNPINNED  a copy is sent under a newer table
 *
 * Probes: -DREACH1  a copy commits after it has written a tombstone
 *         -DREACH2  a client reports the commit of a content other than its own
 */
#define TOMB 4
#define HOME(part) (apart -> part : 0)
#define HAS(c, part) (((c) >> (part)) & 1)
#define YES(c, part) (!HAS(c, part) || known[HOME(part)] == c && yes[HOME(part)])
#define COMMITS(c) (YES(c, 0) && YES(c, 1))

byte known[2];   /* what each shard has under the id: 0, a content, or TOMB */
bit yes[2];
bit apart, toldRefused, probe;

inline tombstone(s) { if :: known[s] == 0 -> known[s] = TOMB :: else fi }

/* STATUS, one shard after the other. It finds a content that this client has not sent. */
inline lookAt(s) { if :: known[s] % TOMB != 0 && !HAS(sent, known[s]) && (found == 0 || yes[s]) -> found = known[s] :: else fi }
inline look() {
  atomic { table = apart; found = 0; open = (known[0] == 0); lookAt(0) }
  atomic { open = open | (known[HOME(1)] == 0) << 1; lookAt(HOME(1)) }
}

inline vote(part) {
  atomic {
#ifndef BUG_UNPINNED
    if :: !old && pinned && table != apart -> goto again :: else fi;
#endif
    if
    :: HAS(content, part) && known[HOME(part)] == 0 -> known[HOME(part)] = content; if :: yes[HOME(part)] = 1 :: skip fi
    :: else
    fi;
    if :: !YES(content, part) -> goto refused :: else fi
  }
}

proctype client(bit old) {
  byte own, content, found, sent, open;
  bit table, pinned, wrote;
  if :: own = 1 :: own = 2 :: own = 3 fi;
again:
  look();
#ifndef BUG_NOTOMB
  if
  :: !old && found == 0 && table && own != 3 ->
     atomic { tombstone(2 - own); wrote = 1 }
#ifndef BUG_NOLOOK
     look()
#endif
  :: else
  fi;
#endif
send:
  atomic { pinned = (found == 0); content = (pinned -> own : found) }
  vote(0);
  vote(1);
#ifdef REACH1
  probe = wrote && content == own; assert(!probe);
#endif
#ifdef REACH2
  probe = content != own; assert(!probe);
#endif
  goto done;
refused:
  if :: old -> goto done :: else fi;
  sent = sent | 1 << content;
  look();
#ifndef BUG_OPENPART
  if
  :: found == 0 && open != 0 ->
     atomic { if :: HAS(open, 0) -> tombstone(0) :: else fi }
     atomic { if :: HAS(open, 1) -> tombstone(HOME(1)) :: else fi }
     look()
  :: else
  fi;
#endif
  if :: found != 0 -> goto send :: else -> toldRefused = 1 fi;
done:
  skip
}

/* Every state is checked, which covers clients that stop. */
#define COMMITTED ((COMMITS(1) -> 1 : 0) + (COMMITS(2) -> 1 : 0) + (COMMITS(3) -> 1 : 0))
proctype monitor() {
end:
  atomic { COMMITTED + toldRefused > 1 -> assert(false) }
}

init {
  atomic {
#ifndef SPLIT
    apart = 1;
#endif
#ifdef OLD
    run client(1);
#else
    run client(0);
#endif
    run client(0); run monitor()
  }
  atomic { if :: !apart -> known[1] = known[0]; yes[1] = yes[0]; apart = 1 :: else fi }
}

/*
 * Repairing the history (docs/internals/protocol/repair.md).
 *
 * Three replicas have two blocks each. Replica 0 may lose both, and each of the others a different
 * one. The log has one entry, which erases the text of both blocks in turn. A replica that meets a
 * damaged block stalls, and applies the entry again after the repair. A copy may be delayed for any
 * time. Replica 2 learns of the entry only while another one is running. Replica 0 may restart from
 * a checkpoint before the entry.
 *
 * With BACKUP, all replicas may lose block 0 instead. A client scans a replica's erasures, and sends it
 * the block from a backup that is older than the entry, or from one of a history that differs from
 * that block on. Replica 2 starts without the block, and writes it when it replays its log.
 *
 * Checked: a replica that has applied the entry has no text, no block has another block's rows, and
 * as long as a block is damaged, some repair is possible without a leader. A block counts as
 * lost only if no peer has it or will write it. The timeout for a peer that is stuck is not modelled.
 *
 * Planted bugs:
 *   BUG_NOERASE   a copy is written without the erasures that its source lacks
 *   BUG_HALF      a half-applied entry counts as applied at the source
 *   BUG_SKIP      apply skips a damaged block, whose bytes keep the text
 *   BUG_POSITION  a copy is written to any damaged block
 *   BUG_SILENT    a stalled replica sends no copies
 *   BUG_REFUSE    a source that lacks an erasure is refused
 *   BUG_ORIGIN    the row after a backup's block is not compared
 *   BUG_NOSCAN    the client does not erase what its scan has found
 *   BUG_EARLY     a peer that has not replayed its log counts as having no copy
 * Probes:
 *   REACH1        all three replicas are stalled at once
 *   REACH2        a copy from a source that is ahead erases text early
 *   REACH3        a block counts as lost
 */
#define AT(r, b) (2 * (r) + (b))

bool bad[6], blank[6];
bool misplaced[6];  /* it has the rows of the other block, or of another history */
byte done[3];       /* blocks that the entry has erased; 2: it is applied */
bool stalled[3];
bool hit[6];        /* a block is damaged once */
bool restarted, probe;

/* The copy that is on its way. */
bool sent, copyBlank, copyApplied;
byte to;
bit block;

#ifdef BACKUP
bool starting = true; /* replica 2 */
bool copyForeign;
#define STARTING(r) (r == 2 && starting)
#define DECAYS(r, b) (b == 0 && !STARTING(r))
#define BACKED(b) (b == 0)
#else
#define STARTING(r) false
#define DECAYS(r, b) (r == 0 || b == r - 1)
#define BACKED(b) false
#endif

#ifdef BUG_EARLY
#define LACKS(p) (!OFFERS(p, 0, 0))
#else
#define LACKS(p) (!OFFERS(p, 0, 0) && !STARTING(p))
#endif
#define LOST (bad[0] && LACKS(1) && LACKS(2))

#ifdef BUG_HALF
#define APPLIED(r) (done[r] == 2 || stalled[r])
#else
#define APPLIED(r) (done[r] == 2)
#endif

#if defined(BUG_SILENT)
#define OFFERS(p, r, b) (!bad[AT(p, b)] && !stalled[p])
#elif defined(BUG_REFUSE)
#define OFFERS(p, r, b) (!bad[AT(p, b)] && (done[p] == 2 || done[r] < 2))
#else
#define OFFERS(p, r, b) (!bad[AT(p, b)] && !STARTING(p))
#endif

#define LEARNS(r) (r != 2 || !stalled[0] || !stalled[1])
#define APPLIES(r) (!stalled[r] && done[r] < 2 && LEARNS(r) && !STARTING(r))
#define FETCHES(r, b) (bad[AT(r, b)] && (BACKED(b) || OFFERS((r + 1) % 3, r, b) || OFFERS((r + 2) % 3, r, b)))
#define INTACT(r) (!bad[AT(r, 0)] && !bad[AT(r, 1)])
#define MOVES(r) (FETCHES(r, 0) || FETCHES(r, 1) || APPLIES(r) || stalled[r] && INTACT(r))

inline request(p) {
	sent = true; to = r; block = b;
	copyBlank = blank[AT(p, b)]; copyApplied = APPLIED(p);
}

inline readBackup(foreign) {
	sent = true; to = r; block = b; copyForeign = foreign; copyApplied = done[r] > b;
#ifndef BUG_NOSCAN
	copyBlank = copyApplied;
#endif
}

/* One process for each block of each replica. */
active [6] proctype keeper() {
	byte r = _pid / 2;
	bit b = _pid % 2;
end:
	do
	:: d_step { DECAYS(r, b) && !sent && !hit[_pid] -> bad[_pid] = true; hit[_pid] = true }
	:: d_step { bad[_pid] -> stalled[r] = true } /* a start or an entry needs the block */
	:: d_step { APPLIES(r) && done[r] == b && !bad[_pid] -> blank[_pid] = true; done[r]++ }
#ifdef BUG_SKIP
	:: d_step { APPLIES(r) && done[r] == b && bad[_pid] -> done[r]++ }
#endif
	:: d_step { stalled[r] && !bad[_pid] -> stalled[r] = false; done[r] = (done[r] == 2 -> 2 : 0) }
	:: d_step { _pid == 0 && !restarted && done[0] == 2 -> done[0] = 0; restarted = true }
	:: d_step { !sent && bad[_pid] && OFFERS((r + 1) % 3, r, b) -> request((r + 1) % 3) }
	:: d_step { !sent && bad[_pid] && OFFERS((r + 2) % 3, r, b) -> request((r + 2) % 3) }
#ifdef BACKUP
	:: d_step { STARTING(r) -> starting = false }
	:: d_step { !sent && bad[_pid] -> readBackup(false) }
	:: d_step { !sent && bad[_pid] -> readBackup(true) }
	:: d_step { copyForeign -> sent = false; copyForeign = false; copyBlank = false } /* refused */
#endif
	:: d_step {
#if defined(BACKUP) && !defined(BUG_ORIGIN)
		sent && to == r && bad[_pid] && block == b && !copyForeign ->
#elif defined(BUG_POSITION)
		sent && to == r && bad[_pid] ->
#else
		sent && to == r && bad[_pid] && block == b ->
#endif
#ifdef REACH2
		probe = copyBlank && !blank[_pid];
#endif
		bad[_pid] = false; misplaced[_pid] = (block != b);
#ifdef BACKUP
		misplaced[_pid] = copyForeign;
#endif
#if defined(BUG_NOERASE)
		blank[_pid] = copyBlank;
#else
		blank[_pid] = copyBlank || !copyApplied && done[r] > b;
#endif
		sent = false; to = 0; block = 0; copyBlank = false; copyApplied = false
	}
	od
}

#define RIGHT(r) (!misplaced[AT(r, 0)] && !misplaced[AT(r, 1)] && (done[r] < 2 || blank[AT(r, 0)] && blank[AT(r, 1)]))

active proctype checker() {
	atomic {
		assert(RIGHT(0) && RIGHT(1) && RIGHT(2));
		assert(INTACT(0) && INTACT(1) && INTACT(2) || MOVES(0) || MOVES(1) || MOVES(2));
#ifdef BACKUP
		assert(!LOST || bad[AT(1, 0)] && bad[AT(2, 0)]);
#endif
#ifdef REACH3
		probe = LOST;
#endif
#ifdef REACH1
		probe = stalled[0] && stalled[1] && stalled[2];
#endif
		assert(!probe)
	}
}

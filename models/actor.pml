/*
 * One actor per transfer (docs/internals/protocol/text.md, "Actors").
 *
 * Two clients send one transfer without text to its two shards, in any order, and each claims to have
 * the other's token. Shard 0 is the text shard. Each shard is raised to format level 5 at any time,
 * and records no actor before that. A hash is modelled as the actor itself. text.pml covers transfers
 * with text and with more shards.
 *
 * Checked: the readers of both shards get the text shard's actor. That is the token whose request
 * reached it first, unless it was below level 5 then.
 *
 * Planted bugs:
 *   BUG_BARE      a copy without an actor counts as confirmed
 *   BUG_UNHASHED  the hash leaves out the actor
 *   BUG_CLAIM     a shard records the token that a request claims
 * Probe:
 *   REACH1        shard 1 has no actor, and its readers get that of shard 0
 */
bool raised[2], voted[2];
byte actor[2]; /* 0: none */
byte counts;   /* what readers must get */
bool probe;

#ifdef BUG_CLAIM
#define VIA (3 - token)
#else
#define VIA token
#endif

inline prepare(s) {
	if
	:: !voted[s] && raised[s] -> actor[s] = VIA; counts = (s == 0 -> token : counts)
	:: else
	fi;
	voted[s] = true
}

active [2] proctype client() {
	byte token = _pid + 1;
	do
	:: atomic { true -> prepare(0) }
	:: atomic { true -> prepare(1) }
	:: break
	od
}

active [2] proctype upgrade() {
	raised[_pid - 2] = true
}

#if defined(BUG_UNHASHED)
#define CONFIRMED true
#elif defined(BUG_BARE)
#define CONFIRMED (actor[1] == 0 || actor[1] == actor[0])
#else
#define CONFIRMED (actor[1] == actor[0])
#endif

active proctype finish() {
	bool flagged;
end:	atomic { voted[0] && voted[1] -> flagged = !CONFIRMED };
	assert(actor[0] == counts && (flagged -> actor[0] : actor[1]) == counts);
#ifdef REACH1
	probe = flagged && actor[1] == 0;
	assert(!probe)
#endif
}

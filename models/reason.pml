/*
 * The reason of a wildcard tombstone (docs/internals/protocol/messages.md).
 *
 * Three clients use up one id in turn, each with CANCEL or REFUSE. A client reads the state of both
 * shards, writes a tombstone on each, and reports a reason. It may crash between any two steps.
 * Afterwards a transfer under the id reaches either shard. Whether the outcome is final is checked
 * by cancel.pml, where clients also run concurrently; concurrent clients may record different reasons.
 *
 * Checked: every answer gives the reason that the first answer gave.
 *
 * Planted bugs:
 *   BUG_OWNREASON  a client that finds a tombstone completes it with its own reason
 *   BUG_ASCANCEL   a shard records every wildcard tombstone as cancelled
 * Probe:
 *   REACH1         a cancel completes an interrupted refusal, and reports the missing account
 */
#define NONE      0
#define CANCELLED 1
#define MISSING   2

byte tomb[2], first;
bool probe;

inline answer(why) {
	if
	:: first == NONE -> first = why
	:: else -> assert(first == why)
	fi
}

inline store(at, why) {
	if
#ifdef BUG_ASCANCEL
	:: tomb[at] == NONE -> tomb[at] = CANCELLED
#else
	:: tomb[at] == NONE -> tomb[at] = why
#endif
	:: else
	fi
}

init {
	byte client, own, reason, s;
	for (client : 1 .. 3) {
		if :: own = CANCELLED :: own = MISSING fi;
		if :: s = 0 :: s = 1 fi;
		reason = own;
#ifndef BUG_OWNREASON
		if
		:: tomb[0] == MISSING || tomb[1] == MISSING -> reason = MISSING
		:: tomb[0] != MISSING && tomb[1] != MISSING && tomb[0] + tomb[1] != NONE -> reason = CANCELLED
		:: else
		fi;
#endif
#ifdef REACH1
		probe = own == CANCELLED && reason == MISSING && (tomb[0] == NONE || tomb[1] == NONE);
		assert(!probe);
#endif
		store(s, reason);
		if
		:: skip /* the client crashes */
		:: store(1 - s, reason); answer(reason)
		fi
	}
	if :: s = 0 :: s = 1 fi;
	if
	:: first != NONE -> assert(tomb[s] == first)
	:: else
	fi
}

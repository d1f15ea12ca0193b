/* force.pml - forced captures (docs/internals/protocol/holds.md, "Forced captures").  A hold, its end, an ordinary capture and two
 * forced captures arrive in any order and any number of times.  The payee's shard may refuse each capture.  What a forced
 * capture books never depends on the hold, and the hold always covers the ordinary capture that is prepared on it.
 *
 * -DBUG_RESERVED  the hold is lowered by its whole rest, including what the ordinary capture has reserved
 * -DBUG_ABORT     an aborted forced capture lowers the hold too
 * -DBUG_LATEHOLD  release_rest does not cancel a hold that has not arrived
 * -DBUG_KEEPS     release_rest leaves the hold usable if a capture is prepared on it */
#define NONE 0
#define P 1
#define C 2
#define A 3
#define HELD 1
#define ENDED 2
#define SIZE 3
#ifdef BUG_RESERVED
#define FREE rest
#else
#define FREE (rest - reserved)
#endif

byte hold, plain, forced[2];	/* forced[1] has release_rest */
short rest, reserved, captured, returned, booked, amount[2];
bit placed, expired;

inline endHold() { returned = rest; rest = 0; hold = ENDED }

inline lower(i) {
	if
	:: hold == HELD ->
		by = (amount[i] < FREE -> amount[i] : FREE);
		rest = rest - by; captured = captured + by; by = 0;
		if
		:: reserved == 0 && (rest == 0 || i == 1) -> endHold()
#ifndef BUG_KEEPS
		:: reserved > 0 && i == 1 -> expired = 1
#endif
		:: else
		fi
#ifndef BUG_LATEHOLD
	:: hold == NONE && i == 1 -> hold = ENDED
#endif
	:: else
	fi
}

active [2] proctype Forced() {
	short by;
	atomic { if :: amount[_pid] = 1 :: amount[_pid] = SIZE + 1 fi };
end:	do
	:: atomic { forced[_pid] == NONE -> forced[_pid] = P }
	:: atomic { forced[_pid] == P -> forced[_pid] = C; booked = booked + amount[_pid]; lower(_pid) }
	:: atomic { forced[_pid] == P -> forced[_pid] = A;
#ifdef BUG_ABORT
		lower(_pid)
#endif
	}
	od
}

active proctype Others() {
end:	do
	:: atomic { hold == NONE -> if :: hold = HELD; rest = SIZE; placed = 1 :: hold = ENDED /* declined or cancelled */ fi }
	:: atomic { hold == HELD && !expired -> expired = 1 }
	:: atomic { hold == HELD && reserved == 0 -> endHold() }
	:: atomic { plain == NONE && hold == HELD && !expired && rest > 0 -> plain = P; reserved = 1 }
	:: atomic { plain == P -> plain = C; reserved = 0; rest--; captured++; booked++ }
	:: atomic { plain == P -> plain = A; reserved = 0 }
	od
}

active proctype Check() {
	atomic {
		assert(reserved <= rest);
		assert(rest + captured + returned == placed * SIZE);
		assert(captured <= booked);
		assert(forced[1] != C || hold != HELD || expired)
	}
}

/*
 * Which cuts a shard keeps (docs/internals/protocol/backups.md, "Which cuts are kept"; internal/core/ledger/backupcuts.go).
 *
 * An operator runs audits while RUNNING backups run at once, again and again. A backup takes a cut
 * like an audit, collects it, and marks it. The operator's last KEPT cuts must always be there.
 * A backup whose cut is forgotten before it is collected begins again, and marks that cut too.
 *
 * BUG_OLDEST    the oldest cut is always forgotten
 * BUG_NOROOM    there is no room for the cuts of running backups
 * BUG_UNMARKED  a backup that begins again does not mark the cut that it abandons
 * REACH1        a marked cut is forgotten while an older audit stays
 */
#define KEPT    2
#define BACKUPS 2
#define RUNNING 2
#ifdef BUG_NOROOM
#define MAX (KEPT + BACKUPS - 1)
#else
#define MAX (KEPT + BACKUPS + RUNNING)
#endif

#define AUDIT  1
#define MARKED 2
#define LEAKED 3
#define OWN    (4 + _pid) /* the unmarked cut of a running backup */

byte cuts[MAX]; /* oldest first */
byte n;
byte audits;    /* how many of the operator's cuts must be there */
bool probe;
hidden byte i, at, count;

inline take(kind) {
	if
	:: n == MAX ->
		at = 0; count = 0;
#ifndef BUG_OLDEST
		i = n;
		do
		:: i > 0 -> i--; if :: cuts[i] == MARKED -> at = i; count++ :: else fi
		:: else -> break
		od;
		if :: count < BACKUPS -> at = 0 :: else fi;
#endif
#ifdef REACH1
		probe = at > 0 && cuts[0] == AUDIT;
		assert(!probe);
#endif
		do
		:: at < n - 1 -> cuts[at] = cuts[at + 1]; at++
		:: else -> break
		od;
		n--
	:: else
	fi;
	cuts[n] = kind; n++;
	count = 0;
	for (i : 0 .. n - 1) { if :: cuts[i] == AUDIT -> count++ :: else fi }
	assert(count >= audits)
}

inline end_as(kind) {
	for (i : 0 .. MAX - 1) { if :: cuts[i] == OWN -> cuts[i] = kind :: else fi }
	skip
}

active proctype operator() {
	do
	:: d_step { if :: audits < KEPT -> audits++ :: else fi; take(AUDIT) }
	od
}

active [RUNNING] proctype backup() {
	do
	:: d_step { take(OWN) };
		if
		:: d_step { end_as(MARKED) }
#ifdef BUG_UNMARKED
		:: d_step { end_as(LEAKED) }
#endif
		fi
	od
}

/*
 * One text per transfer (docs/internals/protocol/text.md).
 *
 * Two clients send one transfer with different texts to three shards, in any order, and may start
 * over. Shard 0 is the text shard. Each shard stores the first text that reaches it and votes YES;
 * commit.pml checks the outcome. A shard finishes with any certificate that the text shard has ever
 * issued, or without one because a third shard says COMMITTED. A hash is modelled as the text
 * itself. An erasure may reach the shards one by one at any time after the commit.
 *
 * Checked: on every committed shard, a reader gets the text shard's text, or an erased one.
 * A client that is not told of other text has sent the text that counts.
 *
 * Planted bugs:
 *   BUG_NOCOMPARE  any certificate of the text shard confirms a shard's text
 *   BUG_REQUEST    the certificate for a retry has the hash of the retry's text
 *   BUG_SILENT     a flagged shard answers a retry by its own copy alone
 * Probe:
 *   REACH1         a shard with other text commits, and its readers get the text that counts
 */
#define N 3
#define BLANK 3

byte text[N];      /* 0: not voted */
byte hashed[N];    /* the copy that the shard's leader hashed when it voted */
bool committed[N], flagged[N];
bool certified[4]; /* by text: the text shard has issued a certificate with this hash */
byte counts;       /* the text shard's text before any erasure */
bool probe;

#define VOTED (text[0] && text[1] && text[2])
#define READ(s) (flagged[s] -> text[0] : text[s])
#define RIGHT(s) (!committed[s] || READ(s) == counts || READ(s) == BLANK)

inline prepare(s) {
	if
	:: !text[s] -> text[s] = own; hashed[s] = own; counts = (s == 0 -> own : counts)
	:: else
	fi;
#ifdef BUG_SILENT
	other = other || text[s] != own;
#else
	other = other || text[s] != own || flagged[s];
#endif
	if
#ifdef BUG_REQUEST
	:: s == 0 -> certified[own] = true
#else
	:: s == 0 -> certified[text[0]] = true
#endif
	:: else
	fi;
	asked = asked | 1 << s;
	done = asked == 7 || committed[s]
}

active [2] proctype client() {
	byte own = _pid + 1, asked;
	bool other, done, retried;
	do
	:: atomic { !done && !(asked & 1) -> prepare(0) }
	:: atomic { !done && !(asked & 2) -> prepare(1) }
	:: atomic { !done && !(asked & 4) -> prepare(2) }
	:: atomic { own == 1 && !done && !retried -> retried = true; asked = 0; other = false }
	:: done -> break
	od;
	assert(other || counts == own)
}

#ifdef BUG_NOCOMPARE
#define CONFIRMS(s, h) true
#else
#define CONFIRMS(s, h) (hashed[s] == h)
#endif

inline finish(s, confirmed) {
	committed[s] = true; flagged[s] = s != 0 && !(confirmed)
}

active [N] proctype shard() {
	byte s = _pid - 2;
	atomic {
		if
		:: VOTED && certified[1] -> finish(s, CONFIRMS(s, 1))
		:: VOTED && certified[2] -> finish(s, CONFIRMS(s, 2))
		:: VOTED && certified[BLANK] -> finish(s, CONFIRMS(s, BLANK))
		:: committed[1] || committed[2] -> finish(s, false)
		fi
	}
	text[s] = BLANK /* the erasure */
}

active proctype reader() {
	atomic {
		assert(RIGHT(0) && RIGHT(1) && RIGHT(2));
#ifdef REACH1
		probe = committed[1] && text[1] != BLANK && text[1] != counts && READ(1) == counts;
		assert(!probe)
#endif
	}
}

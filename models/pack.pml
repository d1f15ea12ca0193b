/* pack.pml - one server packs a history file while a text in it is erased, and crashes.
 *
 * The file has one block. Its plain form has one place for it. The packed form has two, because an erasure may move the block,
 * and an extent that says which one counts. Every place, the extent and the file's name have a value in memory and one on disk.
 * A crash is a kill, which loses nothing, or a power failure, after which each of them has either value, or is torn if it is a
 * place that was being written. The log repeats an erasure that had not returned. ERASING is written atomically, with a sync of the
 * directory.
 *
 * The rules: the packer syncs its copy, and renames it unless it was cancelled. An erasure first cancels the packer and removes
 * its copy. It then writes ERASING, and only then the file; in a packed file it fills the old place with zeros. A start removes the
 * copy, and repeats ERASING if the file has the form for which that was written.
 *
 * Checked: after each start and each erasure, the block can be read. Once an erasure has returned, no file has the text.
 * Left out: readers, which change no block; several blocks; the checkpoint that covers the file.
 *
 * Faulty: -DBUG_NOSYNC    the copy is renamed before it is synced
 *         -DBUG_NOCANCEL  an erasure does not cancel the packer
 *         -DBUG_NOZERO    a block that moves stays in its old place too
 *         -DBUG_NOJOURNAL a packed block is written without ERASING
 * Probes: -DREACH1 a start repairs a packed block that had moved; -DREACH2 a file is packed after an erasure cancelled that
 */
#define CRASHES 3

#define ZERO  0
#define TEXT  1
#define BLANK 2
#define TORN  3

/* Indexes of mem and disk. */
#define PLAIN  0
#define FIRST  1        /* the places of the packed form */
#define SECOND 2
#define EXTENT 3        /* FIRST or SECOND */
#define NAME   4        /* 1: the name leads to the packed form */

byte mem[5], disk[5];
byte journal;           /* ERASING: the place that gets the block, plus 1; 0: there is none */
byte packer, eraser;    /* their next steps */
byte target, crashes, i;
bool copy;              /* PACKING.tmp exists */
bool erased, cancelled, probe;

#define BLOCK   (mem[NAME] -> mem[mem[EXTENT]] : mem[PLAIN])
#define HASTEXT ((!mem[NAME] && mem[PLAIN] == TEXT) || ((mem[NAME] || copy) && (mem[FIRST] == TEXT || mem[SECOND] == TEXT)))

inline check() {
	assert(BLOCK == TEXT || BLOCK == BLANK);
	assert(!erased || !HASTEXT)
}

inline syncPacked() { disk[FIRST] = mem[FIRST]; disk[SECOND] = mem[SECOND]; disk[EXTENT] = mem[EXTENT] }

inline zeroOld() {
#ifdef BUG_NOZERO
	skip
#else
	mem[FIRST] = ZERO
#endif
}

active proctype server() {
	mem[PLAIN] = TEXT; disk[PLAIN] = TEXT;
	do
	/* The packer. */
	:: atomic { packer == 0 && !mem[NAME] && eraser == 0 -> packer = 1 }      /* the loop begins a job between erasures */
	:: atomic { packer == 1 -> copy = true; mem[FIRST] = mem[PLAIN]; mem[EXTENT] = FIRST; disk[FIRST] = ZERO; disk[EXTENT] = FIRST; packer = 2 }
	:: atomic { packer == 2 ->
#ifndef BUG_NOSYNC
		syncPacked();
#endif
		packer = 3 }
	:: atomic { packer == 3 -> mem[NAME] = 1; copy = false; packer = 4;
#ifdef REACH2
		probe = cancelled; assert(!probe)
#endif
		}
	:: atomic { packer == 4 -> disk[NAME] = 1; packer = 0 }

	/* The erasure. Steps from 10 on are those of a start that repeats ERASING. */
	:: atomic { eraser == 0 && !erased && BLOCK == BLANK -> erased = true; check() }
	:: atomic { eraser == 0 && BLOCK == TEXT ->
#ifndef BUG_NOCANCEL
		if
		:: packer >= 1 && packer <= 3 -> packer = 0; copy = false; cancelled = true
		:: else
		fi;
#endif
		if
		:: !mem[NAME] -> target = PLAIN
		:: mem[NAME] -> target = FIRST
		:: mem[NAME] -> target = SECOND
		fi;
		eraser = 1 }
	:: atomic { eraser == 1 -> disk[NAME] = mem[NAME]; journal = target + 1; eraser = 2;
#ifdef BUG_NOJOURNAL
		journal = (target == PLAIN -> journal : 0)
#endif
		}
	:: atomic { eraser % 10 == 2 ->
		if
		:: target != PLAIN -> zeroOld()
		:: else
		fi;
		eraser++ }
	:: atomic { eraser % 10 == 3 -> mem[target] = BLANK; eraser++ }
	:: atomic { eraser % 10 == 4 -> mem[EXTENT] = (target == PLAIN -> mem[EXTENT] : target); eraser++ }
	:: atomic { eraser % 10 == 5 ->
		if
		:: target == PLAIN -> disk[PLAIN] = mem[PLAIN]
		:: else -> syncPacked()
		fi;
		eraser++ }
	:: atomic { eraser == 6 -> erased = true; eraser = 0; check() }
	:: atomic { eraser == 16 -> journal = 0; disk[NAME] = mem[NAME]; eraser = 0; check() }

	/* A crash, and the beginning of the next start. */
	:: atomic { crashes < CRASHES -> crashes++;
		if
		:: skip
		:: for (i : 0 .. 4) {
			if
			:: mem[i] = disk[i]
			:: disk[i] = mem[i]
			:: i <= SECOND && mem[i] != disk[i] -> mem[i] = TORN; disk[i] = TORN
			fi
		   }
		fi;
		i = 0; packer = 0; copy = false;
		if
		:: journal != 0 && (journal - 1 != PLAIN) == mem[NAME] -> target = journal - 1; eraser = 12;
#ifdef REACH1
			probe = (target == SECOND && BLOCK == TORN); assert(!probe)
#endif
		:: journal != 0 && (journal - 1 != PLAIN) != mem[NAME] -> eraser = 16
		:: journal == 0 -> eraser = 0; check()
		fi }
	:: erased && mem[NAME] && eraser == 0 -> break
	od
}

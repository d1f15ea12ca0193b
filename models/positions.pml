/* positions.pml - a reader of events after the end of a history was lost
 * (docs/internals/protocol/last-block.md, "Readers of events").
 *
 * A shard appends rows, changes its term, and loses any number of its last rows, also repeatedly. A
 * reader's position is its next row, and the term of the row before that.
 *
 * Checked: the reader skips no row and reads none twice; it is sent back only if it has read a lost row.
 *
 * Left out: several shards, whose positions are independent, and positions without a term.
 *
 * Faulty: -DBUG_NOTERM    only a position beyond the end is noticed
 *         -DBUG_SAMETERM  rows that replace lost ones can have the same term
 *         -DBUG_ONEBACK   the reader is sent back by only one row
 *
 * Probes: -DREACH1  the reader is sent back although the history has grown past its position again
 */
#define ROWS 4
#define TERMS 4

#ifndef BUG_NOTERM
#define BUG_NOTERM 0
#endif
#ifndef BUG_SAMETERM
#define BUG_SAMETERM 0
#endif
#ifndef BUG_ONEBACK
#define BUG_ONEBACK 0
#endif

byte termOf[ROWS], rows = 1, term = 1; /* row 0 founds the shard, and is never lost */
byte next = 1, seenTerm = 1, i;        /* the position; i is 0 between steps */
bit wasRead[ROWS];                     /* the reader has read the row that is there now */
bit readLost;                          /* it has read a row that was lost since it was last sent back */
bit probe;

#define REPLACED (next > rows || (!BUG_NOTERM && termOf[next - 1] > seenTerm))

inline lose() {
  rows--;
  readLost = readLost || wasRead[rows];
  wasRead[rows] = 0;
  termOf[rows] = 0
}

inline sendBack() {
  assert(readLost);
#ifdef REACH1
  probe = next < rows;
  assert(!probe);
#endif
  do
  :: i < rows && i < next - 1 && (termOf[i] <= seenTerm || BUG_ONEBACK) -> i++
  :: else -> break
  od;
  next = i;
  seenTerm = termOf[next - 1];
  readLost = 0;
  i = 0
}

inline readOne() {
  for (i : 1 .. next - 1) { assert(wasRead[i]) };
  i = 0;
  if
  :: next < rows -> assert(!wasRead[next]); wasRead[next] = 1; seenTerm = termOf[next]; next++
  :: else
  fi
}

init {
  termOf[0] = 1;
  do
  :: atomic { rows < ROWS -> termOf[rows] = term; rows++ }
  :: atomic { term < TERMS -> term++ }
  :: atomic {
       rows > 1 && term < TERMS ->
       term = term + !BUG_SAMETERM;
       lose();
       do
       :: rows > 1 -> lose()
       :: break
       od
     }
  :: atomic { REPLACED -> sendBack() }
  :: atomic { !REPLACED -> readOne() }
  od
}

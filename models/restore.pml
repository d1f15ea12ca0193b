/* restore.pml - a bank that is made of a backup: each transfer stands on all its shards or on none, and nothing is lost that was told before.
 *
 * A transfer over NS shards (2 or 3), and an audit whose cut each log takes at any moment.  The backup has what stands before the cut.  What
 * is prepared there ends by one rule: it is committed if every other shard has it prepared or committed, else it is forgotten.  Then whoever
 * sent the transfer may send it again, under the same id.
 *
 * Checked: once the audit is proven, all restored shards have committed it, or none; they have if its sender was told before the
 *   audit began; and sending it again ends with all or none, and never twice.
 *
 * Left out: money, messages, and who withholds what while the cut is taken (audit.pml).  A commit that needs a vote from behind the other
 *   shard's cut moves the cut of a shard that has none yet, and the audit proves nothing (audit_total.pml).
 *
 * Run: spin -a OPTIONS restore.pml; gcc -O2 -DSAFETY -DNOFAIR -DCOLLAPSE -o pan pan.c; ./pan
 *
 * Faulty: -DBUG_LEFTOUT  what is prepared on both shards is forgotten, too
 *         -DBUG_LONE     one vote is enough
 *         -DBUG_EPOCH    a commit does not look at which side of the cut a vote stands
 * Probes: -DREACH1  it was prepared on both shards at the cut.  -DREACH2  on one alone.  -DREACH3  committed on one, prepared on the other
 */
#define NONE 0
#define P 1
#define C 2
#define A 3
#ifndef NS
#define NS 2
#endif
byte st[NS];            /* what a shard has */
bit late[NS];           /* its vote stands behind its cut */
bit cut[NS];
byte was[NS];           /* what it had at its cut */
byte has[NS];           /* what the restored shard has */
bit begun, told, moot;  /* the audit; the sender, before it began; the audit proves nothing */

#define VOTED(x) ((x)==P || (x)==C)
/* The two other shards of s.  With two shards they are the same one. */
#define Q(s) (((s)+1)%NS)
#define R(s) (((s)+NS-1)%NS)
#define OTHERS(a,s) (VOTED(a[Q(s)]) && VOTED(a[R(s)]))
#define REFUSED(a,s) (a[Q(s)]==A || a[R(s)]==A)
#define ALIKE ((has[0]==C) == (has[1]==C) && (has[0]==C) == (has[NS-1]==C))
#define CUT(s) if :: !cut[s] -> cut[s] = 1; was[s] = st[s] :: else fi

proctype Shard(byte s) {
  do
  :: atomic { st[s]==NONE -> late[s] = cut[s]; if :: st[s] = P :: st[s] = A fi }
  :: atomic { st[s]==P && OTHERS(st,s) ->
#ifndef BUG_EPOCH
       if :: (late[Q(s)] || late[R(s)]) && !cut[s] -> CUT(s); moot = 1 :: else fi;
#endif
       st[s] = C }
  :: atomic { st[s]==P && REFUSED(st,s) -> st[s] = A }
  :: atomic { begun && !cut[s] -> CUT(s) }
  :: st[s]==C || st[s]==A -> if :: cut[s] -> break :: atomic { begun && !cut[s] -> CUT(s); break } fi
  od
}
proctype Audit() {
  atomic { told = VOTED(st[0]) && OTHERS(st,0); begun = 1 }
  atomic { cut[0] && cut[1] && cut[NS-1] ->
    if :: moot -> goto end :: else fi;
    byte s = 0;
    do
    :: s < NS ->
       has[s] = was[s];
       if
#ifdef BUG_LEFTOUT
       :: was[s]==P -> has[s] = (was[Q(s)]==C -> C : NONE)
#elif defined(BUG_LONE)
       :: was[s]==P -> has[s] = C
#else
       :: was[s]==P -> has[s] = (OTHERS(was,s) -> C : NONE)
#endif
       :: else
       fi;
       s++
    :: else -> break
    od;
#ifdef REACH1
    bool probe = was[0]==P && was[1]==P;
    assert(!(probe));
#endif
#ifdef REACH2
    bool probe = was[0]==P && was[1]==NONE;
    assert(!(probe));
#endif
#ifdef REACH3
    bool probe = was[0]==P && was[1]==C;
    assert(!(probe));
#endif
    assert(ALIKE);
    assert(!told || has[0]==C)
  }
  /* Once more, under the same id. */
#define AGAIN(s) \
  :: atomic { has[s]==NONE -> if :: has[s] = P :: has[s] = A fi } \
  :: atomic { has[s]==P && OTHERS(has,s) -> has[s] = C } \
  :: atomic { has[s]==P && REFUSED(has,s) -> has[s] = A }
  do
  AGAIN(0)
  AGAIN(1)
#if NS==3
  AGAIN(2)
#endif
  :: atomic { has[0] >= C && has[1] >= C && has[NS-1] >= C -> break }
  od;
  assert(ALIKE);
end: skip
}
init { byte s; atomic { do :: s < NS -> run Shard(s); s++ :: else -> break od; run Audit() } }

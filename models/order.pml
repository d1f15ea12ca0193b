/* order.pml - operations with payers on several shards: the order in which their shards are asked, and when a refusal is justified.
 *
 * There are three shards with one account each, which has 0 or 1 unit (-DRICH: or 2), and NT operations.  Each operation takes one unit from the
 * accounts of one, two or all three shards (-DTWO: exactly two) and adds one to each of the others.  All three shards take part in each.
 *
 * Rules:
 *   a. The client asks the payer shards in ascending order, each after the one before has voted yes.  It asks the other shards at any time.
 *   b. A shard that lacks funds follows docs/internals/protocol/refusals.md: it defers, settles what is prepared, and proposes again, flagged or not.
 *   c. Settling calls an operation undecided when BOTH other shards have answered: each with a fresh None or a YES of any age, at least one with None.
 * Checked: an operation commits on all three shards or on none; nothing stays prepared or waits forever; money is conserved and no balance is
 *   negative; a refusal for insufficient funds was true at some instant of the request.  If no client dies: of contending operations that could
 *   each be paid alone, one is paid, and if there is money for all, all are paid.
 *
 * -DDIE     any client may die or give up at any step; shards that have not voted may then be poisoned at any time
 * -DLIE     clients ask in any order and poison at any time; the checks that assume live clients do not apply
 * -DFORGET  a leader may forget a deferral and the answers that it has collected; the client then sends the request again
 * Two alternatives that also hold, and were rejected (docs/internals/decisions.md):
 * -DWAIT    a shard that lacks funds waits until undecided debits have ended.  A dead client then delays others until it is poisoned
 * -DWOUND   all shards are asked at once, and one that lacks funds poisons operations with a higher id, although their clients are alive
 *
 * Left out: several accounts on a shard (payers.pml), holds, the limit of 16 rounds, time, and other numbers of shards.
 *
 * Faulty: -DBUG_PARALLEL  all shards are asked at once: two operations refuse each other (with -DWAIT they wait for each other forever)
 *         -DBUG_DESCEND   one client asks in descending order
 *         -DBUG_ONEOLD    one client asks all at once, the others in order; so "in order only after a refusal" does not work either
 *         -DBUG_ONENONE   one None is enough for "undecided", as with two shards, but the third shard may have refused already
 *         -DBUG_ONEYES    a shard commits on the YES of one other shard
 *         -DWAIT -DBUG_CREDITS  a shard also waits for undecided credits: a deadlock
 * Probes: -DREACH1  an operation that could be paid is refused because of one that could not; the rules allow that
 *         -DREACH2  both operations are paid, one with the money that the other brought
 *         -DREACH3  an operation is deferred on its second shard, and then paid
 */
#define NONE 0
#define P 1
#define C 2
#define A 3
#ifndef NT
#define NT 2
#endif
#define NS 3
#define IX(t,s) ((t)*NS+(s))
byte st[NT*NS];
byte pays[NT];                  /* the payer shards, as bits */
bit asked[NT*NS];               /* PREPARE was sent; a copy may come at any later time */
bit given[NT];                  /* the client is dead or has given up: shards that have not voted may be poisoned */
byte free[NS], opening[NS];     /* what apply sees: posted less reserved */
/* A deferred request: the operations it waits for, the shards that answered None for each, the funds at the DEFER plus what was freed since, and its flag. */
bit deferred[NT*NS], mark[NT*NS];
byte open[NT*NS], said[NT*NS*NT], sum[NT*NS];
bit low[NT*NS];                 /* the money was short at an instant of the request */
#ifdef WOUND
bit wounded[NT];
#define POISONED(t) (given[t] || wounded[t])
#else
#define POISONED(t) given[t]
#endif

#define VOTED(t,s) (st[IX(t,s)]==P || st[IX(t,s)]==C)
#define COMMITTED(t) (VOTED(t,0) && VOTED(t,1) && VOTED(t,2))
#define ABORTED(t) (st[IX(t,0)]==A || st[IX(t,1)]==A || st[IX(t,2)]==A)
#define PAYS(t,s) ((pays[t] & 1<<(s)) != 0)
#define LACKS(t,s) (PAYS(t,s) && opening[s]==0)
#define PAYABLE(t) (!LACKS(t,0) && !LACKS(t,1) && !LACKS(t,2))           /* if it were alone */
/* What the end of t will free on s, once it is decided. */
#define FREED(t,s) (st[IX(t,s)]!=P -> 0 : (PAYS(t,s) -> ABORTED(t) : COMMITTED(t)))
#if NT==2
#define MONEY(s) (free[s]+FREED(0,s)+FREED(1,s))
#define PENDING(s) ((st[IX(0,s)]==P) | (st[IX(1,s)]==P)<<1)
#else
#define MONEY(s) (free[s]+FREED(0,s)+FREED(1,s)+FREED(2,s))
#define PENDING(s) ((st[IX(0,s)]==P) | (st[IX(1,s)]==P)<<1 | (st[IX(2,s)]==P)<<2)
#endif

#ifdef REACH1
#define REACH (st[IX(0,0)]==A && st[IX(1,0)]==A && PAYABLE(1) && !PAYABLE(0) && !given[0] && !given[1])
#endif
#ifdef REACH2
#define REACH (st[IX(0,0)]==C && st[IX(1,0)]==C && (!PAYABLE(0) || !PAYABLE(1)))
#endif
#ifdef REACH3
#define REACH (again && st[IX(0,0)]==C)
bit again;
#define AGAIN(t,s) again = again || ((t)==0 && (s)==1 && pays[0]==3)
#else
#define AGAIN(t,s) skip
#endif
#ifdef REACH
bit probe;
#endif

/* The truth of this instant, for every request under way. */
inline look() { d_step {
  i = 0;
  do
  :: i < NT*NS -> low[i] = low[i] || (asked[i] && st[i]==NONE && PAYS(i/NS,i%NS) && MONEY(i%NS) < 1); i++
  :: else -> break
  od;
  i = 0 } }

#define X IX(t,s)
/* t leaves P on s.  Requests that wait for it there add what it freed. */
inline finish(to, freed) {
  free[s] = free[s]+freed; st[X] = to;
  do
  :: i < NT ->
     if
     :: open[IX(i,s)] & 1<<t -> open[IX(i,s)] = open[IX(i,s)] & ~(1<<t); sum[IX(i,s)] = sum[IX(i,s)]+freed; said[IX(i,s)*NT+t] = 0
     :: else -> skip
     fi; i++
  :: else -> break
  od;
  i = 0
}
inline vote(to) {
  st[X] = to;
  do :: i < NT -> said[X*NT+i] = 0; i++ :: else -> break od;
  i = 0; deferred[X] = 0; mark[X] = 0; low[X] = 0; open[X] = 0; sum[X] = 0
}

proctype Shard(byte t; byte s) {
  byte i;
end:
  do
  :: atomic { asked[X] && st[X]==NONE && !deferred[X] -> d_step {
       if
       :: !PAYS(t,s) -> vote(P)
       :: PAYS(t,s) && free[s] >= 1 -> free[s] = free[s]-1; vote(P)
       :: PAYS(t,s) && free[s] < 1 && (mark[X] || !PENDING(s)) -> assert(low[X]); vote(A)
       :: else -> deferred[X] = 1; sum[X] = free[s]; open[X] = PENDING(s); AGAIN(t,s)
       fi }; look() }
  :: atomic { deferred[X] && !open[X] -> mark[X] = (sum[X] < 1); sum[X] = 0; deferred[X] = 0 }
#ifdef FORGET
  :: d_step { deferred[X] || mark[X] ->
       do :: i < NT -> said[X*NT+i] = 0; i++ :: else -> break od;
       i = 0; deferred[X] = 0; mark[X] = 0; open[X] = 0; sum[X] = 0 }
#endif
#ifdef BUG_ONEYES
  :: atomic { st[X]==P && VOTED(t,(s+1)%NS) -> d_step { finish(C, !PAYS(t,s)) }; look() }
#endif
  :: atomic { POISONED(t) && st[X]==NONE -> d_step { vote(A) }; look() }
  :: atomic { st[X]==P && COMMITTED(t) -> d_step { finish(C, !PAYS(t,s)) }; look() }
  :: atomic { st[X]==P && ABORTED(t) -> d_step { finish(A, PAYS(t,s)) }; look() }
  od
}

/* The leader of s asks the two other shards about u, for the request t.  A YES stays true; a None holds only for its instant. */
#define Q1 ((s+1)%NS)
#define Q2 ((s+2)%NS)
#define SAID said[X*NT+u]
#define ANSWERED(q) ((SAID & 1<<(q)) || VOTED(u,q))
#define WAITS (open[X] & 1<<u)
#if defined(WAIT) && !defined(BUG_CREDITS)
#define COUNTS (!PAYS(u,s))
#elif defined(WAIT)
#define COUNTS false
#else
#define COUNTS true
#endif
proctype Settle(byte t; byte s; byte u) {
end:
  do
  :: atomic { WAITS && COUNTS && st[IX(u,Q1)]==NONE && !(SAID & 1<<Q1) -> SAID = SAID | 1<<Q1 }
  :: atomic { WAITS && COUNTS && st[IX(u,Q2)]==NONE && !(SAID & 1<<Q2) -> SAID = SAID | 1<<Q2 }
#ifdef BUG_ONENONE
  :: atomic { WAITS && SAID -> open[X] = open[X] & ~(1<<u); SAID = 0 }
#elif defined(WOUND)
  :: atomic { WAITS && u > t && !wounded[u] -> wounded[u] = 1 }
  :: atomic { WAITS && u < t && SAID && ANSWERED(Q1) && ANSWERED(Q2) -> open[X] = open[X] & ~(1<<u); SAID = 0 }
#else
  :: atomic { WAITS && SAID && ANSWERED(Q1) && ANSWERED(Q2) -> open[X] = open[X] & ~(1<<u); SAID = 0 }
#endif
  od
}

#define DONE(s) (!PAYS(t,s) || VOTED(t,s))
#define BELOW(s) ((s==0 || DONE(0)) && (s < 2 || DONE(1)))
#define ABOVE(s) ((s==2 || DONE(2)) && (s > 0 || DONE(1)))
#if defined(BUG_PARALLEL) || defined(LIE) || defined(WOUND)
#define TURN(s) true
#elif defined(BUG_ONEOLD)
#define TURN(s) (t==0 || BELOW(s))
#elif defined(BUG_DESCEND)
#define TURN(s) (t==0 -> ABOVE(s) : BELOW(s))
#else
#define TURN(s) BELOW(s)
#endif
proctype Client(byte t) {
  byte i;
end:
  do
  :: atomic { !asked[IX(t,0)] && (!PAYS(t,0) || TURN(0)) -> asked[IX(t,0)] = 1; look() }
  :: atomic { !asked[IX(t,1)] && (!PAYS(t,1) || TURN(1)) -> asked[IX(t,1)] = 1; look() }
  :: atomic { !asked[IX(t,2)] && (!PAYS(t,2) || TURN(2)) -> asked[IX(t,2)] = 1; look() }
#if defined(DIE)
  :: atomic { true -> given[t] = 1; break }
#elif defined(LIE)
  :: atomic { !given[t] -> given[t] = 1 }
#endif
  od
}

/* When nothing can happen any more. */
proctype Quiet() {
  byte t, s, n, u; short m; bit all = 1, alive = 1, enough = 1, one;
  atomic { timeout -> d_step {
    do
    :: t < NT ->
       all = all && PAYABLE(t); alive = alive && !given[t];
       n = (st[IX(t,0)]==C)+(st[IX(t,1)]==C)+(st[IX(t,2)]==C);
       assert(st[IX(t,0)]!=P && st[IX(t,1)]!=P && st[IX(t,2)]!=P);
       assert(n==3 || (n==0 && ABORTED(t))); t++
    :: else -> break
    od;
    do
    :: s < NS ->
       m = opening[s]; n = opening[s]; t = 0;
       do
       :: t < NT ->
          m = m+(st[IX(t,s)]==C -> (PAYS(t,s) -> -1 : 1) : 0);
          enough = enough && (!PAYS(t,s) || n > 0); n = n-(n > 0 && PAYS(t,s)); t++
       :: else -> break
       od;
       assert(m==free[s]); s++
    :: else -> break
    od;
    t = 0;
    do
    :: t < NT && alive && st[IX(t,0)]==A ->
       assert(!enough);
       n = pays[t]; u = 0; one = 0;                     /* n: where t contends with others, and these with others again */
       do :: u < 2*NT -> n = n | (n & pays[u%NT] -> pays[u%NT] : 0); u++ :: else -> break od;
       u = 0;
       do :: u < NT -> one = one || (st[IX(u,0)]==C && (n & pays[u])); u++ :: else -> break od;
#ifdef WAIT
       assert(!PAYABLE(t) || one); t++
#else
       assert(!all || one); t++
#endif
    :: t < NT && !(alive && st[IX(t,0)]==A) -> t++
    :: t >= NT -> break
    od;
#ifdef REACH
    probe = (REACH); assert(!probe);
#endif
    t = 0; s = 0; n = 0; u = 0; m = 0 } }
}

init { byte t, s, u; atomic {
  do
  :: s < NS ->
     if
     :: opening[s] = 1 :: true
#ifdef RICH
     :: opening[s] = 2
#endif
     fi; free[s] = opening[s]; s++
  :: else -> break
  od;
  do
  :: t < NT ->
#ifdef WOUND
     u = 0;                                             /* the id counts: no two are alike */
#else
     u = (t==0 -> 0 : pays[t-1]);                       /* in order of kind: those of a kind are alike */
#endif
     if
#ifndef TWO
     :: u <= 1 -> pays[t] = 1 :: u <= 2 -> pays[t] = 2 :: u <= 4 -> pays[t] = 4 :: pays[t] = 7
#endif
     :: u <= 3 -> pays[t] = 3 :: u <= 5 -> pays[t] = 5 :: u <= 6 -> pays[t] = 6
     fi; t++
  :: else -> break
  od;
  t = 0;
  do
  :: t < NT ->
     run Client(t); s = 0;
     do
     :: s < NS ->
        run Shard(t,s); u = 0;
        do :: u < NT -> if :: u!=t && PAYS(t,s) -> run Settle(t,s,u) :: else -> skip fi; u++ :: else -> break od;
        s++
     :: else -> break
     od; t++
  :: else -> break
  od;
  t = 0; s = 0; u = 0; run Quiet() } }

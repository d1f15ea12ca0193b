/* read3.pml - read.pml with three shards, which all take part in every transfer except the local one.  Readers are on shards 0 and 1.
 *
 * Rule: as in read.pml, but a transfer is left out as undecided only when BOTH other shards have answered, at least one of them with None.
 *   A YES counts whatever its age.  A None counts for the readers that began before it was asked for.
 * Checked: V, RT, CH and NA as in read.pml, and FA: a transfer whose failure was reported before a read began is never undecided for that read.
 *
 * Faulty: -DBUG_ONENONE  one None is enough.  Only FA fails: the model passes with -DNOFAILED, which leaves FA out
 *         -DBUG_POSTED, -DBUG_CURRENT, -DBUG_LATER, -DBUG_OWNASK, -DBUG_EARLYASK  as in read.pml
 * Probes: -DREACH1, -DREACH2  as in read.pml
 */
#define NONE 0
#define P 1
#define C 2
#define A 3
#ifndef NT
#define NT 2
#endif
#ifndef NRD
#define NRD 2
#endif
byte st[3*NT]; bit sent[3*NT], inq[3*NT];
bit rep[NT], seen[NT], lost[NT];       /* success reported, seen by a read, failure reported */
byte failed[NRD];      /* the transfers whose failure was reported before this reader began */
byte before[NT];       /* the transfers acknowledged, or seen by a finished read, when this one was first sent */
byte got[3];           /* per shard the answers given: bit m stands for the set m */
byte shown[NRD];       /* what a reader will show */
byte open[3*NT];       /* per transfer and shard the readers that wait on it */
byte none[6*NT];       /* per other shard the answers NONE under way: bit n was asked for when n was the last of the readers that waited */
byte cov[6*NT];        /* per other shard the readers that have its NONE */
byte point[3];         /* per shard how many readers have taken their point; readers of a shard take it in order */
#define VOTED(x) (st[x]==P || st[x]==C)
#define FAILED(t) lost[t]
#define KNOWN(t) (rep[t] || seen[t])
#if NT==1
#define SET(p) (p(0))
#elif NT==2
#define SET(p) (p(0) | p(1)<<1)
#else
#define SET(p) (p(0) | p(1)<<1 | p(2)<<2)
#endif
#define ISPOSTED(t) (st[(t)*3+s]==C)
#define ISPENDING(t) (st[(t)*3+s]==P)
#define ISOPEN(t) ((open[(t)*3+s] & 1<<n) != 0)
#ifdef INTRA
#define MINE ((s)==0 -> 255 : (1<<(NT-1))-1)        /* a local transfer is shard 0's alone */
#else
#define MINE 255
#endif
#ifdef BUG_EARLYASK
#define COVERS(n) 255
#elif defined(BUG_OWNASK)
#define COVERS(n) (1<<(n))
#else
#define COVERS(n) ((2<<(n))-1)
#endif

/* probes, at the answer: */
#ifdef REACH1
#define REACH (u & shown[n] && SET(ISPOSTED) & ~shown[n] & ~u)       /* shows what was pending, leaves out what came later */
#endif
#ifdef REACH2
#define REACH (u & ~shown[n] & SET(ISPOSTED) & SET(KNOWN))           /* leaves out one that is posted and acknowledged by now */
#endif
#ifdef REACH
bit probe;
#endif

/* FINISH is applied: for all that wait */
inline finish(x, to) {
  st[x] = to;
  i = 0;
  do
  :: i < NRD ->
     if :: to==C && (open[x] & 1<<i) -> shown[i] = shown[i] | 1<<t :: else -> skip fi; i++
  :: else -> break
  od;
  i = 0; open[x] = 0; none[2*(x)] = 0; none[2*(x)+1] = 0; cov[2*(x)] = 0; cov[2*(x)+1] = 0
}
#define X (t*3+s)
#define Y1 (t*3+(s+1)%3)
#define Y2 (t*3+(s+2)%3)
#define YY(o) (t*3+(s+1+(o))%3)
proctype Shard(byte t; byte s) {
  byte i;
end: do
  :: atomic { sent[X] && st[X]==NONE -> st[X] = P }
  :: atomic { inq[X] && st[X]==NONE -> st[X] = A }
  :: atomic { st[X]==P && VOTED(Y1) && VOTED(Y2) -> d_step { finish(X,C) } }
  :: atomic { st[X]==P && (st[Y1]==A || st[Y2]==A) -> d_step { finish(X,A) } }
  :: atomic { st[X]==P && !inq[Y1] -> inq[Y1] = 1 }
  :: atomic { st[X]==P && !inq[Y2] -> inq[Y2] = 1 }
  od }

/* The leader of shard s asks shard o for those that wait on transfer t. */
#define COV(o) (VOTED(YY(o)) -> 255 : cov[2*X+(o)])
proctype Asker(byte t; byte s; byte o) {
  byte n, done;
end: do
  :: atomic { st[YY(o)]==NONE && open[X] && !(none[2*X+o] & (open[X] & 4 -> 4 : (open[X] & 2 -> 2 : 1))) ->
       none[2*X+o] = none[2*X+o] | (open[X] & 4 -> 4 : (open[X] & 2 -> 2 : 1)) }
  :: atomic { none[2*X+o] ->
       if :: none[2*X+o] & 1 -> n = 0 :: none[2*X+o] & 2 -> n = 1 :: none[2*X+o] & 4 -> n = 2 fi;
       none[2*X+o] = none[2*X+o] & ~(1<<n); cov[2*X+o] = cov[2*X+o] | (COVERS(n) & open[X]); n = 0 }
  :: atomic { o==0 && open[X] && (cov[2*X] | cov[2*X+1]) &&
#ifdef BUG_ONENONE
       true -> done = cov[2*X] | cov[2*X+1];
#else
       ((cov[2*X] | cov[2*X+1]) & COV(0) & COV(1)) -> done = (cov[2*X] | cov[2*X+1]) & COV(0) & COV(1);
#endif
#ifndef NOFAILED
       assert(!((done & 1) && (failed[0] & 1<<t)) && !((done & 2) && (failed[1] & 1<<t)));              /* FA */
#endif
       open[X] = open[X] & ~done; cov[2*X] = cov[2*X] & ~done; cov[2*X+1] = cov[2*X+1] & ~done; done = 0;
       if :: open[X]==0 -> none[2*X] = 0; none[2*X+1] = 0 :: else -> skip fi }
  od }

inline first(t) { if :: !sent[t*3] && !sent[t*3+1] && !sent[t*3+2] -> before[t] = SET(KNOWN) :: else -> skip fi }
proctype Client(byte t) {
  do
  :: atomic { !sent[t*3] -> first(t); sent[t*3] = 1 }
  :: atomic { !sent[t*3+1] -> first(t); sent[t*3+1] = 1 }
  :: atomic { !sent[t*3+2] -> first(t); sent[t*3+2] = 1 }
  :: atomic { VOTED(t*3) && VOTED(t*3+1) && VOTED(t*3+2) -> rep[t] = 1; break }
  :: atomic { st[t*3]==A || st[t*3+1]==A || st[t*3+2]==A -> lost[t] = 1; break }
  :: true -> break                                            /* dies */
  od }
/* Sent and applied in one step: what is known before it was sent could only be less otherwise. */
proctype Local(byte t) {
  atomic { before[t] = SET(KNOWN); st[t*3] = C };
  if :: atomic { true -> rep[t] = 1 } :: true fi }

/* no: this reader's place among those of its shard */
proctype Reader(byte n; byte s; byte no) {
  byte must, u, i;
  atomic {
    point[s]==no -> point[s] = no+1;
    failed[n] = SET(FAILED); must = SET(KNOWN) & MINE; shown[n] = SET(ISPOSTED);                /* the read index */
#ifndef BUG_POSTED
    u = SET(ISPENDING);
#endif
    i = 0;
    do
    :: i < NT -> if :: u & 1<<i -> open[i*3+s] = open[i*3+s] | 1<<n :: else -> skip fi; i++
    :: else -> break
    od;
    i = 0;
    if :: u -> skip :: else -> goto answer fi
  };
  !SET(ISOPEN);
answer:
  atomic { true -> d_step {
#if defined(BUG_CURRENT)
    shown[n] = (u -> SET(ISPOSTED) : shown[n]);
#elif defined(BUG_LATER)
    shown[n] = shown[n] | (u & SET(ISPOSTED));
#endif
    assert((must & ~shown[n]) == 0);                                     /* V */
    do
    :: i < NT ->
       if
       :: shown[n] & 1<<i ->
          assert((before[i] & MINE & ~shown[n]) == 0);                   /* RT */
          seen[i] = 1;
          assert(st[i*3]!=A && st[i*3+1]!=A && st[i*3+2]!=A)                             /* NA */
       :: else -> skip
       fi; i++
    :: else -> break
    od;
    i = 0;
    do
    :: i < (1<<NT) -> assert(!(got[s] & 1<<i) || (i & shown[n])==shown[n] || (i & shown[n])==i); i++      /* CH */
    :: else -> break
    od;
    got[s] = got[s] | 1<<shown[n];
#ifdef REACH
    probe = (REACH); assert(!probe);
#endif
    must = 0; u = 0; failed[n] = 0; shown[n] = 0; i = 0 }
  }
}
init { byte i, s; byte no[2]; atomic {
#ifdef INTRA
  run Local(NT-1); i = 1;
#endif
  do
  :: i < NT -> run Shard(NT-1-i,0); run Shard(NT-1-i,1); run Shard(NT-1-i,2); run Client(NT-1-i); run Asker(NT-1-i,0,0); run Asker(NT-1-i,0,1);
#ifndef ONESHARD
     run Asker(NT-1-i,1,0); run Asker(NT-1-i,1,1);
#endif
     i++
  :: else -> break
  od;
  i = 0;
  do
  :: i < NRD ->
#ifndef ONESHARD
     if :: true -> skip :: s==0 -> s = 1 fi;                          /* readers of shard 0 first: they are alike */
#endif
     run Reader(i,s,no[s]); no[s]++; i++
  :: else -> break
  od;
  i = 0; s = 0; no[0] = 0; no[1] = 0 } }

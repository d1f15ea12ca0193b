/* split.pml - transfers stay atomic while a cluster is split (docs/internals/protocol/splits.md).
 *
 * C1 has the accounts L and R, and C2 has X. The new cluster C4 takes over R. With SECOND, some accounts then move on to C5.
 *
 * As in commit.pml, a shard is one durable, linearizable state machine, and a reply is a permanent fact. A message that was sent can be
 * delivered at any later time, and repeatedly. Clients stop at any step, which also covers lost messages. Clients and shards learn newer
 * tables at any time; logging several versions at once is the same as logging them in a row. Every action is monotone, so every run ends,
 * and "nothing is prepared at the end" means that nothing stays prepared forever.
 *
 * Checked: a transfer has one outcome on the present owners of its accounts, and is posted once on each account or on none; what a client,
 *   a cancel or a strong read has reported stays true; nothing stays prepared.
 *
 * Left out: plans (plan.pml) and the handover (handover.pml), so the child starts at once; amounts and holds, so a refusal is a free
 *   choice; audits and lost data. The model lets a shard certify the tombstone of a vote that has moved, which the code never does.
 *
 * K0 is the set of the transfer's accounts: L=1, R=2, X=4. Its participants before and after the split are:
 *   6  C1,C2 and C2,C4        3  C1 and C1,C4        7  C1,C2 and C1,C2,C4        2  C1 and C4
 *   5  C1,C2 both times: C4 inherits a vote without an account of its own
 *
 * Options: -DNT=2      two transfers, K0 and K1 (3)         -DNC=n     clients per transfer (2)
 *          -DSECOND=a  the accounts a move on to C5         -DRICH     no refusal for insufficient funds
 *          -DREADER    a strong read of X at C2             -DCANCEL   a CANCEL to all shards
 *          -DTAKEN     C1 may have voted on other content   -DPATIENT  only shards poison, clients do not
 *   Two transfers can be searched completely only with -DNC=1 -DPATIENT.
 *
 * Faulty: -DBUG_NOVOTES                    C4 takes the accounts, but not the votes prepared on them
 *         -DBUG_OLDVOTE                    C1 votes on a request of the old version after the split
 *         -DBUG_OLDINQ                     C1 writes a tombstone for an inquiry of the old version
 *         -DREADER -DBUG_OLDNONE           C1 answers None to an inquiry of the old version
 *         -DBUG_NOIDS                      C4 begins without the ids that C1 has decided
 *         -DTAKEN -DBUG_FORGET             C4 forgets ids that are prepared on L alone
 *         -DBUG_NOVERSION                  a shard uses a certificate that was signed under a newer table
 *         -DCANCEL -DK0=2 -DBUG_OLDCANCEL  C1 answers a CANCEL of the old version
 * Probes: -DREACH1 to -DREACH5, described below.
 */
#ifndef K0
#define K0 6            /* accounts of transfer 0 */
#endif
#ifndef K1
#define K1 3            /* accounts of transfer 1, if NT=2 */
#endif
#ifndef NT
#define NT 1            /* transfers */
#endif
#ifndef NC
#define NC 2            /* clients per transfer, same id */
#endif
#ifndef SECOND
#define SECOND 0        /* accounts that a second split moves on to C5 */
#endif

#if SECOND
#define NS 4
#define NV 3
#else
#define NS 3
#define NV 2
#endif

#define NONE 0
#define P 1
#define C 2
#define A 3

#define C1 0
#define C2 1
#define C4 2
#define C5 3

/* the table: the shard of an account under version v */
#define HOMEL(v) ((v)==2 && (SECOND&1) -> C5 : C1)
#define HOMER(v) ((v)==0 -> C1 : ((v)==2 && (SECOND&2) -> C5 : C4))
#define HOMEX(v) ((v)==2 && (SECOND&4) -> C5 : C2)
#if SECOND&1
#define SOURCE2 C1
#elif SECOND&2
#define SOURCE2 C4
#else
#define SOURCE2 C2
#endif

#define IX(t,s) ((t)*NS+(s))
#define KIND(t) ((t)==0 -> K0 : K1)
#define BIT(t,a,home) ((KIND(t)&(a)) -> (1<<(home)) : 0)
#define PART(t,v) (BIT(t,1,HOMEL(v)) | BIT(t,2,HOMER(v)) | BIT(t,4,HOMEX(v)))    /* participants */
#define IN(t,v,s) ((PART(t,v)>>(s))&1)

byte st[NT*NS];         /* replicated: the state of an id at a shard */
byte ver[NS];           /* replicated: the version of the shard's table */
byte now;               /* the newest version that any log has */

/* facts that shards sign: 0 none, else 1 + the version of the signer's table when it could first sign */
byte fy[NT*NS];         /* YES */
byte fa[NT*NS];         /* ABORTED */
byte fc[NT*NS];         /* COMMITTED */

/* the network: bit s of [t*NV+v] is a message to shard s that was routed by version v */
byte prep[NT*NV];       /* PREPARE, or TRANSFER */
byte inq[NT*NV];        /* poisoned inquiry */
#ifdef CANCEL
byte can[NV];           /* CANCEL of transfer 0's id */
bit  told;              /* reported: cancelled, whatever the content */
#endif

/* probes (-DREACHn): these endings do occur */
#ifdef REACH1   /* a vote moved with its account, and then committed */
#define REACH (fy[C1]==1 && fy[C2]==1 && fy[C4]==2 && out[0]==C && rep[0]==1)
#endif
#ifdef REACH2   /* C2 voted by the old table, C4 by the new one */
#define REACH (fy[C1]==0 && fy[C2]==1 && fy[C4]==2 && out[0]==C && rep[0]==1)
#endif
#ifdef REACH3   /* C1's tombstone, written before the split, ended C2's vote by way of C4 */
#define REACH (fa[C1]==1 && fy[C2]==1 && fa[C2]==2 && out[0]==A)
#endif
#ifdef REACH4   /* K0=3: sent inside C1, and committed between C1 and C4 */
#define REACH ((prep[0]&1) && fy[C1]==2 && fy[C4]==2 && out[0]==C)
#endif
#ifdef REACH5   /* K0=7: C2 voted with two participants in its table, and three committed */
#define REACH (fy[C1]==2 && fy[C2]==1 && fy[C4]==2 && out[0]==C)
#endif
#ifdef REACH
bit probe;
#endif

byte rep[NT*NC];        /* what a client told its user: 0 nothing, 1 OK, 2 FAILED */
byte done[NT];          /* ghost: the accounts on which the transfer was posted */
byte out[NT];           /* ghost: the first outcome that an owner of an account had */

/* What a shard or client whose table has version w may use.  A newer fact brings the newer table first. */
#ifdef BUG_NOVERSION
#define KNOWS(f,w) ((f) != 0)
#else
#define KNOWS(f,w) ((f) != 0 && (f) <= (w)+1)
#endif
#define YES(t,w,s) (!IN(t,w,s) || KNOWS(fy[IX(t,s)],w) || KNOWS(fc[IX(t,s)],w))
#define NO(t,w,s)  (IN(t,w,s) && KNOWS(fa[IX(t,s)],w))
#define COM(t,w,s) (IN(t,w,s) && KNOWS(fc[IX(t,s)],w))
#if NS==4
#define ALLYES(t,w) (YES(t,w,0) && YES(t,w,1) && YES(t,w,2) && YES(t,w,3))
#define ANYNO(t,w) (NO(t,w,0) || NO(t,w,1) || NO(t,w,2) || NO(t,w,3))
#define ANYC(t,w) (COM(t,w,0) || COM(t,w,1) || COM(t,w,2) || COM(t,w,3))
#define SOMENO(t) (fa[IX(t,0)] || fa[IX(t,1)] || fa[IX(t,2)] || fa[IX(t,3)])
#else
#define ALLYES(t,w) (YES(t,w,0) && YES(t,w,1) && YES(t,w,2))
#define ANYNO(t,w) (NO(t,w,0) || NO(t,w,1) || NO(t,w,2))
#define ANYC(t,w) (COM(t,w,0) || COM(t,w,1) || COM(t,w,2))
#define SOMENO(t) (fa[IX(t,0)] || fa[IX(t,1)] || fa[IX(t,2)])
#endif

/* TAKEN: C1 may vote on another content of the id, between L and a shard C3 that is not modelled.
 * A shard that knows one content refuses all others, and signs that. */
#ifdef TAKEN
byte taken;             /* the shards that know the other content */
#define OTHER(t,s) ((taken>>(s))&1)
#else
#define OTHER(t,s) false
#endif

/* after every replicated transition */
inline check(t) {
  d_step {
    byte i_, h_, nC_, nA_;
    i_ = 0; nC_ = 0; nA_ = 0;
    do
    :: i_ < NS -> h_ = IN(t,now,i_);
       nC_ = nC_ + (h_ && st[IX(t,i_)]==C); nA_ = nA_ + (h_ && st[IX(t,i_)]==A); i_++
    :: else -> break
    od;
    assert(!(nC_ && nA_));                                       /* I1 atomic */
    if
    :: nC_ -> assert(out[t] != A); out[t] = C                    /* I2 one outcome forever  */
    :: nA_ -> assert(out[t] != C); out[t] = A
    :: else -> assert(out[t] == NONE)
    fi;
    i_ = 0;
    do
    :: i_ < NC -> assert(!(rep[t*NC+i_]==1 && out[t]==A));       /* I3 reports stay true */
       assert(!(rep[t*NC+i_]==2 && out[t]==C)); i_++
    :: else -> break
    od;
#ifdef CANCEL
    assert(!(t==0 && told && out[t]==C));
#endif
    i_ = 0; h_ = 0; nC_ = 0; nA_ = 0
  }
}

/* I4: each account is posted once at most */
inline post(t,s,w) {
  if :: (KIND(t)&1) && HOMEL(w)==s -> assert(!(done[t]&1)); done[t] = done[t]|1 :: else fi;
  if :: (KIND(t)&2) && HOMER(w)==s -> assert(!(done[t]&2)); done[t] = done[t]|2 :: else fi;
  if :: (KIND(t)&4) && HOMEX(w)==s -> assert(!(done[t]&4)); done[t] = done[t]|4 :: else fi
}

inline commit(t,s,w) { st[IX(t,s)] = C; fc[IX(t,s)] = (w)+1; post(t,s,w) }
inline abort(t,s,w) { st[IX(t,s)] = A; fa[IX(t,s)] = (w)+1 }

/* the vote on a request of version w */
inline vote(t,s,w) {
  if
  :: OTHER(t,s) -> fa[IX(t,s)] = (w)+1                            /* conflict */
  :: !OTHER(t,s) && PART(t,w)==(1<<s) -> commit(t,s,w)            /* TRANSFER: one entry */
  :: !OTHER(t,s) && PART(t,w)!=(1<<s) -> st[IX(t,s)] = P; fy[IX(t,s)] = (w)+1
#ifndef RICH
  :: !OTHER(t,s) -> abort(t,s,w)                                  /* funds short */
#endif
  fi
}
inline poison(t,s,w) {
  if
  :: OTHER(t,s) -> fa[IX(t,s)] = (w)+1
  :: else -> abort(t,s,w)
  fi
}

#define FREE(t,s) (st[IX(t,s)]==NONE && !(OTHER(t,s) && fa[IX(t,s)]))
#define GOT(m,t,v,s) ((m[(t)*NV+(v)]>>(s))&1)

/* One process per (transfer, shard).  A request counts only if its version is that of the shard's
 * table when it is applied. */
proctype Shard(byte t; byte s) {
end:
  do
  :: atomic { FREE(t,s) && GOT(prep,t,ver[s],s) -> vote(t,s,ver[s]); check(t) }
  :: atomic { FREE(t,s) && GOT(inq,t,ver[s],s) -> poison(t,s,ver[s]); check(t) }
#ifdef BUG_OLDVOTE
  :: atomic { FREE(t,s) && ver[s]==1 && GOT(prep,t,0,s) -> vote(t,s,0); check(t) }
#endif
#ifdef BUG_OLDINQ
  :: atomic { FREE(t,s) && ver[s]==1 && GOT(inq,t,0,s) -> poison(t,s,0); check(t) }
#endif
  /* a shard that has not voted may abort for any shard's ABORTED */
  :: atomic { st[IX(t,s)]==NONE && !OTHER(t,s) && IN(t,ver[s],s) && SOMENO(t) -> abort(t,s,ver[s]); check(t) }
#ifdef CANCEL
  :: atomic { t==0 && st[IX(t,s)]==NONE && ((can[ver[s]]>>s)&1) -> abort(t,s,ver[s]); check(t) }
#ifdef BUG_OLDCANCEL
  :: atomic { t==0 && st[IX(t,s)]==NONE && ver[s]==1 && ((can[0]>>s)&1) -> abort(t,s,0); check(t) }
#endif
#endif
  /* recovery, and FINISH: the participants follow from the records and the shard's present table */
  :: atomic { st[IX(t,s)]==P && ((PART(t,ver[s]) & ~(1<<s)) & ~inq[t*NV+ver[s]]) ->
       inq[t*NV+ver[s]] = inq[t*NV+ver[s]] | (PART(t,ver[s]) & ~(1<<s)) }
  :: atomic { st[IX(t,s)]==P && (ALLYES(t,ver[s]) || ANYC(t,ver[s])) -> commit(t,s,ver[s]); check(t) }
  :: atomic { st[IX(t,s)]==P && ANYNO(t,ver[s]) -> abort(t,s,ver[s]); check(t) }
  od
}

#define SEND(m,t,v,s) atomic { IN(t,v,s) && !GOT(m,t,v,s) && rep[t*NC+c]==0 -> m[(t)*NV+(v)] = m[(t)*NV+(v)] | (1<<(s)) }

proctype Client(byte t; byte c) {
  byte v;
  do
  :: atomic { v < now && rep[t*NC+c]==0 -> v++ }                  /* WRONG_SHARD brings the newer table */
  :: SEND(prep,t,v,0)
  :: SEND(prep,t,v,1)
  :: SEND(prep,t,v,2)
#if NS==4
  :: SEND(prep,t,v,3)
#endif
#ifndef PATIENT
  :: SEND(inq,t,v,0)
  :: SEND(inq,t,v,1)
  :: SEND(inq,t,v,2)
#if NS==4
  :: SEND(inq,t,v,3)
#endif
#endif
  :: atomic { rep[t*NC+c]==0 && (ALLYES(t,v) || ANYC(t,v)) -> rep[t*NC+c] = 1; check(t); break }
  :: atomic { rep[t*NC+c]==0 && ANYNO(t,v) -> rep[t*NC+c] = 2; check(t); break }
  :: atomic { true -> break }                                     /* it dies */
  od;
  v = 0
}

/* SPLIT(k): both sides keep all ids, and a vote where they have an account of it */
inline inherit(t,s,k,from) {
  if
  :: from==P && IN(t,k,s) ->
#ifdef BUG_NOVOTES
       if
       :: s==C1 || s==C2 -> skip
       :: else -> st[IX(t,s)] = NONE                              /* C4 takes the accounts, but no votes */
       fi
#else
       st[IX(t,s)] = P; fy[IX(t,s)] = (k)+1
#endif
  :: from==P && !IN(t,k,s) -> st[IX(t,s)] = A; fa[IX(t,s)] = (k)+1   /* the id stays taken */
#ifndef BUG_NOIDS
  :: from==C -> st[IX(t,s)] = C; fc[IX(t,s)] = (fc[IX(t,s)] -> fc[IX(t,s)] : (k)+1)
  :: from==A -> st[IX(t,s)] = A; fa[IX(t,s)] = (fa[IX(t,s)] -> fa[IX(t,s)] : (k)+1)
#endif
  :: else -> skip
  fi
}
inline split(k,old,new) {
  d_step {
    t_ = 0;
    do
    :: t_ < NT -> was_ = st[IX(t_,old)]; inherit(t_,new,k,was_); inherit(t_,old,k,was_); t_++
    :: else -> break
    od;
    t_ = 0; was_ = 0;
#if defined(TAKEN) && !defined(BUG_FORGET)
    taken = taken | (((taken>>(old))&1)<<(new));
#endif
    ver[old] = k; ver[new] = k; now = k
  }
}

#if NT==1
#define checkall() check(0)
#else
#define checkall() check(0); check(1)
#endif

proctype Tables() {
  byte t_, was_;
end:
  do
  :: atomic { now==0 -> split(1,C1,C4); checkall() }
#if SECOND
  :: atomic { now==1 && ver[SOURCE2]==1 -> split(2,SOURCE2,C5); checkall() }
#endif
#ifdef TAKEN
  :: atomic { !taken && st[IX(0,C1)]==NONE && now==0 -> taken = 1 }
#endif
  /* a shard logs a newer table, which a request, an answer or WRONG_SHARD has brought */
  :: atomic { ver[C1] < now -> ver[C1] = ver[C1]+1 }
  :: atomic { ver[C2] < now -> ver[C2] = ver[C2]+1 }
#if SECOND
  :: atomic { ver[C4] != 0 && ver[C4] < now -> ver[C4] = ver[C4]+1 }
#endif
  od
}

#ifdef CANCEL
proctype Canceller() {                                            /* to every shard that its table has */
  byte v;
  do
  :: atomic { v < now -> v++ }
  :: atomic { can[v]==0 -> can[v] = (v==0 -> 3 : 7) }
  :: atomic { KNOWS(fa[C1],v) && KNOWS(fa[C2],v) && (v==0 || KNOWS(fa[C4],v)) -> told = 1; check(0); break }
  :: atomic { true -> break }
  od;
  v = 0
}
#endif

#ifdef READER
/* A strong read of X at C2 finds transfer 0 prepared.  It may leave the transfer out only after
 * another participant has answered with a linearizable None. */
bit acked;
#ifdef BUG_OLDNONE
#define SAMEVERSION(o) true
#else
#define SAMEVERSION(o) (ver[o]==ver[C2])
#endif
proctype Reader() {
  byte o;
end0:
  atomic { st[IX(0,C2)]==P -> acked = (rep[0]==1 || rep[NC-1]==1) };
  if
  :: o = C1
  :: o = C4
  fi;
end1:
  atomic { IN(0,ver[C2],o) && st[IX(0,o)]==NONE && SAMEVERSION(o) ->
    assert(!acked) }                            /* I5 a read shows what was reported before it began */
}
#endif

/* quiescence: nothing else can take a step */
proctype Monitor() {
  byte t, s;
  timeout ->
  d_step {
    assert(now == NV-1);                                          /* L1 the split ends */
    t = 0;
    do
    :: t < NT ->
       s = 0;
       do
       :: s < NS -> assert(st[IX(t,s)] != P);                     /* L2 nothing stays prepared */
          assert(!IN(t,now,s) || (st[IX(t,s)]==C) == (out[t]==C)); s++   /* L3 all or nothing */
       :: else -> break
       od;
       assert(done[t] == (out[t]==C -> KIND(t) : 0));             /* L4 posted on all accounts or on none */
       s = 0;
       do
       :: s < NC -> assert(rep[t*NC+s]!=1 || out[t]==C); s++      /* L5 reports come true */
       :: else -> break
       od;
       t++
    :: else -> break
    od
#ifdef REACH
    ; probe = (REACH); assert(!probe)
#endif
  }
}

init {
  byte t, s;
  atomic {
    t = 0;
    do
    :: t < NT ->
       s = 0;
       do :: s < NS -> run Shard(t,s); s++ :: else -> break od;
       s = 0;
       do :: s < NC -> run Client(t,s); s++ :: else -> break od;
       t++
    :: else -> break
    od;
    run Tables();
#ifdef CANCEL
    run Canceller();
#endif
#ifdef READER
    run Reader();
#endif
    run Monitor();
    t = 0; s = 0
  }
}

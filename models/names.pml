/* names.pml - the names of the bank's own accounts are recorded once, and alike on all clusters
 * (docs/internals/protocol/settings.md, "Names of the company accounts").
 *
 * Two clusters of a bank below format level 3. Each has a log and one server that stands for
 * whichever is its leader. A server may restart at any moment with either of two lists, and then
 * applies the log again. Two operators run `upgrade finish`, each with either list, and may stop
 * after any step. A payer with either list pays on any cluster. The handshake lets a client reach
 * only servers that have its list.
 *
 * Rules checked:
 *   a. The entry that raises the level also has the leader's list. Recorded names are never replaced.
 *   b. The first cluster is raised first.
 *   c. A server stops when it applies other names than its own, and answers nothing from then on.
 *   d. A leader that has applied no names accepts operations only once it has applied its whole log.
 *
 * Checked: the clusters never record different lists, and a recorded list never changes; a cluster
 *   at level 3 has names; once a cluster has names, no payment under another list enters its log.
 *
 * Left out: Raft; the founding of a bank, where each cluster takes its first leader's list.
 *
 * Faulty: -DBUG_OVERWRITE  a second list replaces the first
 *         -DBUG_APART      the names follow in an entry of their own
 *         -DBUG_PARALLEL   the clusters are raised in any order
 *         -DBUG_UNCHECKED  a server does not compare the recorded names with its own
 *         -DBUG_EARLY      a new leader accepts operations before it has applied its log
 */
#define NONE 0
#define LISTED 1
#define SORTED 2
#define NS 2

bool raised[NS];
byte logged[NS];                /* the names in the log */
byte config[NS] = LISTED;       /* the server's list; NONE: it has stopped */
bool caughtUp[NS] = true;       /* the server has applied its whole log */

inline applyLog(s) {
  caughtUp[s] = true;
#ifndef BUG_UNCHECKED
  if :: logged[s] != NONE && logged[s] != config[s] -> config[s] = NONE :: else fi
#endif
}

inline record(s, own) {
  if
  :: logged[s] == NONE -> logged[s] = own
#ifdef BUG_OVERWRITE
  :: logged[s] != NONE -> assert(logged[s] == own); logged[s] = own
#else
  :: else
#endif
  fi;
  assert(logged[0] == NONE || logged[1] == NONE || logged[0] == logged[1])
}

/* The request enters the log at once. It is answered only by a server that has applied it. */
inline raise(s, own, ok) {
#ifdef BUG_APART
  atomic { config[s] == own -> raised[s] = true }
#endif
  atomic { config[s] == own -> raised[s] = true; record(s, own); applyLog(s); ok = (config[s] == own) }
}

active [2] proctype operator() {
  byte own, first = 0;
  bool ok;
  select(own: LISTED .. SORTED);
#ifdef BUG_PARALLEL
  select(first: 0 .. 1);
#endif
end0:
  raise(first, own, ok);
end1:
  ok;
end2:
  raise(1 - first, own, ok)
}

active proctype payer() {
  byte s;
end:
  do
  :: atomic {
       select(s: 0 .. 1);
       assert(!raised[s] || logged[s] != NONE);
       if
#ifdef BUG_EARLY
       :: config[s] != NONE ->
#else
       :: config[s] != NONE && caughtUp[s] ->
#endif
          assert(logged[s] == NONE || logged[s] == config[s])
       :: else
       fi;
       s = 0
     }
  od
}

active proctype servers() {
  byte s, list;
end:
  do
  :: atomic { select(s: 0 .. 1); select(list: LISTED .. SORTED); config[s] = list; caughtUp[s] = false; s = 0; list = 0 }
  :: atomic { select(s: 0 .. 1); if :: config[s] != NONE -> applyLog(s) :: else fi; s = 0 }
  od
}

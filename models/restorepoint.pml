/* restorepoint.pml - servers that were restored one by one serve only from one backup
 * (docs/internals/protocol/backups.md, "Servers that are restored separately").
 *
 * Two clusters of three servers. Each server has one of two backups, and an operator may restore a
 * waiting one again from backup 0. A server compares the other cluster and then its own, and a
 * crash makes it forget what it has not recorded.
 *
 * Rules checked:
 *   a. A server takes part only after every cluster, including its own, has agreed.
 *   b. A cluster agrees through one confirmed server, or through a majority.
 *   c. A server answers while it waits.
 *
 * Checked: two clusters never serve from different backups. Unless the operator has intervened,
 * neither do two servers. While a backup has a majority everywhere, its servers can proceed.
 *
 * Simplified: the answers of one cluster arrive together. A replacement copies a confirmed server.
 *
 * Faulty: -DBUG_NOWAIT     a server takes part at once
 *         -DBUG_ANYSERVER  one unconfirmed server speaks for its cluster
 *         -DBUG_OTHERS     a server leaves out its own cluster
 *         -DBUG_SILENT     only confirmed servers answer
 */
bit point[6];
bool confirmed[6], intervened;
bit agreed[6]; /* the other cluster has agreed; in memory */

#define own            (me / 3)
#define other          (1 - own)
#define has(s, p)      (point[s] == p)
#define runs(s, p)     (confirmed[s] && has(s, p))
#define having(c, p)   (has(3*c, p) + has(3*c+1, p) + has(3*c+2, p))
#define running(c, p)  (runs(3*c, p) + runs(3*c+1, p) + runs(3*c+2, p))

#if defined(BUG_NOWAIT)
#define agrees(c) true
#elif defined(BUG_ANYSERVER)
#define agrees(c) (having(c, point[me]) >= (c == own -> 2 : 1))
#elif defined(BUG_OTHERS)
#define agrees(c) (c == own || having(c, point[me]) >= 2)
#elif defined(BUG_SILENT)
#define agrees(c) (running(c, point[me]) >= 1)
#else
#define agrees(c) (running(c, point[me]) >= 1 || having(c, point[me]) >= 2)
#endif

proctype server(byte me) {
end:
  do
  :: d_step { !confirmed[me] && agrees(other) -> agreed[me] = 1 }
  :: d_step { agreed[me] -> agreed[me] = 0 } /* crash */
  :: d_step { !confirmed[me] && point[me] == 1 -> point[me] = 0; agreed[me] = 0; intervened = true }
  :: d_step { having(0, point[me]) >= 2 && having(1, point[me]) >= 2 -> assert(agrees(0) && agrees(1)) }
  :: d_step {
       agreed[me] && agrees(own) -> confirmed[me] = true; agreed[me] = 0;
       assert(running(0, 0) < 2 || running(1, 1) < 2);
       assert(running(0, 1) < 2 || running(1, 0) < 2);
       assert(intervened || running(0, 1 - point[me]) + running(1, 1 - point[me]) == 0)
     }
  od
}

init {
  byte s;
  atomic {
    for (s : 0 .. 5) {
      if
      :: point[s] = 0
      :: point[s] = 1
      fi;
      run server(s)
    }
  }
}

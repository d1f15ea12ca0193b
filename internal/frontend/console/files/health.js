// Describes the state of the servers in words.

import { capital, digits, listed, moment } from "./format.js";
import { splitSentence } from "./split.js";

/** How many entries a server may be behind without a warning. Under load it is always a few behind. */
export const farBehind = 1000;

/** @param {api.Server[]} servers */
const names = (servers) => `server${servers.length > 1 ? "s" : ""} ${listed(servers.map((s) => s.server))}`;

/** @param {unknown[]} list */
const are = (list) => (list.length > 1 ? "are" : "is");

/** @param {{cluster: string}[]} clusters */
const clusterNames = (clusters) => listed(clusters.map((c) => c.cluster));

/** @param {api.Server} server */
export const serves = (server) => server.up && !server.note;

/** @param {api.Server} server */
export const answers = (server) => server.up || server.role === "waiting";

/** @param {api.Server} server */
const lacksLeader = (server) => server.up && server.note === "has no contact with a leader";

/**
 * Says why servers do not serve: "Server 4 is down, and server 5 is out of contact with a leader."
 * @param {api.Server[]} servers
 */
function absence(servers) {
  const groups = Object.entries({
    down: servers.filter((s) => !answers(s)),
    "out of contact with a leader": servers.filter(lacksLeader),
    "not ready": servers.filter((s) => answers(s) && !lacksLeader(s)),
  });
  const clauses = groups.filter(([, group]) => group.length).map(([state, group]) => `${names(group)} ${are(group)} ${state}`);
  return `${capital(clauses.join(", and "))}.`;
}

/** @param {api.Server} server */
export const hasDamage = ({ storage }) => Boolean(storage?.history_damage ?? storage?.index_damage ?? storage?.restart_unsafe);

/**
 * Describes how long ago a server last verified all its data.
 * @param {api.Server} server
 */
export function scrubText({ storage }) {
  if (!storage) return "";
  return storage.scrubbed ? `Last complete scrub: within ${Math.floor(storage.scrub_age_ms / 3_600_000) + 1} h` : "No complete scrub yet";
}

/**
 * Adds to a cluster's status which servers are away or behind, and whether the rest are a majority.
 * Added servers do not count until they vote.
 * @param {api.Cluster} cluster
 * @param {boolean} stalled its servers cannot elect a leader, which their status alone does not show
 */
export function assess(cluster, stalled = false) {
  const newest = Math.max(0, ...cluster.servers.map((s) => (s.up ? s.commit : 0)));
  const applied = Math.max(...cluster.servers.map((s) => s.applied));
  const pending = cluster.servers.find((s) => s.applied === applied)?.pending_servers ?? [];
  const voters = cluster.servers.filter((s) => !pending.includes(s.server));
  const serving = voters.filter(serves);
  const ready = voters.filter((s) => serves(s) || lacksLeader(s));
  return {
    ...cluster, newest, voters,
    away: voters.filter((s) => !serves(s)),
    late: serving.filter((s) => newest - s.applied > farBehind),
    majority: ready.length > voters.length / 2 && !stalled,
    mostServe: serving.length > voters.length / 2,
    spare: serving.length - 1 > voters.length / 2,
    led: cluster.servers.some((s) => s.server === cluster.leader && s.up),
  };
}

/**
 * Reports whether a majority of a cluster follows a server that does not answer this client server.
 * @param {{voters: api.Server[]}} cluster
 */
function followsSilentLeader({ voters }) {
  const silent = voters.filter((s) => !answers(s));
  return silent.some(({ server }) => voters.filter((s) => s.up && s.leader === server).length > voters.length / 2);
}

/**
 * Returns when the last backup was taken, or 0 if the servers know of none.
 * @param {api.Status} status
 */
export const lastBackupMs = (status) => Math.max(0, ...status.shards.flatMap((c) => c.servers.map((s) => s.backup_ns ?? 0))) / 1e6;

/**
 * Returns the bank's state in one sentence, and details in another.
 * @param {api.Status} status
 * @param {ReturnType<typeof assess>[]} clusters
 * @returns {{state: "" | "warn" | "no", sentence: string, detail: string}}
 */
export function health(status, clusters = status.shards.map((cluster) => assess(cluster))) {
  const stopped = clusters.filter((c) => !c.majority);
  const electing = clusters.filter((c) => c.majority && !c.led);
  const away = clusters.flatMap((c) => c.away);
  const late = clusters.flatMap((c) => c.late);
  const noted = stopped.flatMap((c) => c.away).filter((s) => s.up && s.note && !lacksLeader(s));
  const alarm = noted.find((s) => s.awaited_servers) ?? noted.at(0); // data may be lost
  const { split } = status;
  const halted = [...stopped, ...electing];
  if (split?.stage === "handover" && halted.length === 1 && halted[0].shard === split.child) {
    return { state: "warn", sentence: splitSentence(split), detail: `They are available once C${split.child} has a leader.` };
  }
  const full = away.filter((s) => s.disk_nearly_full);
  if (full.length && full.length === away.length && !status.broken_links?.length && !electing.length) {
    return { state: stopped.length ? "no" : "warn", sentence: `Disk space is nearly used up on ${names(full)}.`, detail: `${capital(full[0].note ?? "")}.` };
  }
  if (alarm) {
    return { state: "no", sentence: `${clusterNames(stopped)} ${are(stopped)} not serving requests.`, detail: `Server ${alarm.server}: ${alarm.note ?? ""}` };
  }
  const link = status.broken_links?.at(0);
  const broken = link ? `Server ${link.server} cannot reach server ${link.peer} at ${link.addr}. ` : "";
  if (stopped.length === clusters.length) {
    return { state: "no", sentence: "The bank is unavailable: no majority.", detail: `${absence(away)} ${broken}Each cluster needs a majority of its servers.` };
  }
  if (stopped.length) {
    const down = stopped.flatMap((c) => c.away);
    return {
      state: "no", sentence: `${clusterNames(stopped)} ${are(stopped)} unavailable: no majority.`,
      detail: `${absence(down)} ${broken}Accounts on the other clusters can still be read.`,
    };
  }
  if (link) {
    return { state: "no", sentence: broken.trim(), detail: `${capital(link.cause)}. Payments can hang until the network or the address is fixed.` };
  }
  const unreached = electing.filter(followsSilentLeader);
  if (unreached.length) {
    return { state: "no", sentence: `This client server cannot reach the leader of ${clusterNames(unreached)}.`, detail: "The other servers still follow it, so other clients may be served." };
  }
  if (electing.length) {
    return { state: "warn", sentence: `${clusterNames(electing)} ${are(electing)} electing a leader.`, detail: "That takes about a second if a majority of the servers can reach each other." };
  }
  if (away.length) {
    const tight = clusters.filter((c) => c.away.length && !c.spare);
    return {
      state: "warn", sentence: `${absence(away)} The bank is still available.`,
      detail: tight.length ? `${clusterNames(tight)} cannot tolerate another failure.` : "",
    };
  }
  if (late.length) {
    const behind = Math.max(...clusters.flatMap((c) => c.late.map((s) => c.newest - s.applied)));
    return { state: "warn", sentence: `${capital(names(late))} ${are(late)} catching up. The bank is available.`, detail: `${digits(behind)} log entries remain.` };
  }
  const damaged = clusters.flatMap((c) => c.servers).filter(hasDamage);
  if (damaged.length) {
    const lost = damaged.some((s) => s.storage?.lost_blocks);
    return { state: lost ? "no" : "warn", sentence: `Data is damaged on ${names(damaged)}.`, detail: `${capital(status.problems[0])}.` };
  }
  const servers = clusters.flatMap((c) => c.servers).length;
  const voters = clusters.flatMap((c) => c.voters).length;
  const backup = lastBackupMs(status);
  return {
    state: status.problems.length ? "warn" : "",
    sentence: `${status.problems.length ? "Available" : "All is well"}: ${voters} of ${servers} servers${clusters.every((c) => c.spare) ? ", any one may fail" : ""}`,
    detail: split ? splitSentence(split) : status.problems.length ? `${capital(status.problems[0])}.` : backup ? `Last backup: ${moment(backup)}` : "",
  };
}

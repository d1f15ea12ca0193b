// How the bank is, in words. health(status) says it in one sentence for the top of the overview, and in one more.

import { clock, day, digits, listed } from "./page.js";

const number = ["no", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine"];
const count = (n) => number[n] ?? digits(n);
const capital = (text) => text[0].toUpperCase() + text.slice(1);
const names = (servers) => `server${servers.length > 1 ? "s" : ""} ${listed(servers.map((s) => s.server))}`;
const are = (list) => (list.length > 1 ? "are" : "is");

/** How many entries a server may be behind before it is worth a word: under load it is always a few behind. */
export const farBehind = 1000;

/** Looks at one cluster: who serves, who is away, and whether that is a majority. */
export function look(cluster) {
  const newest = Math.max(0, ...cluster.servers.map((s) => (s.up ? s.commit : 0)));
  const serves = (s) => s.up && !s.note;
  const here = cluster.servers.filter(serves);
  return {
    ...cluster, newest,
    away: cluster.servers.filter((s) => !serves(s)),
    late: here.filter((s) => newest - s.applied > farBehind),
    majority: here.length > cluster.servers.length / 2,
    spare: here.length - 1 > cluster.servers.length / 2,
    led: cluster.leader !== null && cluster.servers.some((s) => s.server === cluster.leader && s.up),
  };
}

/** Says when the last backup was taken; "" if the servers know of none. */
function lastBackup(status) {
  const at = Math.max(0, ...status.shards.flatMap((c) => c.servers.map((s) => s.backup_ns ?? 0))) / 1e6;
  return at ? ` Last backup: ${day(at)}, ${clock(at)}.` : "";
}

/** Returns {sentence, more, state}; state is "", "warn" or "no". */
export function health(status) {
  const clusters = status.shards.map(look);
  const still = clusters.filter((c) => !c.majority);
  const electing = clusters.filter((c) => c.majority && !c.led);
  const away = clusters.flatMap((c) => c.away);
  const late = clusters.flatMap((c) => c.late.map((s) => ({ ...s, behind: c.newest - s.applied })));
  const servers = clusters.reduce((n, c) => n + c.servers.length, 0);
  const alarm = still.flatMap((c) => c.away).find((s) => s.up && s.note); // it says why it does not serve: data may be lost
  if (alarm) {
    return { state: "no", sentence: `${listed(still.map((c) => c.cluster))} ${are(still)} not serving requests.`, more: `Server ${alarm.server}: ${alarm.note}` };
  }
  if (still.length === clusters.length) {
    return { state: "no", sentence: "The bank is unavailable. No data is lost.", more: `${capital(names(away))} ${are(away)} down. Each cluster needs a majority of its servers.` };
  }
  if (still.length) {
    const c = still[0];
    const others = clusters.length - still.length;
    return {
      state: "no",
      sentence: `${listed(still.map((c) => c.cluster))} ${are(still)} unavailable. No data is lost.`,
      more: `${capital(names(c.away))} ${are(c.away)} down, so the accounts on ${c.cluster}, including ${c.first_account} to ${c.last_account}, cannot be used. The other ${others > 1 ? "clusters are" : "cluster is"} still available.`,
    };
  }
  if (electing.length) {
    return { state: "warn", sentence: `${listed(electing.map((c) => c.cluster))} ${electing.length > 1 ? "are electing leaders" : "is electing a leader"}.`, more: "An election takes about a second. Transfers wait until it has finished." };
  }
  if (away.length) {
    const tight = clusters.filter((c) => !c.spare);
    const hurt = clusters.filter((c) => c.away.length);
    const c = hurt[0];
    return {
      state: "warn",
      sentence: `${capital(names(away))} ${are(away)} down. The bank is still available.`,
      more: hurt.length === 1
        ? `${c.cluster} is running on ${count(c.servers.length - c.away.length)} of ${count(c.servers.length)} servers.${tight.length ? " Another failure would make it unavailable." : ""}`
        : `${listed(hurt.map((c) => c.cluster))} still have a majority${tight.length === hurt.length ? ", but cannot tolerate another failure." : "."}`,
    };
  }
  if (late.length) {
    return { state: "warn", sentence: `${capital(names(late))} ${are(late)} catching up. The bank is available.`, more: `${digits(Math.max(...late.map((s) => s.behind)))} log entries remain to be applied.` };
  }
  return {
    state: "", sentence: "The bank is healthy.",
    more: `All ${count(servers)} servers are up.${clusters.every((c) => c.spare) ? " Any one of them can be stopped safely." : ""}${lastBackup(status)}`,
  };
}

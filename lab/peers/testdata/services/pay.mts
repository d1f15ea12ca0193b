// A service whose callers make single payments. report_sdks.go describes its input and output.
import { createRequire } from "node:module";
import { json } from "node:stream/consumers";
import { Bank } from "raftbank";

interface Job {
  url: string;
  combine: boolean;
  callers: number;
  warmup: number;
  seconds: number;
  payments: string[];
}

type Fields = [id: string, customer: string, shop: string, amount: string, fee: string, reference: string];
type Pay = (fields: Fields) => Promise<unknown>;

// Only the benchmark itself installs node-postgres, so the type checker cannot import it.
interface Postgres {
  Client: new (url: string) => { connect(): Promise<void>; query(statement: object): Promise<unknown> };
}

const job = (await json(process.stdin)) as Job;
const lines = job.payments.values();

function throughSDK(): Pay {
  const bank = new Bank(job.url, { combineTransfers: job.combine });
  return ([id, customer, shop, amount, fee, reference]) => {
    const parts = [
      { from: customer, to: shop, amount: BigInt(amount) },
      { from: customer, to: "@fees", amount: BigInt(fee) },
    ];
    return bank.transfer(id, { parts, reference });
  };
}

async function throughDriver(caller: number): Promise<Pay> {
  const { Client } = createRequire(import.meta.url)("pg") as Postgres;
  const connection = new Client(job.url);
  await connection.connect();
  const text = "SELECT pay($1, $2, $3, $4, $5, $6, $7)";
  return (fields) => connection.query({ name: "pay", text, values: [...fields, -1 - caller] });
}

async function run(callers: Pay[], seconds: number): Promise<object> {
  const now = () => performance.now() / 1000;
  const latencies: number[] = [];
  const began = now();
  const cpu = process.cpuUsage();
  const repeat = async (pay: Pay) => {
    for (let sent = now(); sent < began + seconds; sent = now()) {
      const line = lines.next();
      if (line.done) throw new Error("the job has too few payments");
      await pay(line.value.split("\t") as Fields);
      latencies.push(now() - sent);
    }
  };
  await Promise.all(callers.map(repeat));
  const { user, system } = process.cpuUsage(cpu);
  return { seconds: now() - began, cpu: (user + system) / 1e6, latencies };
}

const callers = job.url.startsWith("http")
  ? Array<Pay>(job.callers).fill(throughSDK())
  : await Promise.all(Array.from({ length: job.callers }, (_, n) => throughDriver(n)));
const phases = [await run(callers, job.warmup), await run(callers, job.seconds)];
process.stdout.write(JSON.stringify(phases), () => process.exit());

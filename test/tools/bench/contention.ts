// Callers that compete for one resource: `npm run bench -- contention [--json FILE] [--seconds 10] [--rounds 3] [--subjects engine-default,redlock-5,…]
// [--masters 1,5] [--hold MS] [--callers "5 × 10,…"]`. Every client retries ten times, about 200 ms apart.

import { type ChildProcessByStdio, spawn } from "node:child_process";
import { Socket } from "node:net";
import type { Readable, Writable } from "node:stream";
import { startRedisServers } from "../../support/servers/redis-server";
import { median, percentile, rounded, sleep } from "./support/bench";
import { cycle, openSubject, type Subject } from "./support/bench-subjects";
import { benchWords, listOf, numberOf } from "./support/bench-words";

const SUBJECTS = ["engine-default", "engine-default-fair", "redlock-5", "redlock-4", "sesamecare", "redis-kit"];
const RESOURCE = "bench:contended:";
/** Requests that a grant needs on each node: one to acquire and one to release. */
const REQUESTS_NEEDED = 2;
/** Otherwise five processes would compete with their compilers for the cores. */
const WARM_UP_LOCKS = 1000;
/** Clients that have just connected are not compared with each other: they begin together, so long after the last of them, milliseconds. */
const SETTLE_MS = 1000;
/** A worker that has not ended so long after its time is stuck, milliseconds. */
const GRACE_MS = 30_000;

/** The callers of one process, and their pause between a release and the next call. */
interface Load {
  /** Of each lock. */
  readonly callers: number;
  /** Instances of the library, with connections of their own. The callers are divided among them. */
  readonly instances: number;
  readonly locks: number;
  readonly holdMs: number;
  readonly pauseMs: number;
}

interface Setting extends Load {
  readonly name: string;
  readonly processes: number;
  /** Another process, which always uses redlock 5. */
  readonly guest?: Load;
}

const BUSY = { instances: 1, locks: 1, holdMs: 10, pauseMs: 0 };
/** Several locks give more samples. More guests at one lock would keep it from being busy. */
const VISITED = { ...BUSY, processes: 1, locks: 6, guest: { ...BUSY, callers: 4, locks: 6, holdMs: 1, pauseMs: 1500 } };

const SETTINGS: readonly Setting[] = [
  { name: "1 × 50", processes: 1, callers: 50, ...BUSY },
  { name: "5 × 10", processes: 5, callers: 10, ...BUSY },
  { name: "5 × 1", processes: 5, callers: 1, ...BUSY },
  { name: "5 × 10 apart", processes: 5, callers: 10, ...BUSY, instances: 10 },
  { name: "2 with pauses", ...VISITED, callers: 2, holdMs: 20, pauseMs: 10 },
  { name: "10 without", ...VISITED, callers: 10 },
];

interface Row {
  readonly subject: string;
  readonly masters: number;
  readonly callers: string;
  /** Of the grants that would be possible if taking and giving back took no time. From measured holds, since a timer errs by up to a millisecond. */
  readonly share: number;
  /** Jain's index of the processes' grants: 1 = all alike. */
  readonly jain: number;
  readonly p99WaitMs: number;
  /** Share of the calls that gave up. */
  readonly failed: number;
  /** Requests for the resource per node, beyond one acquire and one release. Joining a queue counts. */
  readonly wastedPerGrant: number;
  readonly guestCalls: number | null;
  readonly guestGranted: number | null;
}

/** What a worker process is to do. */
interface Task extends Load {
  readonly subject: string;
  readonly servers: readonly { readonly url: string; readonly port: number }[];
  readonly forMs: number;
}

/** What became of one client. */
interface Result {
  readonly grants: number;
  readonly heldMs: number;
  readonly waitsMs: readonly number[];
  readonly failed: number;
  /** Granted and given back when the time was over. */
  readonly late: number;
}

/** What a worker process prints. */
interface Report {
  readonly results: readonly Result[];
  readonly requests: number;
}

/** @returns a row per number of masters, setting and subject: medians of the rounds, and the sums of the guest's calls */
export async function run(words: readonly string[]): Promise<readonly Row[]> {
  const given = benchWords(words, ["--seconds", "--rounds", "--subjects", "--masters", "--callers", "--hold"]);
  const forMs = numberOf(given, "--seconds", 10) * 1000;
  const names = listOf(
    given,
    "--callers",
    SETTINGS.map(({ name }) => name),
  );
  const rows: Row[] = [];
  for (const masters of listOf(given, "--masters", ["1", "5"]).map(Number))
    for (const setting of SETTINGS.filter(({ name }) => names.includes(name))) {
      const subjects = listOf(given, "--subjects", SUBJECTS).filter(
        (subject) => setting.guest === undefined || /^(engine-default|redlock-5)$/.test(subject),
      );
      const holdMs = numberOf(given, "--hold", setting.holdMs);
      const played: Row[] = [];
      // In turn, since the speed of a shared machine changes within minutes.
      for (let round = 0; round < numberOf(given, "--rounds", 3); round += 1)
        for (const subject of subjects) played.push(await play(subject, masters, { ...setting, holdMs }, forMs));
      for (const first of played.slice(0, subjects.length))
        rows.push(
          combine(
            first,
            played.filter(({ subject }) => subject === first.subject),
          ),
        );
    }
  return rows;
}

function combine(first: Row, rounds: readonly Row[]): Row {
  const figures = ["share", "jain", "p99WaitMs", "failed", "wastedPerGrant"] as const;
  const total = (name: "guestCalls" | "guestGranted"): number | null =>
    first[name] === null ? null : sum(rounds.map((row) => row[name] ?? 0));
  return {
    ...first,
    ...Object.fromEntries(figures.map((name) => [name, median(rounds.map((row) => row[name]))])),
    guestCalls: total("guestCalls"),
    guestGranted: total("guestGranted"),
  };
}

async function play(subject: string, masters: number, setting: Setting, forMs: number): Promise<Row> {
  const { servers, stop } = await startRedisServers(masters);
  try {
    const { name, processes, guest, ...load } = setting;
    const task: Task = { subject, servers: servers.map(({ url, port }) => ({ url, port })), forMs, ...load };
    const workers = Array.from({ length: processes }, () => new Worker(task));
    if (guest !== undefined) workers.push(new Worker({ ...task, ...guest, subject: "redlock-5" }));
    await Promise.all(workers.map((worker) => worker.isReady));
    await sleep(SETTLE_MS);
    const reports = await Promise.all(workers.map((worker) => worker.contend()));
    const visited = reports.splice(processes);
    const count = (some: readonly Report[], field: "grants" | "heldMs" | "failed" | "late"): number =>
      sum(some.flatMap(({ results }) => results.map((result) => result[field])));
    const grants = reports.map((report) => count([report], "grants"));
    const granted = sum(grants);
    const waitsMs = reports.flatMap(({ results }) => results.flatMap((result) => result.waitsMs));
    // Clients that wait at the end still get the lock, and their calls are counted.
    const requests = sum(reports.map((report) => report.requests)) / (granted + count(reports, "late"));
    const guestCalls = count(visited, "grants") + count(visited, "failed");
    return {
      subject,
      masters,
      callers: name,
      share: rounded(count(reports, "heldMs") / load.locks / forMs, 2),
      jain: rounded(granted ** 2 / (processes * sum(grants.map((each) => each ** 2))), 2),
      p99WaitMs: rounded(percentile(waitsMs, 0.99), 0),
      failed: rounded(count(reports, "failed") / (granted + count(reports, "failed")), 3),
      wastedPerGrant: rounded(requests / masters - REQUESTS_NEEDED, 2),
      guestCalls: guest === undefined ? null : guestCalls,
      guestGranted: guest === undefined ? null : count(visited, "grants"),
    };
  } finally {
    await stop();
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((all, each) => all + each, 0);
}

/**
 * Counts how often this process sends the resource's key to a server. That is the same for a plain command,
 * a script and an entry of a batch, and leaves out health checks.
 *
 * @returns reads the count
 */
function countRequests(): () => number {
  const argument = `\r\n${RESOURCE}`;
  const { write } = Socket.prototype;
  let count = 0;
  Socket.prototype.write = function (this: Socket, ...args: unknown[]): boolean {
    count += String(args[0]).split(argument).length - 1;
    return Reflect.apply(write, this, args);
  };
  return () => count;
}

/** `work` of this very file in a process of its own. */
class Worker {
  readonly isReady: Promise<void>;
  readonly #task: Task;
  readonly #child: ChildProcessByStdio<Writable, Readable, null>;
  #printed = "";

  constructor(task: Task) {
    this.#task = task;
    const script = `import(${JSON.stringify(import.meta.url)}).then((bench) => bench.work(${JSON.stringify(task)}))`;
    this.#child = spawn(process.execPath, ["-e", script], { stdio: ["pipe", "pipe", "inherit"] });
    this.isReady = new Promise((resolve, reject) => {
      this.#child.stdout.on("data", (text: Buffer) => {
        this.#printed += text;
        resolve();
      });
      this.#child.once("close", () => reject(new Error(`a worker with ${task.subject} never began`)));
    });
  }

  async contend(): Promise<Report> {
    const deadline = setTimeout(() => this.#child.kill("SIGKILL"), this.#task.forMs + GRACE_MS);
    this.#child.stdin.end("begin\n");
    await new Promise((resolve) => this.#child.once("close", resolve));
    clearTimeout(deadline);
    const [, results] = this.#printed.split("\n");
    if (!results) throw new Error(`a worker with ${this.#task.subject} never ended`);
    return JSON.parse(results) as Report;
  }
}

/** Waits for the start message, then contends and prints the result of each client. */
export async function work({ subject, servers, forMs, ...load }: Task): Promise<void> {
  const { callers, instances, locks, holdMs, pauseMs } = load;
  const open = async (_: unknown, index: number): Promise<Subject> => {
    const opened = await openSubject(subject, servers, { retries: true });
    for (let count = 0; count < WARM_UP_LOCKS / instances; count += 1)
      await cycle(opened, `bench:${process.pid}:${index}`);
    return opened;
  };
  const opened = await Promise.all(Array.from({ length: instances }, open));
  process.stdout.write("ready\n");
  await new Promise((resolve) => process.stdin.once("data", resolve));
  const requests = countRequests();
  const startedAt = performance.now();
  const contend = async ({ take }: Subject, lock: number): Promise<Result> => {
    const waitsMs: number[] = [];
    let failed = 0;
    let late = 0;
    let heldMs = 0;
    while (performance.now() - startedAt < forMs) {
      // Random, so that the callers with long pauses do not stay in step.
      if (pauseMs > 0) await sleep(pauseMs > 100 ? 2 * pauseMs * Math.random() : pauseMs);
      const askedAt = performance.now();
      const release = await take(RESOURCE + lock).catch(() => null);
      // Locks that are granted after the end do not count.
      const isInTime = performance.now() - startedAt < forMs;
      if (release === null) failed += isInTime ? 1 : 0;
      else if (isInTime) waitsMs.push(performance.now() - askedAt);
      if (release === null) continue;
      if (!isInTime) late += 1;
      const grantedAt = performance.now();
      if (isInTime) await sleep(holdMs);
      heldMs += performance.now() - grantedAt;
      await release().catch(() => {
        failed += 1;
      });
    }
    return { grants: waitsMs.length, heldMs, waitsMs, failed, late };
  };
  const calls = opened.flatMap((each) =>
    Array.from({ length: (callers / instances) * locks }, (_, index) => contend(each, index % locks)),
  );
  const results = await Promise.all(calls);
  process.stdout.write(JSON.stringify({ results, requests: requests() } satisfies Report), () => process.exit());
}

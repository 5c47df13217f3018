// What the packaged commands and the restart check cost, each against the least that its work takes:
// `npm run bench -- direct [--rows start,locks,api] [--rounds 5] [--locks 10000] [--holds 50000]`
// `--rows growth` shows what many stored holds, and many locks, add to a command.

import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { resourceIdOf } from "@/lib/contract";
import { createReleasedHold, storeHolds } from "../../support/fakes/stored-holds";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { withCleanup } from "./frameworks/rig";
import { type BenchRow, median, rounded } from "./support/bench";
import { benchWords, listOf, numberOf } from "./support/bench-words";
import { bundleCommandLine } from "./support/bundle-command-line";
import { serveApi } from "./support/serve-api";

const DAY_MS = 24 * 3_600_000;
const SERVICES = "shop mail search billing ledger export crm stock media auth chat maps ads docs".split(" ");
const KINDS = "order user cart invoice report batch page item task file team plan quote refund".split(" ");
const FAMILIES = SERVICES.flatMap((service) => KINDS.map((kind) => `lock:${service}:${kind}`));
const HELD = nameLock(0);
const RUN = ["run", "--lock", "lock:shop:order:1", "--", "true"];
const PLAIN_CLIENT = "test/tools/bench/support/plain-client.cjs";
const REQUESTS_PER_ROUND = 20;

interface Usage {
  readonly ms: number;
  readonly cpuMs: number;
}

type Work = () => Promise<Usage>;
type Settings = Readonly<Record<string, string>>;

/** @returns a row per comparison */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--rows", "--rounds", "--holds", "--locks"]);
  const wanted = listOf(given, "--rows", ["start", "locks", "api"]);
  const rounds = numberOf(given, "--rounds", 5);
  const holds = numberOf(given, "--holds", 50_000);
  const locks = numberOf(given, "--locks", 10_000);
  const program = await bundleCommandLine();
  const rows: BenchRow[] = [];
  const compare = async (work: string, own: Work, against: string, base: Work): Promise<void> => {
    rows.push({ work, against, ...(await measureInTurn(own, base, rounds)) });
  };
  await withCleanup(async (defer) => {
    const folder = mkdtempSync(join(tmpdir(), "redlock-bench-"));
    defer(() => rmSync(folder, { recursive: true, force: true }));
    const { servers, stop } = await startRedisServers(6);
    defer(stop);
    const [few, many] = [await takeLocks(servers.slice(0, 3), 1), await takeLocks(servers.slice(3), locks)];
    const base = { HOME: folder, REDLOCK_NODES: few, REDLOCK_DATA_DIR: join(folder, "empty") };
    await storeHolds(base.REDLOCK_DATA_DIR, []);
    const node =
      (args: string[], settings: Settings = {}): Work =>
      () =>
        runNode(args, { ...base, ...settings });
    const command = (args: string[], settings?: Settings): Work => node([program, ...args], settings);
    const withLocks = { REDLOCK_NODES: many };
    const load = `${locks.toLocaleString("en-US")} locks`;

    if (wanted.includes("start")) {
      await compare("run -- true", command(RUN), "one ioredis command", node([PLAIN_CLIENT, "ping", few]));
      await compare("--version", command(["--version"]), "node -e 0", node(["-e", "0"]));
    }
    if (wanted.includes("locks")) {
      const read = node([PLAIN_CLIENT, "read", many]);
      await compare(`can-restart, ${load}`, command(["can-restart", "n1"], withLocks), "reading the keys", read);
      await compare(
        `list --limit 10, ${load}`,
        command(["list", "--limit", "10"], withLocks),
        "reading the keys",
        read,
      );
    }
    if (wanted.includes("growth")) {
      const withHolds = { REDLOCK_DATA_DIR: join(folder, "full") };
      await storeHolds(withHolds.REDLOCK_DATA_DIR, createHolds(holds));
      for (const args of [["nodes"], ["show", HELD], RUN])
        await compare(
          `${args[0]}, ${holds.toLocaleString("en-US")} holds`,
          command(args, withHolds),
          "no hold",
          command(args),
        );
      for (const args of [["clients"], ["holder", createToken(0)]])
        await compare(`${args[0]}, ${load}`, command(args, withLocks), "one lock", command(args));
    }

    // Last, since the console uses CPU time from now on.
    const url = await serveApi({ REDLOCK_NODES: few, REDLOCK_DATA_DIR: join(folder, "console") }, defer);
    if (wanted.includes("start"))
      await compare("show --url", command(["show", HELD, "--url", url]), "node -e 0", node(["-e", "0"]));
    if (wanted.includes("api")) {
      await takeLocks(servers.slice(0, 3), locks);
      await until(async () => (await get(url, "locks?limit=1")).total === locks, "the list of locks", 60_000);
      const check = async (): Promise<void> => {
        const { nodes } = await get(url, "cluster/can-restart?node=n1");
        if (nodes[0].answer !== "yes") throw new Error(nodes[0].summary);
      };
      const readLock = (): Promise<unknown> => get(url, `locks/${resourceIdOf(HELD)}`);
      await compare(
        `can-restart by API, ${load}`,
        () => repeat(check),
        "reading one lock",
        () => repeat(readLock),
      );
    }
  });
  return rows;
}

/** Medians, without a first round that fills the caches. */
async function measureInTurn(own: Work, base: Work, rounds: number): Promise<BenchRow> {
  const pairs: (readonly [Usage, Usage])[] = [];
  for (let round = 0; round <= rounds; round += 1) pairs.push([await own(), await base()]);
  const findMedian = (side: 0 | 1, key: keyof Usage): number => median(pairs.slice(1).map((pair) => pair[side][key]));
  return {
    timeMs: rounded(findMedian(0, "ms")),
    baseTimeMs: rounded(findMedian(1, "ms")),
    ratio: rounded(findMedian(0, "ms") / findMedian(1, "ms")),
    cpuMs: rounded(findMedian(0, "cpuMs")),
    baseCpuMs: rounded(findMedian(1, "cpuMs")),
    cpuRatio: rounded(findMedian(0, "cpuMs") / findMedian(1, "cpuMs")),
  };
}

function nameLock(index: number): string {
  return `${FAMILIES[index % FAMILIES.length]}:${index}`;
}

function createToken(index: number): string {
  return hash("md5", String(index));
}

function createHolds(count: number) {
  const from = Date.now() - DAY_MS;
  return Array.from({ length: count }, (_, index) =>
    createReleasedHold(nameLock(index), from + Math.floor((index * DAY_MS) / count), 200 + (index % 700)),
  );
}

/** @returns the value of `REDLOCK_NODES` */
async function takeLocks(servers: readonly TestServer[], count: number): Promise<string> {
  // One expiry for all nodes, as if a client had written to them at once.
  const expiresAt = Date.now() + DAY_MS / 24;
  await Promise.all(
    servers.map(({ client }) => {
      const pipeline = client.pipeline();
      for (let index = 0; index < count; index += 1)
        pipeline.set(nameLock(index), createToken(index), "PXAT", expiresAt, "NX");
      return pipeline.exec();
    }),
  );
  return servers.map(({ url }, index) => `${url}#n${index + 1}`).join();
}

/** Bash measures the process, since a module for that would slow its start. @throws Error if it fails */
async function runNode(args: readonly string[], settings: Settings): Promise<Usage> {
  const env = { NODE_ENV: "production", PATH: process.env.PATH, TIMEFORMAT: "%3R %3U %3S", ...settings } as const;
  const { stderr } = await promisify(execFile)("bash", ["-c", 'time "$@"', "bash", process.execPath, ...args], { env });
  const [real = 0, user = 0, system = 0] = stderr.trimEnd().split(/\s/).slice(-3).map(Number);
  return { ms: 1000 * real, cpuMs: 1000 * (user + system) };
}

/** The mean of several requests. Their CPU time includes the client's, which is in the console's process. */
async function repeat(request: () => Promise<unknown>): Promise<Usage> {
  const [startedAt, cpu] = [performance.now(), process.cpuUsage()];
  for (let count = 0; count < REQUESTS_PER_ROUND; count += 1) await request();
  const { user, system } = process.cpuUsage(cpu);
  return {
    ms: (performance.now() - startedAt) / REQUESTS_PER_ROUND,
    cpuMs: (user + system) / 1000 / REQUESTS_PER_ROUND,
  };
}

async function get(url: string, path: string) {
  const response = await fetch(`${url}/api/v1/${path}`);
  if (!response.ok) throw new Error(await response.text());
  return (await response.json()).data;
}

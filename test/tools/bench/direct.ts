// What many stored holds, and many locks, add to the cost of a direct command:
// `npm run bench -- direct [--rounds 5] [--holds 50000] [--locks 10000]`

import { execFile } from "node:child_process";
import { hash } from "node:crypto";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createReleasedHold, storeHolds } from "../../support/fakes/stored-holds";
import { startRedisServers, type TestServer } from "../../support/servers/redis-server";
import { type BenchRow, median, rounded } from "./support/bench";
import { benchWords, numberOf } from "./support/bench-words";
import { bundleCommandLine } from "./support/bundle-command-line";

const DAY_MS = 24 * 3_600_000;
const SERVICES = "shop mail search billing ledger export crm stock media auth chat maps ads docs".split(" ");
const KINDS = "order user cart invoice report batch page item task file team plan quote refund".split(" ");
const FAMILIES = SERVICES.flatMap((service) => KINDS.map((kind) => `lock:${service}:${kind}`));
const HELD = "lock:shop:order:0";
/** Loaded into each command. It prints the usage of that process at its exit. */
const REPORT_USAGE =
  "data:text/javascript,process.on('exit', () => console.error('usage', JSON.stringify(process.resourceUsage())))";

interface Usage {
  readonly cpuSeconds: number;
  readonly memoryMb: number;
}

/** The settings of a command. */
type Setup = Readonly<Record<"REDLOCK_NODES" | "REDLOCK_DATA_DIR", string>>;

/** @returns a row per command */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const given = benchWords(words, ["--rounds", "--holds", "--locks"]);
  const rounds = numberOf(given, "--rounds", 5);
  const holds = numberOf(given, "--holds", 50_000);
  const locks = numberOf(given, "--locks", 10_000);
  const program = await bundleCommandLine();
  const folder = mkdtempSync(join(tmpdir(), "redlock-bench-"));
  const { servers, stop } = await startRedisServers(6);
  try {
    const base = { REDLOCK_NODES: await takeLocks(servers.slice(0, 3), 1), REDLOCK_DATA_DIR: join(folder, "empty") };
    const withLocks = { ...base, REDLOCK_NODES: await takeLocks(servers.slice(3), locks) };
    const withHolds = { ...base, REDLOCK_DATA_DIR: join(folder, "full") };
    await storeHolds(base.REDLOCK_DATA_DIR, []);
    const from = Date.now() - DAY_MS;
    const stored = Array.from({ length: holds }, (_, index) =>
      createReleasedHold(nameLock(index), from + Math.floor((index * DAY_MS) / holds), 200 + (index % 700)),
    );
    await storeHolds(withHolds.REDLOCK_DATA_DIR, stored);

    const compare = async (command: readonly string[], load: string, loaded: Setup): Promise<BenchRow> => {
      const [plain, large]: [Usage[], Usage[]] = [[], []];
      for (let round = 0; round < rounds; round += 1) {
        plain.push(await measure(program, command, base));
        large.push(await measure(program, command, loaded));
      }
      const [baseCpuSeconds = 0, cpuSeconds = 0] = [plain, large].map((all) => median(all.map((u) => u.cpuSeconds)));
      const [baseMemoryMb = 0, memoryMb = 0] = [plain, large].map((all) => median(all.map((u) => u.memoryMb)));
      return {
        command: command[0] ?? "",
        load,
        baseCpuSeconds: rounded(baseCpuSeconds, 2),
        cpuSeconds: rounded(cpuSeconds, 2),
        times: rounded(cpuSeconds / baseCpuSeconds, 2),
        baseMemoryMb: rounded(baseMemoryMb, 0),
        memoryMb: rounded(memoryMb, 0),
      };
    };
    const rows: BenchRow[] = [];
    for (const command of [["nodes"], ["show", HELD], ["run", "--lock", "lock:shop:order:1", "--", "true"]])
      rows.push(await compare(command, `${holds.toLocaleString("en-US")} holds`, withHolds));
    for (const command of [["clients"], ["holder", createToken(0)], ["list", "--limit", "10"]])
      rows.push(await compare(command, `${locks.toLocaleString("en-US")} locks`, withLocks));
    return rows;
  } finally {
    await stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function nameLock(index: number): string {
  return `${FAMILIES[index % FAMILIES.length]}:${index}`;
}

function createToken(index: number): string {
  return hash("md5", String(index));
}

/** @returns the value of `REDLOCK_NODES` */
async function takeLocks(servers: readonly TestServer[], count: number): Promise<string> {
  for (const { client } of servers) {
    const pipeline = client.pipeline();
    for (let index = 0; index < count; index += 1) pipeline.set(nameLock(index), createToken(index), "EX", 3600);
    await pipeline.exec();
  }
  return servers.map(({ url }, index) => `${url}#n${index + 1}`).join();
}

/** @throws Error if the command fails, since its cost would then mean nothing */
function measure(program: string, command: readonly string[], setup: Setup): Promise<Usage> {
  const env = { NODE_ENV: "production", PATH: process.env.PATH, ...setup } as const;
  return new Promise((resolve, reject) => {
    execFile(process.execPath, ["--import", REPORT_USAGE, program, ...command], { env }, (error, _, printed) => {
      if (error !== null) return reject(error);
      const usage: NodeJS.ResourceUsage = JSON.parse(printed.slice(printed.lastIndexOf("usage ") + "usage ".length));
      resolve({ cpuSeconds: (usage.userCPUTime + usage.systemCPUTime) / 1e6, memoryMb: usage.maxRSS / 1024 });
    });
  });
}

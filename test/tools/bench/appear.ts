// How soon very many new locks are listed, and what other requests wait meanwhile: `npm run bench -- appear [--json FILE] [LOCKS]`

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { getCluster, getConsole } from "@/lib/server";
import { openInstance } from "@/lib/server/boot";
import { callApi } from "../../support/console/api";
import { type BenchRow, percentile, rounded, sleep } from "./support/bench";

/** A request is made so long after the answer to the one before, milliseconds. */
const REQUEST_EVERY_MS = 100;
const GIVE_UP_AFTER_MS = 300_000;

/** Plain Node in a process of its own: takes a thousand locks at a time on all nodes, and waits for the replies (+OK) as clients do. */
const WRITER = `
const { randomBytes } = require("crypto");
const [ports, locks] = JSON.parse(process.argv[1]);
const sockets = ports.map((port) => require("net").connect(port, "127.0.0.1"));
const write = (socket, text, replies) => new Promise((resolve) => {
  let left = 5 * replies;
  const read = (data) => { left -= data.length; if (left <= 0) { socket.off("data", read); resolve(); } };
  socket.on("data", read).write(text);
});
(async () => {
  for (let from = 0; from < locks; from += 1000) {
    let text = "";
    const to = Math.min(locks, from + 1000);
    for (let n = from; n < to; n += 1)
      text += "SET appear:" + String(n).padStart(6, "0") + " " + randomBytes(20).toString("hex") + " NX PX 3600000\\r\\n";
    await Promise.all(sockets.map((socket) => write(socket, text, to - from)));
  }
  for (const socket of sockets) socket.destroy();
})();
`;

interface Counts {
  readonly [verdict: string]: number;
}

/** Asks for one filtered page. @returns how many locks are listed, and milliseconds since the request was due */
async function ask(dueAt: number): Promise<{ readonly counts: Counts; readonly tookMs: number }> {
  const response = await callApi("locks?q=appear:000&limit=50");
  const { data } = JSON.parse(await response.text());
  return { counts: data.counts, tookMs: performance.now() - dueAt };
}

/** @param words how many locks, 100,000 when not given */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const locks = Number(words.find((word) => /^\d+$/.test(word)) ?? 100_000);
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-bench-data-"));
  process.env.REDLOCK_DATA_DIR = dataDir;
  process.env.REDLOCK_LOG_LEVEL = "error";
  await openInstance();
  const runtime = await getCluster();
  try {
    await sleep(2000);
    const ports = runtime.status().nodes.map(({ address }) => Number(address.slice(address.lastIndexOf(":") + 1)));
    const cpuBefore = process.cpuUsage();
    const startedAt = performance.now();
    let writtenMs = Number.NaN;
    spawn(process.execPath, ["-e", WRITER, JSON.stringify([ports, locks])], { stdio: "inherit" }).once("close", () => {
      writtenMs = performance.now() - startedAt;
    });
    const waits: number[] = [];
    let sharePerTenSeconds: number | null = null;
    for (let held = 0; held < locks;) {
      const dueAt = performance.now() + REQUEST_EVERY_MS;
      await sleep(REQUEST_EVERY_MS);
      const { counts, tookMs } = await ask(dueAt);
      held = counts.held ?? 0;
      waits.push(tookMs);
      const sinceMs = performance.now() - startedAt;
      if (sinceMs > 10_000) sharePerTenSeconds ??= (100 * held) / locks;
      if (sinceMs > GIVE_UP_AFTER_MS) throw new Error(`only ${held} locks are listed as held`);
    }
    const { user, system } = process.cpuUsage(cpuBefore);
    const row = {
      what: "new locks on five nodes at once",
      locks,
      "all written after, s": rounded(writtenMs / 1000),
      "all listed after, s": rounded((performance.now() - startedAt) / 1000),
      "listed after 10 s, %": rounded(sharePerTenSeconds ?? 100),
      "console CPU, s": rounded((user + system) / 1e6),
      "a filtered page meanwhile p50, ms": rounded(percentile(waits, 0.5)),
      "p99, ms": rounded(percentile(waits, 0.99)),
    };
    console.info(JSON.stringify(row));
    return [row];
  } finally {
    await (await getConsole()).shutdown();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

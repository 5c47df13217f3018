// What 50 open pages cost while both cores have other things to do: `npm run bench -- busy [--json FILE] [LOCKS]`

import { spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { availableParallelism, tmpdir } from "node:os";
import { join } from "node:path";
import { LockStore } from "@/lib/locks/diagnose/lock-store";
import { getCluster, getConsole } from "@/lib/server";
import { openInstance } from "@/lib/server/boot";
import { callApi } from "../../support/console/api";
import { startRedisServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";
import { type BenchRow, rounded, sleep } from "./support/bench";
import { startChanger } from "./support/bench-changer";
import { fill } from "./support/bench-mirror";

const PAGES = 50;
const CHANGES_PER_SECOND = 200;
const FOR_MS = 15_000;

/** Counts every lock that is looked at. */
function countJudgements(): () => number {
  let judged = 0;
  const { judge } = LockStore.prototype;
  LockStore.prototype.judge = function (...given) {
    judged += 1;
    return judge.apply(this, given);
  };
  return () => judged;
}

/** An open page. @returns bytes received so far, and what ends it */
async function open(): Promise<{ readonly bytes: () => number; readonly close: () => Promise<void> }> {
  const { body } = await callApi("events");
  if (body === null) throw new Error("the event stream has no body");
  const reader = body.getReader();
  let bytes = 0;
  const read = async () => {
    for (let part = await reader.read(); !part.done; part = await reader.read()) bytes += part.value.length;
  };
  const reading = read();
  return { bytes: () => bytes, close: () => reader.cancel().then(() => reading) };
}

/** @param words how many locks, 2,000 when not given */
export async function run(words: readonly string[]): Promise<readonly BenchRow[]> {
  const locks = Number(words.find((word) => /^\d+$/.test(word)) ?? 2000);
  const { servers, stop } = await startRedisServers(3);
  const dataDir = mkdtempSync(join(tmpdir(), "redlock-bench-data-"));
  process.env.REDLOCK_NODES = servers.map(({ url }) => url).join(",");
  process.env.REDLOCK_DATA_DIR = dataDir;
  process.env.REDLOCK_LOG_LEVEL = "error";
  await fill(servers, locks, 0);
  const judged = countJudgements();
  await openInstance();
  const runtime = await getCluster();
  const busy = Array.from({ length: availableParallelism() }, () => spawn(process.execPath, ["-e", "for(;;);"]));
  try {
    await until(() => runtime.inventory.progress.scan().complete === servers.length, "everything to be read", 60_000);
    const pages = await Promise.all(Array.from({ length: PAGES }, open));
    const stopChanging = startChanger(
      servers.map(({ port }) => port),
      CHANGES_PER_SECOND,
    );
    await sleep(3000);
    const bytes = () => pages.reduce((sum, page) => sum + page.bytes(), 0);
    const [bytesBefore, judgedBefore, startedAt] = [bytes(), judged(), performance.now()];
    await sleep(FOR_MS);
    const seconds = (performance.now() - startedAt) / 1000;
    const row = {
      what: `${PAGES} pages, ${CHANGES_PER_SECOND} changes a second, every core busy`,
      locks,
      kilobytesPerPageAndSecond: rounded((bytes() - bytesBefore) / seconds / PAGES / 1000),
      judgedPerSecond: Math.round((judged() - judgedBefore) / seconds),
    };
    console.info(JSON.stringify(row));
    await stopChanging();
    await Promise.all(pages.map(({ close }) => close()));
    return [row];
  } finally {
    for (const child of busy) child.kill();
    await (await getConsole()).shutdown();
    await stop();
    rmSync(dataDir, { recursive: true, force: true });
  }
}

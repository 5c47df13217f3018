// A night in a minute: nodes die, locks hang, people act, and the console itself is killed and restarted. The page must have every event at its time.

import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, type Page } from "@playwright/test";
import type { History, HistoryEvent } from "@/lib/contract";
import { test } from "../../support/browser/one-page";
import { openPage } from "../../support/browser/open-page";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { startRedisServers, type TestServers } from "../../support/servers/redis-server";
import { until } from "../../support/until";

/** Measurements are so far apart, milliseconds: a console that is killed was last seen up to so long before. */
const BUCKET_MS = 10_000;
const ROUNDS = 4;
const REASON = "its worker is gone";

/** What the test did, and between which times the page must show it. */
interface Done {
  readonly row: RegExp;
  readonly from: number;
  readonly to: number;
}

const folder = mkdtempSync(join(tmpdir(), "redlock-night-"));
let servers: TestServers;
let running: RunningConsole;
let port: string | null = null;
/** When the present console was ready. */
let readyAt = 0;
const done: Done[] = [];

test.beforeAll(async () => {
  servers = await startRedisServers(3);
  await start();
});

test.afterAll(async () => {
  await running?.stop();
  await servers?.stop();
  rmSync(folder, { recursive: true, force: true });
});

/** Starts a console on the same store and port as before. */
async function start() {
  const nodes = servers.servers.map(({ url }, index) => `${url}#${"abc"[index]}`).join(",");
  running = await startConsole({ REDLOCK_NODES: nodes, REDLOCK_DATA_DIR: folder, ...(port && { PORT: port }) });
  port = new URL(running.url).port;
  await until(async () => (await running.cluster()).voting === 3, "all nodes to vote");
  readyAt = Date.now();
}

const events = async () => (await running.get<History>("/api/v1/history")).events;

/** Does something and waits until the history has it. It happened in between. */
async function expectEvent(row: RegExp, act: () => Promise<unknown>, isIt: (event: HistoryEvent) => boolean) {
  const from = Date.now();
  await act();
  await until(async () => (await events()).some((event) => event.at >= from && isIt(event)), `${row}`);
  done.push({ row, from, to: Date.now() });
}

async function stopTwoNodes() {
  const [, b, c] = servers.servers;
  await expectEvent(
    /node.*Node b/,
    async () => b?.kill(),
    (event) => event.kind === "node" && event.node === "b",
  );
  await expectEvent(
    /outage.*no quorum/,
    async () => c?.kill(),
    ({ kind }) => kind === "outage",
  );
  await Promise.all([b?.restart(), c?.restart()]);
  await until(async () => (await running.cluster()).voting === 3, "all nodes to vote");
}

/** A client takes a lock without an expiry, an operator frees it, and another client gets it, while the first one may still rely on it. */
async function hangAndFree(round: number) {
  // Locks of similar names that hang at about the same time would be one event.
  const name = `job${round}:hangs`;
  const set = () => Promise.all(servers.servers.map(({ client }) => client.set(name, "1".repeat(40))));
  const isFlagged = (event: HistoryEvent) => event.kind === "ttl" && event.name === name;
  await expectEvent(new RegExp(`no TTL.*${name}`), set, isFlagged);
  const { holder } = await running.lock(encodeURIComponent(name));
  const body = { fingerprint: holder?.fingerprint, expiry: "any", reason: REASON };
  const free = () => running.send("POST", `/api/v1/locks/${encodeURIComponent(name)}/force-expire`, body);
  const isFreed = (event: HistoryEvent) => event.kind === "action" && event.target === name;
  await expectEvent(new RegExp(`action.*${name}.*Force-expired.*${REASON}`), free, isFreed);
  // When nodes have restarted lately, the console may be in doubt about a second holder, and reports none.
  if (round > 0) return;
  const take = () => Promise.all(servers.servers.map(({ client }) => client.set(name, "2".repeat(40), "PX", 60_000)));
  const isDouble = (event: HistoryEvent) => event.kind === "double_holder" && event.incident.lock.resource === name;
  await expectEvent(new RegExp(`possible overlap.*${name}`), take, isDouble);
}

async function endConsole(signal: "SIGKILL" | "SIGTERM") {
  const at = Date.now();
  running.process.kill(signal);
  await once(running.process, "exit");
  done.push({ row: /no data/, from: Math.max(readyAt, at - BUCKET_MS), to: Date.now() });
  await start();
}

/** The rows of the page, with the time that each shows. */
async function shownRows(page: Page) {
  const rows = page.getByRole("list", { name: "Events" }).locator("summary");
  // An outage contains the events of its nodes.
  for (const outage of await rows.filter({ hasText: "no quorum" }).all()) {
    await outage.click();
    await outage.locator("..").getByRole("button", { name: "Show snapshot" }).waitFor();
  }
  return rows.evaluateAll((items) =>
    items.map((item) => ({
      text: item.textContent ?? "",
      at: Date.parse(item.querySelector("time")?.dateTime ?? ""),
    })),
  );
}

test("the page History has every event of a night at its time, also those before the console was killed", async ({
  page,
}) => {
  test.setTimeout(ROUNDS * 330_000);
  for (let round = 0; round < ROUNDS; round += 1) {
    await hangAndFree(round);
    await stopTwoNodes();
    await endConsole(round % 2 === 0 ? "SIGKILL" : "SIGTERM");
  }
  await openPage(page, `${running.url}/history`);
  await expect(page.getByRole("list", { name: "Events" })).toBeVisible();
  const rows = await shownRows(page);
  for (const { row, from, to } of done) {
    const found = rows.filter(({ text, at }) => row.test(text) && at >= from && at <= to);
    expect(found, `${row} between ${from} and ${to} in ${JSON.stringify(rows)}`).toHaveLength(1);
  }
  const { summary } = await running.get<{ summary: string }>("/api/v1/history");
  expect(summary).toMatch(/no quorum/i);
  expect(summary).toContain("One possible overlap: job0:hangs");
  expect(summary).toContain(`${ROUNDS} locks force-expired by`);
});

import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { StorePlace } from "@/lib/database";
import { bundle } from "@/lib/setup/bundle.mjs";
import { makeBundleFolder } from "../../support/run-bundled.mjs";
import { startPostgres, type TestPostgres } from "../../support/servers/postgres";
import { startWebhookReceiver, type WebhookReceiver } from "../../support/servers/webhook-receiver";
import { until } from "../../support/until";

// Several processes look after the alerts of one cluster in one store, and some of them are killed.

const folder = mkdtempSync(join(tmpdir(), "redlock-alerts-"));
const state = join(folder, "voting");
const program = makeBundleFolder();
const running = new Set<ChildProcess>();
let postgres: TestPostgres | null = null;
let receiver: WebhookReceiver;

beforeAll(async () => {
  await bundle(process.cwd(), { watcher: "test/support/console/alert-watcher.ts" }, program);
  postgres = await startPostgres();
  receiver = await startWebhookReceiver();
});
afterEach(() => Promise.all([...running].map(kill)));
afterAll(async () => {
  await Promise.all([receiver.close(), postgres?.stop()]);
  for (const made of [folder, program]) rmSync(made, { recursive: true, force: true });
});

async function start(place: StorePlace): Promise<ChildProcess> {
  const words = [join(program, "watcher.mjs"), JSON.stringify(place), receiver.url, state];
  const child = spawn(process.execPath, words, { stdio: ["ignore", "pipe", "inherit"] });
  running.add(child);
  await once(child.stdout, "data");
  return child;
}

async function kill(child: ChildProcess): Promise<void> {
  running.delete(child);
  child.kill("SIGKILL");
  await once(child, "close");
}

/** What was told, each message once: one that was sent again after a crash has the same id. */
const told = () => [...new Map(receiver.received.map(({ id, event }) => [id, event])).values()];

async function tellOnce(place: StorePlace): Promise<void> {
  const before = told().length;
  writeFileSync(state, "3");
  const first = await start(place);
  const others = [await start(place), await start(place)];
  writeFileSync(state, "1");
  await until(() => told().length > before, "the message");
  // It may not have stored yet that the message was accepted.
  await kill(first);
  await kill(others[0] as ChildProcess);
  const last = await start(place);
  await kill(others[1] as ChildProcess);
  writeFileSync(state, "2");
  await until(() => told().length > before + 1, "the message about the end");
  await kill(last);
  expect(told().slice(before)).toEqual(["began", "ended"]);
}

test("a cause is told once, and so is its end, whichever console is killed", () =>
  tellOnce({ kind: "file", path: join(folder, "console.db") }));

test("the same in PostgreSQL", async () => {
  const url = await postgres?.newDatabase();
  await tellOnce({ kind: "postgres", url: url ?? "" });
});

import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { Agent, request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "@playwright/test";
import { type RunningConsole, startConsole } from "../../support/console/console";
import { until } from "../../support/until";

interface Answer {
  readonly status: number;
  readonly retryAfter: string | undefined;
  readonly text: string;
}

/** One request; null when the connection was refused or broke off. @param agent keeps its connections */
function send(
  { url }: RunningConsole,
  path: string,
  { body, agent }: { readonly body?: object; readonly agent?: Agent } = {},
): Promise<Answer | null> {
  const headers = body === undefined ? {} : { "content-type": "application/json" };
  return new Promise((resolve) => {
    const sent = request(
      url + path,
      { method: body === undefined ? "GET" : "POST", headers, agent },
      async (response) => {
        const chunks = await response.toArray().catch(() => null);
        if (chunks === null) resolve(null);
        else {
          const [status = 0, retryAfter] = [response.statusCode, response.headers["retry-after"]];
          resolve({ status, retryAfter, text: Buffer.concat(chunks).toString("utf8") });
        }
      },
    );
    sent.on("error", () => resolve(null));
    sent.end(body === undefined ? undefined : JSON.stringify(body));
  });
}

test("SIGTERM under load: what was answered is on record, what comes after gets 503, and a client that waits is told", async () => {
  const folder = mkdtempSync(join(tmpdir(), "redlock-stop-"));
  const running = await startConsole({ REDLOCK_DATA_DIR: folder });
  // A node that hangs makes the end take a while.
  await running.send("POST", "/api/v1/cluster/nodes/b/faults", { fault: "pause" });
  const held: string[] = [];
  const refused: Answer[] = [];
  const act = async (client: number): Promise<void> => {
    const agent = new Agent({ keepAlive: client % 2 === 0 });
    for (let turn = 0; ; turn += 1) {
      const body = { resources: [`job:${client}:${turn}`], ttlMs: 30_000 };
      const answer = await send(running, "/api/v1/locks", { body, agent });
      if (answer === null) return;
      if (answer.status === 200) held.push(JSON.parse(answer.text).data.lock.fingerprint);
      else refused.push(answer);
    }
  };
  await send(running, "/api/v1/locks", { body: { resources: ["busy"], ttlMs: 60_000, keepAlive: true } });
  const waiting = send(running, "/api/v1/locks", { body: { resources: ["busy"], ttlMs: 1000, waitMs: 60_000 } });
  const clients = Promise.all([0, 1, 2, 3, 4, 5].map(act));
  await until(() => held.length > 30, "the first locks");

  running.process.kill("SIGTERM");
  const [code] = await once(running.process, "exit");
  await clients;
  // Not above: Playwright loads all test files before the first test, and this would double the time for it.
  const { recordIn } = await import("../../support/console/record");
  const record = await recordIn(folder);
  rmSync(folder, { recursive: true, force: true });
  expect(code).toBe(0);
  const outcomes = JSON.stringify(record.filter(({ phase }) => phase === "outcome"));
  expect(held.filter((fingerprint) => !outcomes.includes(fingerprint))).toEqual([]);
  expect(refused.length).toBeGreaterThan(0);
  for (const { status, retryAfter, text } of refused) {
    expect([status, retryAfter, JSON.parse(text).error.code]).toEqual([503, "5", "stopping"]);
  }
  expect(JSON.parse((await waiting)?.text ?? "{}").data).toMatchObject({ outcome: "not_acquired", lock: null });
});

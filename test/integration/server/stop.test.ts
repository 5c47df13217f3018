import { expect, test } from "vitest";
import type { AcquireAnswer } from "@/lib/api/actions";
import type { ErrorBody } from "@/lib/contract";
import { getConsole } from "@/lib/server";
import { callApi } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { until } from "../../support/until";

const console = apiConsole(3, {}, PATIENT_MS);
const CLIENTS = 12;

interface Answered {
  readonly status: number;
  readonly data?: AcquireAnswer & { readonly nodes?: object[] };
  readonly error?: ErrorBody["error"];
}

test("a console that stops records every outcome it answered, ends what waits, and refuses the rest", async () => {
  const answers: Answered[] = [];
  const acquired: string[] = [];
  const forced: string[] = [];
  const send = async (path: string, body: object): Promise<Answered> => {
    const response = await callApi(path, { method: "POST", body });
    const answer = { status: response.status, ...(await response.json()) };
    answers.push(answer);
    return answer;
  };
  const act = async (client: number): Promise<void> => {
    for (let turn = 0; ; turn += 1) {
      const { status, data } = await send("locks", { resources: [`job:${client}:${turn}`], ttlMs: 30_000 });
      if (status === 503) return;
      const { fingerprint } = data?.lock ?? {};
      if (fingerprint === undefined) continue;
      acquired.push(fingerprint);
      const path = `locks/job%3A${client}%3A${turn}/force-expire`;
      if ((await send(path, { fingerprint, reason: "test of a stop" })).status === 200) forced.push(fingerprint);
    }
  };
  await console.acquire("busy");
  const waiting = send("locks", { resources: ["busy"], ttlMs: 1000, waitMs: 60_000 });
  const clients = Array.from({ length: CLIENTS }, (_, client) => act(client));
  await until(() => answers.length > 5 * CLIENTS, "the clients to be at work");
  await (await getConsole()).shutdown();
  await Promise.all(clients);

  expect((await waiting).data).toMatchObject({
    outcome: "not_acquired",
    reason: expect.stringContaining("shutting down"),
  });
  const refusals = answers
    .filter(({ status }) => status !== 200)
    .map(({ status, error }) => `${status} ${error?.code}`);
  expect(new Set(refusals)).toEqual(new Set(["503 stopping"]));
  const record = await console.recorded();
  const outcomes = (action: string) =>
    JSON.stringify(record.filter((entry) => entry.action === action && entry.phase === "outcome"));
  const [acquires, expiries] = [outcomes("lock.acquired"), outcomes("lock.force_expired")];
  expect(acquired.filter((fingerprint) => !acquires.includes(fingerprint))).toEqual([]);
  expect(forced.filter((fingerprint) => !expiries.includes(fingerprint))).toEqual([]);
  expect(acquires).toContain("not_acquired: aborted");
});

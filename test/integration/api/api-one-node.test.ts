import { expect, test } from "vitest";
import { releaseAnswerSchema } from "@/lib/api/actions";
import { dataOf } from "../../support/console/api";
import { apiConsole, PATIENT_MS } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";

const { acquire, act, cluster, detail, holders, list, server } = apiConsole(1, {}, PATIENT_MS);

test("a lock on a single server is held and needs no attention", async () => {
  expect(await cluster()).toMatchObject({ n: 1, quorum: 1, canLose: 0 });
  const { lock } = await acquire("orders:42");
  expect(await detail("orders:42")).toMatchObject({ verdict: "held", margin: 1 });
  await settled();
  expect((await list()).total).toBe(1);
  expect(await list()).toMatchObject({ problems: 0, locks: [{ verdict: "held", evidence: [] }] });
  await server("a").client.persist("orders:42");
  await settled();
  expect((await list("?q=is:problem")).total).toBe(1);
  expect((await list()).problems).toBe(1);
  const released = await dataOf(act("orders:42", "release", { token: lock?.token }), releaseAnswerSchema);
  expect(released.outcome).toBe("released");
  expect(await holders("orders:42")).toEqual([null]);
});

import { expect, test } from "vitest";
import { apiConsole } from "../../support/console/api-console";
import { settled } from "../../support/console/settled";

const { acquire, act, cluster, detail, list, ownConsole, server, setByHand } = apiConsole(4);

test("an even membership needs three of four, and an even split is refused after a few attempts", async () => {
  expect(await cluster()).toMatchObject({ n: 4, quorum: 3, canLose: 1 });
  await setByHand("split", "ab", "a".repeat(32));
  await setByHand("split", "cd", "b".repeat(32));
  const answer = await acquire("split");
  expect(answer).toMatchObject({ outcome: "not_acquired", attempts: 5 });
  await settled();
  expect((await list()).locks[0]?.verdict).toBe("split");
});

test("after a release without a quorum, a lock has no validity, and is not called free", async () => {
  await ownConsole();
  const { lock } = await acquire("released", { ttlMs: 60_000 });
  await acquire("kept", { ttlMs: 60_000 });
  await expect.poll(async () => (await detail("released")).holder?.client).toBeTruthy();
  await settled();
  await Promise.all([..."abc"].map((name) => server(name).kill()));
  await act("released", "release", { token: lock?.token });
  await expect
    .poll(() => detail("released"), { timeout: 10_000 })
    .toMatchObject({ verdict: "possibly_held", holderValidityMs: null });
  expect((await detail("kept")).holderValidityMs).toBeGreaterThan(0);
});

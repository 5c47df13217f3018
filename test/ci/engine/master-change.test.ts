import { expect, test } from "vitest";
import { ageMarkers, lockOnce } from "../../support/engine/default-guard";
import { startContention } from "../../support/engine/master-change";
import { until } from "../../support/until";

// The procedures of docs/maintenance.md. The others are in test/soak/engine/master-change.test.ts.

test("one master becomes three, one at a time, without two holders", async () => {
  const { deploy, holdWithout, waitForTtl, expectExclusion } = await startContention("auto");
  await deploy("a");
  await holdWithout("a", "");
  await deploy("ab");
  await waitForTtl();
  await deploy("abc");
  expectExclusion();
});

test("going from one master to three in one deployment gives two holders", async () => {
  const { open, enter, log, server } = await startContention("auto");
  const [old, young] = [open("a"), open("abc")];
  // For its first minute on new nodes, a process hears every node.
  await lockOnce(young);
  await ageMarkers(["a", "b", "c"].map(server), 60_000);
  await until(async () => {
    await enter(old);
    await enter(young);
    return log.overlaps > 0;
  }, "two holders");
  expect(log.overlaps).toBeGreaterThan(0);
});

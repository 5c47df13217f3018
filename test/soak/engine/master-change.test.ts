import { expect, test } from "vitest";
import { startContention } from "../../support/engine/master-change";
import { until } from "../../support/until";

// The procedures of docs/maintenance.md under contention, and their shortcuts.

test.each([
  ["two masters are added", ["abc", "abcd", "abcde"]],
  ["two masters are removed", ["abcde", "abcd", "abc"]],
  ["a master is replaced by one with another address", ["abc", "abcd", "abd"]],
])("with the default guard, %s one step at a time", async (_, [first = "", ...steps]) => {
  const { deploy, holdWithout, waitForTtl, expectExclusion } = await startContention("auto");
  await deploy(first);
  let before = first;
  for (const list of steps) {
    await holdWithout(before, before.slice(0, Math.ceil(before.length / 2) - 1));
    await deploy(list);
    await waitForTtl();
    before = list;
  }
  expectExclusion();
});

test.each(["auto", "full", "off"] as const)("a master is replaced at its address (guard: %s)", async (mode) => {
  const { deploy, holdWithout, waitForTtl, server, expectExclusion } = await startContention(mode);
  await deploy("abc");
  await holdWithout("abc", "a");
  await server("c").kill();
  if (mode === "off") await waitForTtl();
  await server("c").restart();
  await waitForTtl();
  await deploy("abc");
  expectExclusion();
});

test.each([
  ["a", "abc"],
  ["abc", "abcde"],
  ["abcde", "abc"],
  ["abc", "abd"],
])("with the full guard, %s becomes %s during a pause", async (before, after) => {
  const { deploy, holdWithout, stopAll, waitForTtl, open, expectExclusion } = await startContention("full");
  await deploy(before);
  await holdWithout(before, before.slice(0, Math.ceil(before.length / 2) - 1));
  await stopAll();
  await waitForTtl();
  expect((await open(after).bootstrap()).map(({ kind }) => kind)).toEqual([...after].map(() => "done"));
  await deploy(after);
  expectExclusion();
});

test.each([
  ["a second step does not wait for the locks from before the first", "abc", "c", "abcde"],
  ["a master is swapped in one step", "abc", "a", "abd"],
])("without the guard, there are two holders if %s", async (_, before, missed, after) => {
  const { holdWithout, deploy, log } = await startContention("off");
  await holdWithout(before, missed);
  await deploy(after);
  expect(log.overlaps).toBeGreaterThan(0);
});

test("there are two holders if an empty master returns at once without the guard", async () => {
  const { holdWithout, deploy, server, log } = await startContention("off");
  await holdWithout("abc", "a");
  await server("c").kill();
  await server("c").restart();
  await deploy("abc");
  expect(log.overlaps).toBeGreaterThan(0);
});

test("the full guard does not prevent two holders if the new masters are a quorum by themselves", async () => {
  const { open, enter, log } = await startContention("full");
  const [old, young] = [open("a"), open("abc")];
  await until(async () => (await enter(old)) !== null, "the first quarantine to end");
  await until(async () => {
    await enter(old);
    await enter(young);
    return log.overlaps > 0;
  }, "two holders");
});

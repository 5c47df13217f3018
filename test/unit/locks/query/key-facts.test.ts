import { expect, test } from "vitest";
import { describeKeyFacts } from "@/lib/locks/query/detail/key-facts";
import { factsOf } from "../diagnose/facts-rig";
import { contextAt, newLockStore, statesAt } from "../diagnose/lock-store-rig";

const NOBODY = { visible: true, count: 0, atMost: false, order: null, note: "From its queue." };
const SILENT = "Waiters unknown: this library's clients wait silently, and the server has 3 blocked clients.";

test.each([
  ["an empty queue", {}, 0, true, "None seen"],
  ["a queue", { count: 2 }, 0, true, "2. From its queue"],
  ["blocked clients of any lock", { count: 3, atMost: true, note: SILENT }, 0, false, "has 3 blocked clients"],
  ["single refusals", { count: null }, 14, false, "refused at least 14 times"],
])("waiters are told as far as %s can show them", (_, waiters, count, isKnown, text) => {
  const visible = { holder: null, waiters: { ...NOBODY, ...waiters }, refusals: { count, hosts: [] } };
  const { waiting } = describeKeyFacts(factsOf("a a a a a"), visible);
  expect(waiting).toEqual({ isKnown, text: expect.stringContaining(text) });
});

test("the end of a hold that was lost in a restart is not given as the time of the restart", () => {
  const facts = factsOf("- - - - -");
  const [record] = factsOf("a a a a a").holds.map((hold) => hold.record);
  const times = { startedAt: facts.readAt - 40_000, endedAt: facts.readAt - 34_000, isStartExact: true };
  const recentHolds = record && [{ ...record, ...times, end: "lost", lostBy: "restart" } as const];
  const visible = { holder: null, waiters: NOBODY, refusals: { count: 0, hosts: [] } };
  const { previousHold } = describeKeyFacts({ ...facts, ...(recentHolds && { recentHolds }) }, visible);
  expect(previousHold).toMatchObject({
    text: "Lost in a restart after 6s, last seen 34s ago",
    caption: "lost in a restart, last seen",
  });
});

test("a split gets no hold time when nodes go down", () => {
  const store = newLockStore();
  store.judge("r", statesAt(0, "A@60000 A@60000 B@60000 B@60000 C@60000"), contextAt(0));
  const states = statesAt(9000, "?A@60000 ?A@60000 B@60000 B@60000 C@60000");
  store.judge("r", states, contextAt(9000, 3));
  const { facts } = store.inspector.inspect("r", contextAt(9000, 3), states);
  const { held } = describeKeyFacts(facts, { holder: null, waiters: NOBODY, refusals: { count: 0, hosts: [] } });
  expect([facts.verdict.kind, held.isKnown]).toEqual(["possibly_held", false]);
});

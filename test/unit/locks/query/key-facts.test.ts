import { expect, test } from "vitest";
import { describeKeyFacts } from "@/lib/locks/query/detail/key-facts";
import { factsOf } from "../diagnose/facts-rig";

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

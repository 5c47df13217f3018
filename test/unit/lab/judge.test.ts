import { expect, test } from "vitest";
import type { LabEvent } from "@/lib/contract";
import { judge } from "@/lib/lab/judge";

/** A grant of the lock for ten seconds. */
function granted(client: string, atMs: number): LabEvent {
  const times = { atMs, askedMs: atMs, untilMs: atMs + 10_000 };
  return { kind: "granted", client, id: `${client}:1`, resource: "r", holder: "", votes: [], ...times };
}

function done(act: "kill" | "pause", target: string, atMs: number): LabEvent {
  return { kind: "fault", target, act, atMs, text: act, links: [] };
}

test("who was killed believes nothing any more, so that the next holder is the only one", () => {
  const record = [granted("A", 0), done("kill", "client A", 1000), granted("B", 2000)];
  const { claims, overlaps } = judge(record);
  expect(claims.map(({ client, untilMs }) => [client, untilMs])).toEqual([
    ["A", 1000],
    ["B", 12_000],
  ]);
  expect(overlaps).toEqual([]);
});

test.each([
  ["asleep", done("pause", "client A", 1000)],
  ["alive, while a node was killed", done("kill", "node A", 1000)],
])("who is %s goes on believing", (_, fault) => {
  expect(judge([granted("A", 0), fault, granted("B", 2000)]).overlaps).toHaveLength(1);
});

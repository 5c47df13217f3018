import { expect, test } from "vitest";
import type { Scan } from "@/lib/contract";
import { findGaps } from "@/lib/locks/query/gaps";
import { readingReportOf } from "@/lib/server/cluster-view";
import { fakeMasters } from "../../support/fakes/fake-master";
import { scanOf } from "../../support/fakes/view-fixtures";

const withFirst = (over: Partial<Scan["nodes"][number]>): Scan => {
  const { nodes, ...scan } = scanOf(5);
  const changed = { ...scan, nodes: nodes.map((node, index) => (index === 0 ? { ...node, ...over } : node)) };
  return { ...changed, gaps: findGaps(changed, []) };
};

test("a reading that is under way is not complete, and no problem", () => {
  const scan = withFirst({ state: "unread", reason: "not read yet" });
  expect(readingReportOf(scan, [])).toEqual({ complete: false, problems: [] });
  expect(readingReportOf({ ...scanOf(5), gaps: ["pending_locks"], unjudged: 7 }, [])).toEqual({
    complete: false,
    problems: [],
  });
});

test("a node that cannot be reached is named with what to do, in one sentence", () => {
  const reason =
    "Connection refused (ECONNREFUSED): correct its address, or start the server (after the longest TTL, if it has lost locks of other libraries).";
  const { complete, problems } = readingReportOf(withFirst({ state: "unread", reason, problem: "unreachable" }), []);
  expect([complete, problems]).toEqual([false, [{ node: "a", kind: "unreachable", message: reason }]]);
});

test("what is only worth a mention leaves the report complete", () => {
  const reason = "database 0 is read, and database 1 has 5 keys";
  expect(readingReportOf(withFirst({ reason, problem: "other_database" }), [])).toEqual({
    complete: true,
    problems: [{ node: "a", kind: "other_database", message: "Database 0 is read, and database 1 has 5 keys." }],
  });
});

test("a node of which something cannot be known is no good news", () => {
  const [master] = fakeMasters(1);
  const message = "Whether it refuses writes is not known: grant the user +config|get.";
  master?.say({ unknown: message });
  expect(readingReportOf({ ...scanOf(5), gaps: ["unchecked_node"] }, master === undefined ? [] : [master])).toEqual({
    complete: false,
    problems: [{ node: "a", kind: "forbidden", message }],
  });
});

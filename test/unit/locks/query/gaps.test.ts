import { expect, onTestFinished, test } from "vitest";
import { readIssues } from "@/lib/api/actions";
import { reportGaps } from "@/lib/cli/output/gaps";
import type { Session } from "@/lib/cli/session";
import type { ListGap, Scan } from "@/lib/contract";
import { findGaps } from "@/lib/locks/query/gaps";
import { fakeMasters } from "../../../support/fakes/fake-master";
import { clusterOf, scanOf } from "../../../support/fakes/view-fixtures";
import { contextOver } from "../../api/actions/context-over";

type NodeChange = Partial<Scan["nodes"][number]>;

const down: NodeChange = { state: "unread", problem: "unreachable" };
const discovery = { reason: "the server is large", passAgeMs: 60_000 };

function scanWith(...changes: NodeChange[]): Scan {
  return { ...scanOf(5), nodes: scanOf(5).nodes.map((node, index) => ({ ...node, ...changes[index] })) };
}

test.each<[string, Scan, ListGap[]]>([
  ["every key is read", scanWith(), []],
  ["another database merely has keys", scanWith({ problem: "other_database" }), []],
  ["a scan is running", scanWith({ state: "running" }), ["unread_keys"]],
  ["two of five nodes are down", scanWith(down, down), ["unreachable_minority"]],
  ["three of five nodes are down", scanWith(down, down, down), ["unread_keys"]],
  ["one node is down and one is full", scanWith(down, { state: "running", problem: "limit" }), ["unread_keys"]],
  ["the pattern matches nothing", scanWith({ state: "running", problem: "pattern" }), ["out_of_scope"]],
  ["a tracked node is scanned slowly", scanWith({ discovery }), ["new_families"]],
  ["a polled node is scanned slowly", scanWith({ discovery, mode: "polling" }), ["new_names"]],
  ["locks wait", { ...scanWith(), unjudged: 7 }, ["pending_locks"]],
  ["the console fails", { ...scanWith(), failure: "Internal error." }, ["internal_error"]],
])("the gaps when %s", (_, scan, gaps) => {
  expect(findGaps(scan, [])).toEqual(gaps);
});

test("the list and the issues report the same gaps", async () => {
  const masters = fakeMasters(3);
  const context = contextOver(masters);
  const { inventory } = context.cluster;
  onTestFinished(() => inventory.stop());
  await inventory.start();
  const read = async (): Promise<ListGap[][]> => [
    (await inventory.list({ q: "", sort: "verdict", limit: 1 })).scan.gaps,
    (await readIssues({ ...context, cluster: { ...context.cluster, status: clusterOf } }, true)).gaps,
  ];
  await expect.poll(read).toEqual([[], []]);
  masters[0]?.say({ unknown: "Grant the user +info." });
  await expect.poll(read).toEqual([["unchecked_node"], ["unchecked_node"]]);
});

test.each<[string, object | null, ListGap[], boolean]>([
  ["trusts a console without gaps", null, [], false],
  ["warns of a console's slow scan", null, ["new_names"], true],
  ["trusts its own scan, however slow", {}, ["new_names"], false],
  ["warns of a node that it could not read", {}, ["unreachable_minority"], true],
])("a command %s", async (_, direct, gaps, isIncomplete) => {
  const session = { direct, readCluster: async () => clusterOf({ gaps }) } as Session;
  const notes: string[] = [];
  const note = (line: string): void => void notes.push(line);
  expect(await reportGaps(session, { isTerminal: false, print: note, answer: () => undefined, note })).toBe(
    isIncomplete,
  );
  expect(notes.join().includes("incomplete")).toBe(isIncomplete);
});

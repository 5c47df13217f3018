import { expect, test } from "vitest";
import { nodes } from "@/lib/cli/commands/nodes";
import type { Session } from "@/lib/cli/session";
import type { Cluster, ClusterNode } from "@/lib/contract";
import { clusterNode, clusterOf } from "../../support/fakes/view-fixtures";

async function run(mode: Cluster["guard"]["mode"], ...changes: Partial<ClusterNode>[]) {
  const all = changes.map((change, index) => clusterNode("abc".charAt(index), change));
  const quorum = Math.floor(all.length / 2) + 1;
  const voting = all.filter((node) => node.voting).length;
  const guard = { mode, quarantineMs: 0 };
  const cluster = clusterOf({ nodes: all, n: all.length, quorum, voting, canLose: voting - quorum, guard });
  const lines: string[] = [];
  const print = (line: string): void => void lines.push(line);
  const output = { isTerminal: false, print, note: print, answer: (_: object, show: () => void) => show() };
  const session = { direct: null, readCluster: async () => cluster } as Session;
  const given = { words: [], values: {}, rest: [], output, signal: new AbortController().signal };
  return { code: await nodes.run(given, session), lines };
}

const OPEN = { voting: false, openToOthers: true };

test.each([
  [0, "a server on which only the console lacks a permission", "off", { ...OPEN, faults: ["Missing permission."] }],
  [1, "a replica", "off", { ...OPEN, replicaOf: "primary:6379" }],
  [1, "a quarantined server", "full", { ...OPEN, condition: "quarantined" }],
  [1, "a server that is down", "off", { voting: false, state: "down" }],
] satisfies [number, string, Cluster["guard"]["mode"], Partial<ClusterNode>][])(
  "nodes exits with %i for %s",
  async (code, _, mode, node) => {
    expect(await run(mode, node)).toMatchObject({ code });
  },
);

test("for members of one Redis Cluster, nodes begins with the advice and lists each shard once", async () => {
  const shards = [7000, 7001].map((port) => ({
    address: `r:${port}`,
    slots: 8192,
    replicas: 0,
    keys: 0,
    problem: null,
  }));
  const servers = shards.map(({ address }) => ({
    slots: "0",
    servers: [{ address, role: "primary" as const }],
    findings: [],
  }));
  const copy = { shards, servers, voting: false, isCopy: true };
  const { code, lines } = await run("off", { shards, servers }, copy, copy);
  expect(code).toBe(1);
  expect(lines[0]).toContain("one client for the whole Cluster");
  expect(lines.filter((line) => /^r:700\d +primary/.test(line))).toHaveLength(2);
});

test("nodes says that the console cannot acquire only if a node has a problem", async () => {
  expect((await run("off", OPEN)).lines[0]).toBe("The server is available. Applications can lock.");
  const { lines } = await run("off", { ...OPEN, faults: ["Missing permission."] });
  expect(lines[0]).toContain("The console cannot acquire locks.");
});

import { expect, onTestFinished, test, vi } from "vitest";
import { list } from "@/lib/cli/commands/list";
import { sessionOf } from "@/lib/cli/sessions/direct-session";
import type { Runtime } from "@/lib/server";
import { fakeMasters } from "../../support/fakes/fake-master";
import { clusterOf, lockView, scanOf } from "../../support/fakes/view-fixtures";
import { contextOver } from "../api/actions/context-over";

test.each([{ sort: "colour" }, { limit: "many" }])("list refuses %j as the API does", async (values) => {
  const session = sessionOf(contextOver(fakeMasters(3)) as Runtime, null);
  onTestFinished(() => session.direct.cluster.inventory.stop());
  await session.direct.cluster.inventory.start();
  const nowhere = { isTerminal: false, print: () => undefined, answer: () => undefined, note: () => undefined };
  const given = { words: [], values, rest: [], output: nowhere, signal: new AbortController().signal };
  const message = expect.stringContaining(`${Object.keys(values)[0]}: `);
  await expect(list.run(given, session)).rejects.toMatchObject({ code: "invalid_request", message });
});

test("list gives no time of availability for a holder that keeps renewing", async () => {
  const session = sessionOf(contextOver(fakeMasters(3)) as Runtime, null);
  onTestFinished(() => session.direct.cluster.inventory.stop());
  await session.direct.cluster.inventory.start();
  const locks = (["renewing", "late"] as const).map((renewal) =>
    lockView("held", [["8f3a91c2", 9300]], {
      holderState: { connection: "unknown", renewal },
      heldForAtLeastMs: 9200,
      freeFromMs: 9300,
    }),
  );
  const call = (async () => ({ locks, total: 2, nextCursor: null, scan: scanOf(5) })) as unknown as typeof session.call;
  const lines: string[] = [];
  const output = {
    isTerminal: false,
    print: (line: string) => void lines.push(line),
    answer: (_: object, show: () => void) => show(),
    note: () => undefined,
  };
  await list.run(
    { words: [], values: {}, rest: [], output, signal: new AbortController().signal },
    { ...session, call, readCluster: async () => clusterOf() },
  );
  expect(lines.map((line) => line.trim().split(/ {2,}/)[5])).toEqual(["AVAILABLE IN", "Keeps renewing", "9.3s"]);
});

test.each([
  [[], {}, "is:like_data"],
  [[], { exclude: "test" }, "is:like_data test"],
  [[], { all: true }, undefined],
  [[], { json: true }, undefined],
  [["sess"], {}, undefined],
])("list %j %j leaves out %s, and says so", async (words, values, exclude) => {
  const session = sessionOf(contextOver(fakeMasters(3)) as Runtime, null);
  onTestFinished(() => session.direct.cluster.inventory.stop());
  await session.direct.cluster.inventory.start();
  const page = { locks: [lockView("held", [["8f3a91c2", 9300]])], total: 1, nextCursor: null, scan: scanOf(5) };
  const call = vi.fn().mockResolvedValue({ ...page, likeData: 130 });
  const note = vi.fn();
  const output = { isTerminal: false, print: () => undefined, answer: () => undefined, note };
  const given = { words, values, rest: [], output, signal: new AbortController().signal };
  expect(await list.run(given, { ...session, call, readCluster: async () => clusterOf() })).toBe(0);
  expect(call.mock.calls.find(([name]) => name === "GET /locks")?.[1].query.exclude).toBe(exclude);
  expect(/Not listed: 130 keys.*--all/.test(note.mock.calls.join())).toBe(exclude !== undefined);
});

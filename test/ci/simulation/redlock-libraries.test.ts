// Replays what real Redlock libraries wrote to five masters beside a console without a trace, and compares its holds
// with the workers' own log. The `frameworks` benchmark records them: see test/tools/bench/README.md.

import { describe, expect, test } from "vitest";
import {
  REDLOCK_LIBRARIES,
  REDLOCK_RECORDINGS,
  type RedlockRecording,
  readRedlockRecording,
} from "../../support/frameworks/redlock-recording";
import { replayRedlock } from "../../support/frameworks/replay-redlock";

/** With a master down, redlock-py raises an error although it has a quorum, and leaves its keys to expire. */
const ABANDONS_QUORUM = "redlock-py-one-down";

function read(name: string) {
  const recording = readRedlockRecording(`${REDLOCK_RECORDINGS}/${name}.json.br`);
  return { recording, grants: recording.log.filter(({ event }) => event === "grant").length };
}

const HEALTHY = REDLOCK_LIBRARIES.flatMap((library) => [library, `${library}-one-down`]).filter(
  (name) => name !== ABANDONS_QUORUM,
);

describe.each([false, true])("with an open page: %s", (isPageOpen) => {
  test.each(HEALTHY)("%s: three healthy workers raise nothing, and their holds are counted within 5%", async (name) => {
    const { recording, grants } = read(name);
    const { holds, issues, incidents } = await replayRedlock(recording, isPageOpen);
    expect({ issues, incidents }).toEqual({ issues: [], incidents: [] });
    expect(grants).toBeGreaterThan(15);
    expect(Math.abs(holds - grants), `${holds} holds for ${grants} grants`).toBeLessThanOrEqual(0.05 * grants);
  });

  test.each(REDLOCK_LIBRARIES)("%s: a worker that never has a quorum has no hold", async (library) => {
    const { recording, grants } = read(`${library}-no-quorum`);
    expect(grants).toBe(0);
    expect(recording.nodes.filter(({ lines }) => lines?.some((line) => line.includes(recording.key)))).toHaveLength(2);
    expect(await replayRedlock(recording, isPageOpen)).toMatchObject({ holds: 0, issues: [], incidents: [] });
  });
});

/** The labels of the Redisson clients of the worker that held the lock for most of a period. */
function listHolderLabels({ log, from, nodes }: RedlockRecording, period: { from: number; until: number }): string[] {
  const grants = log.flatMap(({ worker, event, at }, index) => {
    const release = log.slice(index).find((each) => each.worker === worker && each.event === "release");
    const sharedMs = Math.min((release?.at ?? at) - from, period.until) - Math.max(at - from, period.from);
    return event === "grant" ? { worker, sharedMs } : [];
  });
  const [holder] = grants.sort((a, b) => b.sharedMs - a.sharedMs);
  return nodes.flatMap(({ lines, workers }) =>
    (lines ?? []).flatMap((line) => {
      const [, address = "", client] = /\[\d+ (\S+)\].* "([0-9a-f]{8})-[0-9a-f-]{27}:1"/.exec(line) ?? [];
      return workers[address] === holder?.worker ? `client ${client}` : [];
    }),
  );
}

describe("Redisson workers on their main threads", () => {
  test.each(["redisson", "redisson-one-down", "redisson-distant-c"])(
    "%s: no hold has another worker's client ID",
    async (name) => {
      const { recording } = read(name);
      const { recorded } = await replayRedlock(recording, true);
      expect(recorded.length).toBeGreaterThan(10);
      for (const hold of recorded) expect([null, ...listHolderLabels(recording, hold)]).toContain(hold.label);
    },
  );

  test("a key that reaches a distant master before the others is no hold", async () => {
    const { recording, grants } = read("redisson-distant-a");
    expect(await replayRedlock(recording, true)).toMatchObject({ holds: grants, issues: [], incidents: [] });
  });

  // A worker that waits for the last master has keys on the other four, and may still give up.
  test.each([..."ace"])("with master %s far from the workers, their count is marked as an estimate", async (node) => {
    const replay = await replayRedlock(read(`redisson-distant-${node}`).recording, true);
    expect(replay).toMatchObject({ isEstimated: true, issues: [], incidents: [] });
  });
});

test("the quorums that redlock-py abandons while a master is down are reported as expiring", async () => {
  const { recording, grants } = read(ABANDONS_QUORUM);
  expect(grants).toBe(0);
  expect((await replayRedlock(recording, false)).issues).toEqual([expect.stringMatching(/^expiring /)]);
});

// Replays what real Redlock libraries sent to five masters, and compares the join with the workers' own log.
// The `frameworks` benchmark records them: see test/tools/bench/README.md.

import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { listFindings, toTimeline, wordFinding } from "@/lib/trace";
import type { Join } from "@/lib/trace/join/join";
import type { Round } from "@/lib/trace/join/rounds";
import {
  REDLOCK_LIBRARIES,
  REDLOCK_RECORDINGS,
  type RedlockRecording,
  readRedlockRecording,
} from "../../support/frameworks/redlock-recording";
import { replayJoined, toFacts } from "../../support/locks/replay-joined";

/**
 * redlock-py raises an error if a master is down, even with a quorum, and leaves its keys. MONITOR shows no replies, so
 * those attempts "had a quorum". The log shows them as calls that end before their three tries, 200 ms apart, are over.
 */
const GIVES_UP_QUORUM = { name: "redlock-py-one-down", withinMs: 600 };
/** The log's times are rounded down to milliseconds, and a node's offset is off by up to two. */
const TOLERANCE_MS = 3;
const HOUR_MS = 3_600_000;

const CLOCK = fc
  .record({
    shiftMs: fc.oneof(fc.integer({ min: -10_000, max: 10_000 }), fc.integer({ min: -12 * HOUR_MS, max: 12 * HOUR_MS })),
    errorMs: fc.constantFrom(1, 1.5, 2),
    share: fc.constantFrom(-1, -0.5, 0, 0.5, 1),
  })
  .map(({ shiftMs, errorMs, share }) => ({ shiftMs, errorMs, mistakeMs: share * errorMs }));

/** One worker's request for the lock, with all its retries. */
interface Call {
  readonly worker: number;
  readonly from: number;
  readonly until: number;
  readonly isGranted: boolean;
}

function listCalls({ log }: RedlockRecording): Call[] {
  return log.flatMap(({ worker, event, at }, index) => {
    const answer = log.slice(index + 1).find((each) => each.worker === worker);
    return event === "wait" && answer
      ? { worker, from: at, until: answer.at, isGranted: answer.event === "grant" }
      : [];
  });
}

/** The workers whose connections sent these rounds. */
function listWorkers({ nodes }: RedlockRecording, rounds: readonly Round[]): (number | undefined)[] {
  const commands = rounds.flatMap((round) => [...round.commands.values()]);
  return [...new Set(commands.map(({ node, address }) => nodes.find((each) => each.node === node)?.workers[address]))];
}

/** The call of each attempt that had a quorum, in the order of the log. */
function listQuorums(recording: RedlockRecording, { clients }: Join): (Call | undefined)[] {
  const calls = listCalls(recording);
  return clients
    .flatMap(({ rounds }) => rounds.filter(({ kind, outcome }) => kind === "attempt" && outcome === "quorum"))
    .map((round) =>
      calls.find(
        ({ worker, from, until }) =>
          worker === listWorkers(recording, [round])[0] &&
          round.at >= from - TOLERANCE_MS &&
          round.at <= until + TOLERANCE_MS,
      ),
    )
    .sort((a, b) => calls.indexOf(a as Call) - calls.indexOf(b as Call));
}

describe.each(REDLOCK_LIBRARIES.flatMap((library) => [library, `${library}-one-down`]))("%s", (name) => {
  const recording = readRedlockRecording(`${REDLOCK_RECORDINGS}/${name}.json.br`);

  function expectTruth(join: Join): void {
    const grants = listCalls(recording).filter(
      ({ isGranted, from, until }) =>
        isGranted || (name === GIVES_UP_QUORUM.name && until - from < GIVES_UP_QUORUM.withinMs),
    );
    expect(grants).not.toEqual([]);
    expect(join.clients.map(({ rounds }) => listWorkers(recording, rounds)).sort()).toEqual([[0], [1], [2]]);
    expect(listQuorums(recording, join)).toEqual(grants);
    // The workers keep the lock busy, and the keys that redlock-py leaves do expire.
    const facts = name === GIVES_UP_QUORUM.name ? ["saturated", "expired"] : ["saturated"];
    expect(listFindings(toFacts(join)).filter(({ kind }) => !facts.includes(kind))).toEqual([]);
    const marks = toTimeline(toFacts(join), Math.round).lanes.flatMap((lane) => lane.marks);
    expect(marks.map(({ kind }) => kind).join()).not.toMatch(/lost_keys|second_holder|deleted_keys/);
    const rounds = join.clients.flatMap((client) => client.rounds);
    // A timed extension that follows its release belongs to no hold.
    const extensions = rounds.filter(({ kind, hold }) => kind === "extension" && hold !== undefined);
    expect(extensions.filter(({ outcome }) => outcome !== "quorum")).toEqual([]);
    const others = rounds.filter(({ kind, outcome }) => kind === "attempt" && outcome !== "quorum");
    const allowed = name.endsWith("-one-down") ? ["failed", "unknown"] : ["failed"];
    expect(others).not.toEqual([]);
    expect(others.filter(({ outcome = "" }) => !allowed.includes(outcome))).toEqual([]);
  }

  test("each worker is one client, and the attempts with a quorum are the grants of the log", () => {
    expectTruth(replayJoined(recording));
  });

  test("skewed clocks change none of that", async () => {
    const clocks = fc.array(CLOCK, { minLength: 5, maxLength: 5 });
    await fc.assert(
      fc.property(clocks, (each) => expectTruth(replayJoined(recording, each))),
      { numRuns: 5 },
    );
  });
});

test("a finding names no error code that may be a key's name", () => {
  const recording = readRedlockRecording(`${REDLOCK_RECORDINGS}/redsync.json.br`);
  const join = replayJoined(recording);
  const node = join.nodes[0]?.node ?? "";
  for (const { rounds } of join.clients)
    for (const { commands } of rounds) (commands as Map<string, unknown>).delete(node);
  const rising = ["otp_4821", "NOPERM"].map((code) => ({
    node,
    counter: `errorstat_${code}`,
    count: 4,
    withinMs: 5000,
  }));
  const text = JSON.stringify(listFindings({ ...toFacts(join), rising }).map(wordFinding));
  expect(text).toContain("NOPERM and Other errors are rising there");
  expect(text).not.toContain("otp_4821");
});

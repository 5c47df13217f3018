import { describe, expect, test } from "vitest";
import {
  type ApplicationLog,
  findLongestOutage,
  findOverlaps,
  findSections,
  type Section,
} from "../../tools/fault/application-log";
import { faultArguments } from "../../tools/fault/arguments";
import { planRestarts } from "../../tools/fault/restarts-plan";
import { judgeRestarts } from "../../tools/fault/restarts-verdict";
import { hasFailed, type SingleCell, type SingleFigures, singleTable } from "../../tools/fault/single-run";

function section(fromMs: number, untilMs: number, resource = "job"): Section {
  return { id: `${resource}:${fromMs}`, resource, isFree: resource === "free", isAborted: false, fromMs, untilMs };
}

/** An application that runs for a minute, and gets a free lock at these seconds. */
function grantedAt(seconds: readonly number[], ...sections: Section[]): ApplicationLog {
  const free = seconds.map((second) => section(1000 * second, 1000 * second, "free"));
  return { fromMs: 0, untilMs: 60_000, sections: [...free, ...sections] };
}

describe("the applications' logs", () => {
  test("a section ends at its signal, or else with the run", () => {
    const started = { kind: "started", resource: "job", isFree: false } as const;
    const sections = findSections(
      [
        { ...started, id: "a", atMs: 1 },
        { kind: "stopped", id: "a", isAborted: true, atMs: 5 },
        { ...started, id: "b", atMs: 6 },
        { kind: "stopped", id: "b", isAborted: true, atMs: 11 },
      ],
      10,
    );
    expect(sections).toMatchObject([
      { fromMs: 1, untilMs: 5, isAborted: true },
      { fromMs: 6, untilMs: 10, isAborted: false },
    ]);
  });

  test("sections overlap only on one resource, and not when they touch", () => {
    const sections = [section(0, 100), section(10, 20), section(90, 120), section(120, 130), section(0, 200, "other")];
    expect(findOverlaps(sections)).toMatchObject([
      { fromMs: 10, untilMs: 20 },
      { fromMs: 90, untilMs: 100 },
    ]);
  });

  test("one application's grants do not hide another's outage", () => {
    const logs = [grantedAt([10, 20, 30, 40, 50]), grantedAt([10, 20])];
    expect(findLongestOutage(logs, { fromMs: 0, untilMs: 60_000 })).toEqual({ fromMs: 20_000, untilMs: 60_000 });
  });

  test("the time before an application started is no outage", () => {
    const late = { ...grantedAt([52, 58]), fromMs: 50_000 };
    expect(findLongestOutage([late], { fromMs: 0, untilMs: 60_000 })).toEqual({ fromMs: 52_000, untilMs: 58_000 });
  });
});

describe("random restarts", () => {
  const downtimes = [{ fromMs: 20_000, untilMs: 32_000, crashes: [{ node: 0, downMs: 12_000, isEmpty: true }] }];
  const judge = (log: ApplicationLog) =>
    judgeRestarts({ fromMs: 0, untilMs: 60_000, ttlMs: 5000, logs: [log], downtimes });
  const resuming = [5, 10, 19, 38, 45, 52];
  const hold = section(15_000, 40_000);

  test("pass if locks are granted soon after the nodes are up, however long they were down", () => {
    const { kind, lines } = judge(grantedAt(resuming, hold));
    expect(kind).toBe("passed");
    expect(lines).toContain("Longest time without a grant: 19.0s; with all nodes up: 9.0s");
  });

  test("fail with an overlap, which is shown with its crashes", () => {
    const { kind, lines } = judge(grantedAt(resuming, hold, section(38_000, 45_000)));
    expect(kind).toBe("failed");
    expect(lines[0]).toMatch(/^Overlap of 2.0s on job:.*node 0 down for 12000 ms, then empty$/s);
  });

  test("fail if locking does not resume", () => {
    expect(judge(grantedAt([5, 10, 19], hold)).kind).toBe("failed");
  });

  test("are inconclusive if no hold met a kill", () => {
    expect(judge(grantedAt(resuming, section(1000, 2000))).kind).toBe("inconclusive");
  });

  test("follow from the seed, and hit any number of nodes, with and without their data", () => {
    const request = { seed: 1, nodes: 5, spanMs: 600_000 };
    const plan = planRestarts(request);
    expect(planRestarts(request)).toEqual(plan);
    const sizes = plan.map(({ crashes }) => new Set(crashes.map(({ node }) => node)).size);
    expect(new Set(sizes)).toEqual(new Set([1, 2, 3, 4, 5]));
    expect(plan.some(({ crashes }) => crashes.filter(({ isEmpty }) => isEmpty).length === 5)).toBe(true);
    expect(plan.some(({ crashes }) => crashes.every(({ isEmpty }) => !isEmpty))).toBe(true);
  });
});

describe("the faults of one Redis", () => {
  const cell = (figures: Partial<SingleFigures>): SingleCell => ({
    fault: { name: "crash", title: "A crash" },
    client: "redlock-5",
    result: { kind: "measured", overlaps: 0, overlapMs: 0, outageMs: 800, isStillOut: false, isKept: true, ...figures },
  });
  const cells = [cell({}), cell({ overlaps: 3, overlapMs: 1500, isKept: false }), cell({ isStillOut: true })];

  test("fail a library for an overlap, and for an outage that does not end", () => {
    expect(cells.map(hasFailed)).toEqual([false, true, true]);
  });

  test("show the overlap beside the time without a grant", () => {
    expect(singleTable(cells).split("\n").slice(2)).toEqual([
      "| A crash | redlock 5 | none | 0.8s | kept |",
      "| A crash | redlock 5 | 1.5s in 3 sections | 0.8s | lost |",
      "| A crash | redlock 5 | none | over 0.8s | kept |",
    ]);
  });
});

test("--single and --restarts refuse options that they would ignore", () => {
  expect(faultArguments(["--restarts"])).toMatchObject({ isRestarts: true, seconds: 600 });
  expect(() => faultArguments(["--single", "all", "--nodes", "3"])).toThrow("--single cannot be combined with --nodes");
  expect(() => faultArguments(["--restarts", "--guard", "full"])).toThrow("cannot be combined with --guard full");
  expect(() => faultArguments(["--single", "flood"])).toThrow("--single must be one of all, empty-restart");
});

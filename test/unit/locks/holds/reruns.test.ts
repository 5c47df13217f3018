import { expect, test } from "vitest";
import { groupEvents } from "@/components/history/entries";
import { createHold, type DoubleHolder, explainOverlaps } from "@/lib/contract";
import { Series } from "@/lib/locks/holds/ending/series";
import { HoldBudget, type HoldClass } from "@/lib/locks/holds/records/budget";

const MINUTE_MS = 60_000;

function rerun(series: Series, job: number, at: number) {
  const hold = createHold(`bull:mail:${job}:lock`, "aaaaaaaa", at);
  series.noteRerun({ ...hold, pattern: "bull:mail:*:lock", purpose: "job", rerunAfterMs: 5000 }, 30_000, at);
}

test("only reruns at three separate times within an hour are an issue, which ends by itself", () => {
  const series = new Series(() => false);
  for (let job = 0; job < 20; job += 1) rerun(series, job, job * 1000);
  rerun(series, 20, 40 * MINUTE_MS);
  rerun(series, 21, 70 * MINUTE_MS);
  expect([...series.listFlagged()]).toEqual([]);
  rerun(series, 22, 80 * MINUTE_MS);
  expect(series.find("bull:mail:22:lock")?.expiries).toMatchObject({ name: "bull:mail:*:lock", reruns: 3 });
  series.takeChanged(101 * MINUTE_MS);
  expect([...series.listFlagged()]).toEqual([]);
});

test("a sampled family still stores its reruns, and no estimated holds", () => {
  const budget = new HoldBudget();
  const offer = (kind: HoldClass, count: number, at: number) =>
    Array.from({ length: count }).filter(() => budget.admit("job:*", kind, at)).length;
  expect([offer("ordinary", 5000, 0), offer("estimated", 5000, 0)]).toEqual([120, 30]);
  expect((["ordinary", "estimated", "notable"] as const).map((kind) => offer(kind, 500, MINUTE_MS))).toEqual([
    50, 0, 500,
  ]);
});

function incident(
  resource: string,
  kind: DoubleHolder["cause"]["kind"],
  goneAt: number,
  at: number,
  isProven = false,
): DoubleHolder {
  const claim = { fingerprint: "aaaaaaaa", label: null };
  return {
    ...{ id: `${resource} ${at}`, kind: "double_holder", at, lock: { id: resource, resource }, overlapMs: 1000 },
    first: { ...claim, heldFrom: goneAt - 1000, heldUntil: goneAt, promisedUntil: null },
    second: { ...claim, heldFrom: at },
    ...{
      oldHolderActiveAt: isProven ? at + 500 : undefined,
      cause: { kind, text: "", nextStep: "" },
      nodes: [],
      timeline: [],
    },
  };
}

test("the stored incidents of one server event are one entry, and do not bury a proven overlap", () => {
  const restart = Array.from({ length: 48 }, (_, index) =>
    incident(`lock:${index % 6}`, "restarted", 100_000, 200_000 - index * 1000),
  );
  const all = [
    incident("lock:0", "restarted", 900_000, 900_500),
    ...restart,
    incident("lock:0", "outlasted_ttl", 5000, 5100, true),
  ];
  const entries = groupEvents(all.map((each) => ({ kind: each.kind, at: each.at, incident: each })));
  expect(entries.map(({ length }) => length)).toEqual([1, 48, 1]);
  expect(explainOverlaps(all, [], () => false).map(({ certainty }) => certainty)).toEqual([
    "fact",
    "possible",
    "possible",
  ]);
});

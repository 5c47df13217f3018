import { expect, test } from "vitest";
import { forceExpireAnswerSchema, releaseAnswerSchema, revokeAnswerSchema } from "@/lib/api/actions";
import { type AuditEntry, createHold } from "@/lib/contract";
import { addHold, createFigures } from "@/lib/history/holds/figures";
import { expositionOf, type Series } from "@/lib/server/telemetry/exposition";
import { holdFamilies } from "@/lib/server/telemetry/hold-metrics";
import { Tally } from "@/lib/server/telemetry/tally";

const quiet = { onIncident: () => () => false };
const entry = (action: string, outcome: string, details: unknown = {}): AuditEntry => ({
  ...{ id: "1", correlationId: "1", at: 1, phase: "outcome", actor: "x", target: "orders:42", reason: "why" },
  ...{ action, outcome, details },
});

test("figures are written as Prometheus reads them", () => {
  const series: Series[] = [
    { labels: {}, value: 0.5 },
    { labels: { node: 'a"b\\c\nd', state: "up" }, value: 1 },
  ];
  expect(expositionOf([{ name: "x_seconds", type: "gauge", help: "Time.", series }])).toBe(
    '# HELP x_seconds Time.\n# TYPE x_seconds gauge\nx_seconds 0.5\nx_seconds{node="a\\"b\\\\c\\nd",state="up"} 1\n',
  );
});

test("actions and votes are counted by closed lists, never by what somebody typed", () => {
  const tally = new Tally(quiet);
  const votes = [
    { node: "a", vote: "granted" },
    { node: "b", vote: "timeout" },
  ];
  tally.noteAction(entry("lock.acquired", "acquired", { votes }));
  tally.noteAction(entry("lock.acquired", "acquired", { votes }));
  tally.noteAction(entry("lock.acquired", "not_acquired: held_by_other"));
  tally.noteAction(entry("lock.revoked", "refused: lock_changed"));
  tally.noteAction(entry("lab.commanded", "client 17 has been told: wait"));
  tally.noteAction(entry("lab.commanded", "client 18 has been told: wait"));
  expect([...tally.actions.series()].filter(({ value }) => value > 0)).toEqual([
    { labels: { action: "lock.acquired", outcome: "acquired", reason: "" }, value: 2 },
    { labels: { action: "lock.acquired", outcome: "not_acquired", reason: "held_by_other" }, value: 1 },
    { labels: { action: "lock.revoked", outcome: "refused", reason: "lock_changed" }, value: 1 },
    { labels: { action: "lab.commanded", outcome: "done", reason: "" }, value: 2 },
  ]);
  expect([...tally.votes.series()]).toEqual([
    { labels: { action: "lock.acquired", node: "a", vote: "granted" }, value: 2 },
    { labels: { action: "lock.acquired", node: "b", vote: "timeout" }, value: 2 },
  ]);
});

test("every outcome of a force-expire, a revoke and a release has a series before it first happens", () => {
  const series = [...new Tally(quiet).actions.series()];
  const schemas = {
    "lock.force_expired": forceExpireAnswerSchema,
    "lock.revoked": revokeAnswerSchema,
    "lock.released": releaseAnswerSchema,
  };
  for (const [action, { shape }] of Object.entries(schemas))
    for (const outcome of shape.outcome.options)
      expect(series).toContainEqual({ labels: { action, outcome, reason: "" }, value: 0 });
});

test("holds are exported by pattern, with exact buckets, and unknown waiting is absent", () => {
  const [orders, jobs] = [createFigures(), { ...createFigures(), waitMs: 1500 }];
  const ends = [
    [1024, "released"],
    [1025, "released"],
    [3000, "expired"],
    [9000, "unknown"],
  ] as const;
  for (const [seenAt, end] of ends)
    addHold(orders, { ...createHold("orders:1", null, 0), seenAt, end, ttlMs: 3000 }, true);
  const lines = expositionOf(holdFamilies(new Map(Object.entries({ "orders:*": orders, "\udcff:*": jobs })))).split(
    "\n",
  );
  expect(lines).toEqual(
    expect.arrayContaining([
      'redlock_holds_total{pattern="orders:*"} 4',
      'redlock_holds_expired_total{pattern="orders:*"} 1',
      'redlock_hold_seconds_bucket{pattern="orders:*",le="0.256"} 0',
      'redlock_hold_seconds_bucket{pattern="orders:*",le="1.024"} 1',
      'redlock_hold_seconds_bucket{pattern="orders:*",le="2.048"} 2',
      'redlock_hold_seconds_bucket{pattern="orders:*",le="+Inf"} 3',
      'redlock_hold_seconds_sum{pattern="orders:*"} 5.049',
      'redlock_hold_seconds_count{pattern="orders:*"} 3',
    ]),
  );
  expect(lines.filter((line) => /^redlock_(wait|ttl)/.test(line))).toEqual([
    String.raw`redlock_wait_seconds_total{pattern="\\udcff:*"} 1.5`,
    'redlock_ttl_seconds{pattern="orders:*"} 3',
  ]);
});

test("an incident can be seen as an increase: its series is there before", () => {
  const causes = [...new Tally(quiet).incidents.series()];
  expect(causes).toContainEqual({ labels: { cause: "restarted" }, value: 0 });
});

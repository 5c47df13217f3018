import { expect, test } from "vitest";
import type { AuditEntry } from "@/lib/contract";
import { expositionOf, type Series } from "@/lib/server/telemetry/exposition";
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
  expect([...tally.actions.series()]).toEqual([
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

test("an incident can be seen as an increase: its series is there before", () => {
  const causes = [...new Tally(quiet).incidents.series()];
  expect(causes).toContainEqual({ labels: { cause: "restarted" }, value: 0 });
});

import {
  type ApplicationLog,
  findLongestOutage,
  findOverlaps,
  formatSeconds,
  lengthOf,
  type Period,
  type Section,
  type SectionOverlap,
} from "./application-log";
import { outageLimitMs } from "./outage-limit";
import type { Crash } from "./restarts-plan";

/** From the first kill of a round until its last node was up again. */
export interface Downtime extends Period {
  readonly crashes: readonly Crash[];
}

/** What happened in a run of `--restarts`. */
export interface RestartsHistory extends Period {
  readonly ttlMs: number;
  readonly logs: readonly ApplicationLog[];
  readonly downtimes: readonly Downtime[];
}

export interface RestartsVerdict {
  readonly kind: "passed" | "failed" | "inconclusive";
  /** The last line states the verdict. */
  readonly lines: readonly string[];
}

export function judgeRestarts(history: RestartsHistory): RestartsVerdict {
  const { logs, downtimes } = history;
  const sections = logs.flatMap((log) => log.sections);
  const contended = sections.filter(({ isFree }) => !isFree);
  const overlaps = findOverlaps(contended);
  const crashes = downtimes.flatMap((downtime) => downtime.crashes);
  const meetsCrash = (section: Section): boolean =>
    downtimes.some(({ fromMs }) => section.fromMs < fromMs && fromMs < section.untilMs);
  const exposed = contended.filter(meetsCrash);
  const outageMs = lengthOf(findLongestOutage(logs, history));
  const waitMs = Math.max(...listUptimes(history).map((uptime) => lengthOf(findLongestOutage(logs, uptime))));
  const limitMs = outageLimitMs(history.ttlMs);
  const figures = [
    ...overlaps.map((overlap) => describeOverlap(overlap, history)),
    `Kills: ${crashes.length}, of which ${crashes.filter(({ isEmpty }) => isEmpty).length} restarted empty`,
    `Grants: ${contended.length} of contended locks, ${sections.length - contended.length} of free locks`,
    `Holds that met a kill: ${exposed.length}, of which ${exposed.filter(({ isAborted }) => isAborted).length} were stopped by their signal`,
    `Overlaps: ${overlaps.length}`,
    `Longest time without a grant: ${formatSeconds(outageMs)}; with all nodes up: ${formatSeconds(waitMs)}`,
  ];
  const conclude = (kind: RestartsVerdict["kind"], reason: string): RestartsVerdict => ({
    kind,
    lines: [...figures, `${kind.toUpperCase()}: ${reason}`],
  });
  if (overlaps.length > 0) return conclude("failed", "a lock had two holders");
  if (waitMs > limitMs) return conclude("failed", `no grant for over ${formatSeconds(limitMs)} with all nodes up`);
  // Few holds leave few chances for an overlap.
  const exposedMin = Math.max(1, Math.floor(downtimes.length / 2));
  if (exposed.length < exposedMin) return conclude("inconclusive", `at least ${exposedMin} holds must meet a kill`);
  return conclude("passed", `no overlap, and a grant within ${formatSeconds(limitMs)} whenever all nodes were up`);
}

function listUptimes({ fromMs, untilMs, downtimes }: RestartsHistory): readonly Period[] {
  const starts = [fromMs, ...downtimes.map((downtime) => downtime.untilMs)];
  return starts.map((startMs, index) => ({ fromMs: startMs, untilMs: downtimes[index]?.fromMs ?? untilMs }));
}

function describeOverlap(overlap: SectionOverlap, history: RestartsHistory): string {
  const { first, second } = overlap;
  const span = ({ fromMs, untilMs }: Period): string =>
    `${formatSeconds(fromMs - history.fromMs)} to ${formatSeconds(untilMs - history.fromMs)}`;
  const describeCrash = ({ node, downMs, isEmpty }: Crash): string =>
    `node ${node} down for ${downMs} ms${isEmpty ? ", then empty" : ""}`;
  const during = history.downtimes.filter(({ fromMs, untilMs }) => untilMs > first.fromMs && fromMs < second.fromMs);
  return [
    `Overlap of ${formatSeconds(lengthOf(overlap))} on ${first.resource}:`,
    ...[first, second].map((section) => `  ${span(section)}: ${section.id}`),
    ...during.map((downtime) => `  ${span(downtime)}: ${downtime.crashes.map(describeCrash).join("; ")}`),
  ].join("\n");
}

// What applications wrote in their own logs, and the figures that follow from it. Times are those of `nowMs`.

/** One line of an application's log. */
export type LogLine =
  /** Written after the grant. `isFree`: nobody else ever asks for this resource. */
  | {
      readonly kind: "started";
      readonly id: string;
      readonly resource: string;
      readonly isFree: boolean;
      readonly atMs: number;
    }
  /** Written before the release, or when the signal aborts. */
  | { readonly kind: "stopped"; readonly id: string; readonly isAborted: boolean; readonly atMs: number };

export interface Period {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** The time in which an application worked under a lock. */
export interface Section extends Period {
  readonly id: string;
  readonly resource: string;
  readonly isFree: boolean;
  /** The lock's signal ended the work. */
  readonly isAborted: boolean;
}

/** The period in which an application ran, and its sections in the order in which they began. */
export interface ApplicationLog extends Period {
  readonly sections: readonly Section[];
}

/** The period in which two sections of one resource both ran. */
export interface SectionOverlap extends Period {
  readonly first: Section;
  readonly second: Section;
}

export function lengthOf({ fromMs, untilMs }: Period): number {
  return untilMs - fromMs;
}

/** @param endMs ends the sections that were still running */
export function findSections(lines: readonly LogLine[], endMs: number): readonly Section[] {
  const sections = new Map<string, Section>();
  for (const line of lines) {
    if (line.atMs > endMs) continue;
    const { id, atMs } = line;
    if (line.kind === "started") {
      const { resource, isFree } = line;
      sections.set(id, { id, resource, isFree, fromMs: atMs, untilMs: endMs, isAborted: false });
      continue;
    }
    const section = sections.get(id);
    if (section !== undefined) sections.set(id, { ...section, untilMs: atMs, isAborted: line.isAborted });
  }
  return [...sections.values()];
}

/** One overlap for each section that began while another one of its resource ran. */
export function findOverlaps(sections: readonly Section[]): readonly SectionOverlap[] {
  const overlaps: SectionOverlap[] = [];
  const lastToEnd = new Map<string, Section>();
  for (const second of sections.toSorted((a, b) => a.fromMs - b.fromMs)) {
    const first = lastToEnd.get(second.resource);
    if (first !== undefined && second.fromMs < first.untilMs) {
      overlaps.push({ first, second, fromMs: second.fromMs, untilMs: Math.min(first.untilMs, second.untilMs) });
    }
    if (first === undefined || second.untilMs > first.untilMs) lastToEnd.set(second.resource, second);
  }
  return overlaps;
}

/** The longest part of a period in which one of the applications ran and got none of its free locks. */
export function findLongestOutage(logs: readonly ApplicationLog[], period: Period): Period {
  let longest: Period = { fromMs: period.fromMs, untilMs: period.fromMs };
  for (const log of logs) {
    let fromMs = Math.max(log.fromMs, period.fromMs);
    const endMs = Math.min(log.untilMs, period.untilMs);
    const grants = log.sections.filter(({ isFree }) => isFree).map((section) => section.fromMs);
    for (const untilMs of [...grants.filter((atMs) => atMs > fromMs && atMs < endMs), endMs]) {
      if (untilMs - fromMs > lengthOf(longest)) longest = { fromMs, untilMs };
      fromMs = untilMs;
    }
  }
  return longest;
}

export function formatSeconds(ms: number): string {
  return `${(ms / 1000).toFixed(ms < 100 ? 3 : 1)}s`;
}

// Records which times the statistics and the ordinary holds cover, so that no time is counted twice. Here, a *gap* is a
// period that no console has counted.

import { readValue, type Store } from "@/lib/database";

/** Only the latest gaps are kept. An older one is then taken as counted. */
const GAPS_MAX = 200;

/** Unix times: after `from`, up to and including `until`. */
export interface Period {
  readonly from: number;
  readonly until: number;
}

/** Everything up to `until`, except the gaps. This is a stored format, in which earlier versions have no `gaps`. */
export interface CountedTime {
  readonly until: number;
  readonly gaps?: readonly Period[];
}

export function isCounted({ until, gaps = [] }: CountedTime, at: number): boolean {
  return at <= until && !gaps.some((gap) => gap.from < at && at <= gap.until);
}

export function addPeriod({ until, gaps = [] }: CountedTime, period: Period): CountedTime {
  const remaining = [...gaps, { from: until, until: period.from }]
    .flatMap((gap) => [
      { from: gap.from, until: Math.min(gap.until, period.from) },
      { from: Math.max(gap.from, period.until), until: gap.until },
    ])
    .filter((gap) => gap.from < gap.until);
  return { until: Math.max(until, period.until), gaps: remaining.slice(-GAPS_MAX) };
}

export async function readUncounted({ database, owner }: Store): Promise<readonly Period[]> {
  const counted: CountedTime | null = JSON.parse((await readValue(database, `holds ${owner.cluster}`)) ?? "null");
  return counted?.gaps ?? [];
}

// The holders of a shared lock, from one reading to the next.

import type { HoldRecord } from "@/lib/contract";

type Listed = readonly { readonly fingerprint: string }[];

/** Whether one of the recorded holders is still there. */
export function hasSharerOf({ sharers }: HoldRecord, listed: Listed | undefined): boolean {
  return (
    listed !== undefined && sharers.some(({ fingerprint }) => listed.some((each) => each.fingerprint === fingerprint))
  );
}

/** Adds the time at which each holder was first seen, which is `now` for a new one. Oldest first. */
export function dateSharers<Sharer extends Listed[number]>(
  listed: readonly Sharer[],
  known: HoldRecord["sharers"],
  now: number,
): (Sharer & { readonly at: number })[] {
  const times = new Map(known.map(({ fingerprint, at }) => [fingerprint, at]));
  return listed.map((sharer) => ({ ...sharer, at: times.get(sharer.fingerprint) ?? now })).sort((a, b) => a.at - b.at);
}

import type { History } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";

/** A part of the time axis. */
export type Span<Value> = Value & { readonly from: number; readonly until: number };

/** What lasts from `at` on until the next entry, as parts of the time axis. @param to end of the last one */
export function spansOf<Value extends { readonly at: number }>(entries: readonly Value[], to: number): Span<Value>[] {
  return entries.map((entry, index) => ({ ...entry, from: entry.at, until: entries[index + 1]?.at ?? to }));
}

export type QuorumLook = "full" | "reduced" | "lost" | "unknown";

/** @param voting null = not measured */
export function quorumLook({ voting, n }: History["quorum"][number]): QuorumLook {
  if (voting === null) return "unknown";
  if (voting < quorumOf(n)) return "lost";
  return voting < n ? "reduced" : "full";
}

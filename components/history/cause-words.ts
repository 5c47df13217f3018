import { Clock, Eraser, Gavel, type LucideIcon, Power, Scissors } from "lucide-react";
import type { DoubleHolder, IncidentCause } from "@/lib/api/contract";
import { formatDuration } from "@/lib/web";

export const CAUSE_LOOKS: Readonly<Record<IncidentCause, { readonly icon: LucideIcon; readonly word: string }>> = {
  forced: { icon: Gavel, word: "forced by an operator" },
  restarted: { icon: Power, word: "restarted empty" },
  flushed: { icon: Eraser, word: "flushed" },
  clock: { icon: Clock, word: "clock put forward" },
  shortened: { icon: Scissors, word: "expiry shortened" },
};

type Fate = DoubleHolder["nodes"][number]["fate"];

export const FATE_WORDS: Readonly<Record<Fate, string>> = {
  kept: "still has it",
  released: "deleted",
  expired: "ended",
  silent: "no answer",
  forced: "taken away",
  restarted: "lost in a restart",
  flushed: "flushed",
  clock: "ended early",
  shortened: "shortened",
};

/** How long both clients could take the lock for theirs. @param overlapMs null = no end */
export function overlapWords(overlapMs: number | null): string {
  return overlapMs === null ? "a time without end" : formatDuration(overlapMs);
}

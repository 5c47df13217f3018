import type { LabEvent } from "@/lib/contract";
import { firstTry, grantTo, of, whetherGranted } from "./reading";
import type { Question } from "./scenario";

/** For scenarios in which the first client can only reach a bare majority of the masters. */
export const BARE_MAJORITY: Question = {
  id: "bare-majority",
  cue: { kind: "fault", act: "cut" },
  before: "cut: traffic blocked in both directions",
  ask: "Alice is partitioned from some nodes and reaches exactly a quorum. Does she acquire the lock?",
  options: ["No: every node must respond", "Yes"],
  // An attempt that failed because the machine was busy does not count, see `acquireFree`.
  answer: (events) => (grantTo(events, "A") === undefined ? whetherGranted(events, "A") : 1),
};

/** When the client with the restart guard gets the lock. @param held name of the holder, next of the other client */
export function whenGuarded(
  events: readonly LabEvent[],
  { held, next }: { readonly held: string; readonly next: string },
): number | null {
  if (firstTry(events, next) === undefined) return null;
  const granted = grantTo(events, next);
  if (granted === undefined) return 2;
  const before = of(events, "granted").findLast(({ client, atMs }) => client === held && atMs < granted.atMs);
  return before === undefined ? null : Number(granted.atMs > before.untilMs);
}

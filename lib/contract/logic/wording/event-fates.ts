// Words for what became of the holds in a server event.

import { formatDuration } from "../../helpers/duration";
import { type EventHold, HOLD_FATES, type ServerEvent } from "../../schemas/history/server-events";
import { readableKey } from "../names/readable-key";

export const SHORT_HOLDS_MISSING = "Holds of under a second may be missing.";

const FATE_WORDS = {
  lost: "lost while its holder relied on it",
  gone: "gone, or released just then",
  back: "back, although it had ended",
  kept: "kept",
} as const;

/** Such as "another holder followed 3s later; gone, or released just then". */
export function describeFate({ fate, followedAfterMs }: Pick<EventHold, "fate" | "followedAfterMs">): string {
  const words = fate === undefined ? "lost" : FATE_WORDS[fate];
  return followedAfterMs === undefined
    ? words
    : `another holder followed ${formatDuration(followedAfterMs)} later; ${words}`;
}

/** The number of holds that the event did not leave as they were. */
export function countAffected({ fates, lost }: Pick<ServerEvent, "fates" | "lost">): number {
  return fates === undefined ? lost : fates.lost + fates.gone + fates.back;
}

/** Such as "another holder followed on export; 1 lock lost, 2 gone, 5 kept". */
export function summarizeFates(events: readonly ServerEvent[]): string {
  const parts = HOLD_FATES.flatMap((fate) => {
    const count = events.reduce((sum, { fates, lost }) => sum + (fates?.[fate] ?? (fate === "lost" ? lost : 0)), 0);
    return count === 0 ? [] : { count, fate };
  }).map(({ count, fate }, index) => {
    const noun = index > 0 ? "" : count === 1 ? "lock " : "locks ";
    return `${count.toLocaleString("en-US")} ${noun}${fate}`;
  });
  if (parts.length === 0)
    return events.every(({ fates }) => fates) ? "no held locks were seen" : "no locks known to be lost";
  const affected = events.flatMap(({ holds }) => holds).filter(({ fate }) => fate !== "kept");
  const followed = affected.filter(({ followedAfterMs }) => followedAfterMs !== undefined);
  const names = [...new Set((followed.length > 0 ? followed : affected).map(({ resource }) => readableKey(resource)))];
  const examples = names.slice(0, 3).join(", ") + (names.length > 3 ? " and others" : "");
  if (followed.length > 0) return `another holder followed on ${examples}; ${parts.join(", ")}`;
  return parts.join(", ") + (examples && ` (${examples})`);
}

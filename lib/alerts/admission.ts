import type { Before, IssueFacts } from "./facts";
import { isOpen } from "./state";

/** Alerts of one cause. The state is one database row that every evaluation rewrites, so it must stay small. */
const ALERTS_MAX = 500;
/** Silenced issues leave the remaining room to the others. */
const SILENCED_MAX = 400;

interface AlertSlots {
  readonly own: readonly IssueFacts[];
  readonly overflow: readonly IssueFacts[];
  /** An issue has joined the overflow. */
  readonly hasGrown: boolean;
}

/**
 * Decides which issues of one cause get an alert of their own, and which share the overflow alert. An issue keeps its place until it ends.
 *
 * New issues that do not all fit overflow together, which leaves room for a later, unrelated one. A silenced issue without room waits for the end
 * of its silence.
 *
 * @param before with the alerts of this cause only
 */
export function admitIssues(
  issues: readonly IssueFacts[],
  { alerts, overflowing }: Before,
  { overflowId, isCovered }: { readonly overflowId: string; readonly isCovered: (name: string) => boolean },
): AlertSlots {
  const open = new Set(alerts.filter(isOpen).map(({ id }) => id));
  const stored = alerts.find(({ id, goneAt }) => id === overflowId && goneAt === null);
  const isSilenced = ({ locks }: IssueFacts): boolean => locks.every(({ resource }) => isCovered(resource));
  const [known, others] = partition(issues, ({ id }) => open.has(id));
  if (overflowing === undefined && stored !== undefined) {
    // After a restart or takeover, only the number of its locks is known.
    const overflow = stored.scope?.isSilenced ? others : others.filter((issue) => !isSilenced(issue));
    const count = overflow.reduce((sum, { locks }) => sum + locks.length, 0);
    return { own: known, overflow, hasGrown: count > (stored.scope?.count ?? 0) };
  }
  const [folded, added] = partition(others, ({ id }) => overflowing?.has(id) === true);
  const [silenced, loud] = partition(added, isSilenced);
  if (loud.length > 0 && open.size + loud.length > ALERTS_MAX)
    return { own: known, overflow: [...loud, ...folded], hasGrown: true };
  const room = Math.max(0, SILENCED_MAX - open.size - loud.length);
  return { own: [...known, ...loud, ...silenced.slice(0, room)], overflow: folded, hasGrown: false };
}

function partition(issues: readonly IssueFacts[], fits: (issue: IssueFacts) => boolean): [IssueFacts[], IssueFacts[]] {
  const parts: [IssueFacts[], IssueFacts[]] = [[], []];
  for (const issue of issues) parts[fits(issue) ? 0 : 1].push(issue);
  return parts;
}

// An issue's ID depends on its family, so it changes when families merge and with some upgrades. Receivers and silences know the alert's ID, which stays.

import type { Before, IssueFacts } from "./facts";
import { countLocks, type StoredAlert } from "./state";

/** Their IDs name processes, so another ID is another incident. */
const PROCESS_KINDS: readonly IssueFacts["kind"][] = ["client", "deadlock"];

/**
 * Gives each issue the ID of the alert that it continues: a firing or silenced one of its kind, whose own issue is gone and whose locks it contains.
 *
 * Of several such alerts, one takes over the issue, and the others last as long as their own locks are in it. So does a silenced alert, or its
 * silence would spread to the family.
 */
export function continueAlerts(
  issues: readonly IssueFacts[],
  { alerts, mutes: silences }: Pick<Before, "alerts" | "mutes">,
): IssueFacts[] {
  const isSilenced = ({ id }: StoredAlert): boolean => silences.some(({ cause }) => cause === id);
  const isQuiet = (alert: StoredAlert): boolean => isSilenced(alert) || alert.scope?.isSilenced === true;
  const active = alerts.filter((alert) => countTold(alert) > 0 || (alert.goneAt === null && isSilenced(alert)));
  const byId = new Map(issues.map((issue) => [issue.id, issue]));
  if (active.every(({ id }) => byId.has(id))) return [...issues];
  const findOwn = ({ id, issueId = id }: StoredAlert): IssueFacts | undefined => byId.get(id) ?? byId.get(issueId);
  const orphans = active.filter((alert) => findOwn(alert) === undefined);
  const wanted = new Set(orphans.flatMap(({ locks }) => locks.map(({ resource }) => resource)));
  const byLock = new Map<string, IssueFacts>();
  for (const issue of wanted.size === 0 ? [] : issues)
    for (const { resource } of issue.locks) if (wanted.has(resource)) byLock.set(resource, issue);
  const findSuccessor = (alert: StoredAlert): IssueFacts | undefined =>
    alert.locks.flatMap(({ resource }) => byLock.get(resource) ?? []).find((issue) => mayContinue(issue, alert));
  const byIssue = Map.groupBy(active, (alert) => findOwn(alert) ?? findSuccessor(alert));

  return issues.flatMap((issue) => {
    const candidates = (byIssue.get(issue) ?? []).toSorted(
      (a, b) => countTold(b) - countTold(a) || countLocks(b) - countLocks(a),
    );
    if (candidates.length === 0) return issue;
    const main =
      candidates.find(findOwn) ??
      candidates.find((alert) => !isQuiet(alert)) ??
      // An alert that stores only some of its locks cannot be limited to them.
      candidates.find((alert) => countLocks(alert) > alert.locks.length);
    const others = candidates.filter((alert) => alert !== main);
    const silenced = new Set(others.filter(isQuiet).flatMap((alert) => selectLocks(issue, alert)));
    return [
      {
        ...issue,
        id: main?.id ?? issue.id,
        issueId: issue.id,
        locks: silenced.size === 0 ? issue.locks : issue.locks.filter((lock) => !silenced.has(lock)),
      },
      ...others.map((alert) => ({ ...issue, id: alert.id, locks: selectLocks(issue, alert) })),
    ].filter(({ locks }) => locks.length > 0);
  });
}

function mayContinue({ kind }: IssueFacts, { id, growth }: StoredAlert): boolean {
  if (growth !== undefined) return false;
  // The expiry of a dead leader's key resolves nothing.
  return kind === "no_leader" || (id.startsWith(`${kind}-`) && !PROCESS_KINDS.includes(kind));
}

function selectLocks(issue: IssueFacts, alert: StoredAlert): IssueFacts["locks"] {
  const names = new Set(alert.locks.map(({ resource }) => resource));
  return issue.locks.filter(({ resource }) => names.has(resource));
}

/** The channels on which it is firing. */
function countTold({ told }: StoredAlert): number {
  return Object.values(told).filter(({ since }) => since !== null).length;
}

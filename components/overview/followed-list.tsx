import type { ReactNode } from "react";
import {
  BULK_ITEMS_MAX,
  countOf,
  type Followed,
  formatDuration,
  getLockPath,
  RESTART_WAITERS,
  resourceIdOf,
  STILL_BLOCKED_LABELS,
} from "@/lib/contract";
import { useIssues, useLock } from "@/lib/web";
import { OldHolderWarning } from "../locks/detail/holder-facts";
import { ActionButton, listQuickActions } from "../locks/quick-actions";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { TimeAgo } from "../ui/clock-time";
import { PanelLink } from "../ui/panel";
import { ResourceName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { Hint } from "../ui/tooltip";
import { useAct } from "../ui/use-act";
import { openBulkAction } from "./advised-action";

const OLD_HOLDERS = "A holder may consider its revoked lock valid until it expires.";

type Props = { readonly followed: readonly Followed[]; readonly label?: string; readonly isInline?: boolean };

/** Recent actions, and what followed. */
export function FollowedList({ followed, label = "Follow-up", isInline = false }: Props) {
  if (followed.length === 0) return null;
  return (
    <section aria-label={label} role="status" className="wrap-anywhere grid gap-2">
      {followed.map((action) => (
        <div
          key={action.id}
          className={`grid gap-0.5 ${isInline ? "" : "rounded-xl border border-line bg-panel px-4 py-2"}`}
        >
          <p>
            <ResourceName name={action.resource} />
            {action.locks > 1 && ` and ${(action.locks - 1).toLocaleString("en-US")} more`}{" "}
            <b className="font-semibold">{nameAction(action)}</b>{" "}
            <span className="text-mute">
              <TimeAgo at={action.at} /> by {action.actor} ·
            </span>{" "}
            {followedWords(action)}
            {action.reason !== null && <Hint label="Why" text={action.reason} />}
          </p>
          {action.unfinished !== undefined && <Unfinished {...action} />}
          {action.stillBlocked !== undefined && (
            <p className="font-semibold text-risk">
              Clients may still be blocked: {action.stillBlocked.map((kind) => STILL_BLOCKED_LABELS[kind]).join("; ")}.
              {action.stillBlocked.includes("waiters_not_woken") && ` ${RESTART_WAITERS}`}
            </p>
          )}
          {action.action === "lock.revoked" &&
            (action.locks === 1 ? <RevokedLock resource={action.resource} /> : <p>{OLD_HOLDERS}</p>)}
        </div>
      ))}
    </section>
  );
}

function nameAction({ action, unfinished, oldKeysOnly }: Followed): string {
  if (action === "lock.revoked") return "revoked";
  if (unfinished !== undefined) return "unfinished force-expire";
  return oldKeysOnly ? "cleared of old keys" : "force-expired";
}

/** The force-expires that have missed a node. While it is down, their locks have no key that a list could show. */
export function UnfinishedList() {
  const followed = useIssues().data?.followed ?? [];
  return <FollowedList label="Unfinished force-expires" followed={followed.filter(({ unfinished }) => unfinished)} />;
}

/** Offers to finish a force-expire once a node that it missed shows an old key. */
function Unfinished({ resource, locks, unfinished = 0 }: Followed): ReactNode {
  const lock = useLock(resourceIdOf(resource)).data;
  const issues = useIssues().data?.causes.filter((each) => each.forceExpireUnfinished && each.locks <= BULK_ITEMS_MAX);
  const blocked = useBlockedReason(resource);
  const { problem, act } = useAct();
  const issue =
    locks > 1
      ? (issues?.find(({ items }) => items.some((each) => each.resource === resource)) ?? issues?.[0])
      : undefined;
  const ofLock = lock?.missedKeys && listQuickActions(lock).find(({ kind }) => kind === "force-expire");
  const ofIssue = issue && {
    kind: "force-expire" as const,
    label: `Finish for ${countOf(issue.locks, "lock")}`,
    disabledReason: null,
    open: () => act(() => openBulkAction(issue, "force-expire")),
  };
  const finish = ofIssue ?? ofLock;
  return (
    <div className="flex flex-wrap items-center gap-x-3 gap-y-1">
      <p className="text-risk">
        {locks > 1 ? `Keys of ${countOf(unfinished, "lock")}` : "Its key"} may remain on a node that was missed.
        {!finish && " Once that node is back, you can finish it here."}
      </p>
      {finish && <ActionButton size="small" action={finish} disabledReason={blocked} />}
      <PanelLink href={getLockPath(resourceIdOf(resource))}>View lock</PanelLink>
      <Problem text={problem} />
    </div>
  );
}

function RevokedLock({ resource }: { readonly resource: string }) {
  const state = useLock(resourceIdOf(resource));
  return state.kind === "ready" ? <OldHolderWarning lock={state.data} /> : <p>{OLD_HOLDERS}</p>;
}

/** "Acquired by another client within 4.0 s" */
export function followedWords({ locks, taken, firstAfterMs, returned }: Followed): string {
  if (returned !== undefined)
    return `The same value is back${locks > 1 ? ` in ${returned.toLocaleString("en-US")} of them` : ""}. A new job may use that value too, a restart may have restored it, or the old holder is still running: check its log`;
  if (taken === 0) return "No new holder observed";
  const many = `${taken.toLocaleString("en-US")} of ${locks.toLocaleString("en-US")} acquired by other clients`;
  if (firstAfterMs === null) return locks === 1 ? "Acquired by another client" : many;
  const after = formatDuration(firstAfterMs);
  if (locks === 1) return `Acquired by another client within ${after}`;
  return `${many}, the first within ${after}`;
}

import type { ReactNode } from "react";
import { BULK_ITEMS_MAX, countOf, type Issue, LOCK_STATUSES, type LockDetail, readableKey } from "@/lib/contract";
import { type RemovalVerb, readIssue } from "@/lib/web";
import { ActionDialog } from "../locks/actions/action-dialog";
import { openMatchesDialog } from "../locks/actions/matches-dialog";
import { ACTIONS } from "../locks/actions/outcomes";
import { ActionButton, ADVISED_ACTIONS, listQuickActions } from "../locks/quick-actions";
import { useBlockedReason } from "../locks/use-blocked-reason";
import { openOverlay } from "../ui/overlay";
import { WrappingName } from "../ui/resource-name";
import { Problem } from "../ui/states";
import { useAct } from "../ui/use-act";
import { getAdvisedLock, getIssueFamily, isAboutConnections } from "./issue-words";

/** A lock whose holder has recovered is held, or at risk while nodes are down. */
const UNRECOVERED = LOCK_STATUSES.filter((status) => status !== "held" && status !== "at_risk");

/** Opens the dialog for all locks of an issue; the list names only the first few. */
export async function openBulkAction(issue: Issue, verb: RemovalVerb): Promise<void> {
  const [{ id, locks, search }, family] = [issue, getIssueFamily(issue)];
  if (locks > BULK_ITEMS_MAX) return openMatchesDialog(verb, { q: search, family, preset: "all", sort: "attention" });
  const { items } = await readIssue(id);
  const oldKeysOnly = verb === "force-expire" ? issue.forceExpireUnfinished : undefined;
  const held = items.flatMap(({ fingerprint, ...lock }) =>
    fingerprint === null ? [] : [{ ...lock, fingerprint, oldKeysOnly }],
  );
  const isAboutHolders = ["client", "stuck", "deadlock"].includes(issue.kind);
  openOverlay(<ActionDialog verb={verb} items={held} statuses={isAboutHolders ? UNRECOVERED : undefined} />);
}

/** `lock` is the one on display. */
type Props = { readonly issue: Issue; readonly lock: LockDetail };

/** An issue's one action: the advised one, or the first that a step names. It covers several locks only if they share their evidence. */
export function AdvisedAction({ issue, lock }: Props): ReactNode {
  const blocked = useBlockedReason(lock.resource);
  const { isBusy, problem, act } = useAct();
  const { locks, advice, sharesEvidence } = issue;
  const groupKind = ADVISED_ACTIONS[advice?.action ?? "none"];
  // An action covers one connection's locks. Above the limit it would use the issue's search, which also finds those of others.
  const spansConnections = isAboutConnections(issue) && (issue.connection === undefined || locks > BULK_ITEMS_MAX);
  // Some locks with old keys may have new holders, unless the advice is to force-expire all of them.
  const mayHaveNewHolders =
    issue.forceExpireUnfinished === true && groupKind === undefined && issue.counts.leftover < locks;
  const isForAll =
    locks > 1 &&
    !spansConnections &&
    !mayHaveNewHolders &&
    (sharesEvidence === true || (groupKind !== undefined && !getAdvisedLock(issue)));
  const advised = isForAll ? groupKind : ADVISED_ACTIONS[lock.advice.action];
  const named = lock.advice.buttons?.find((button) => button === "force_expire" || button === "request_release");
  // Its dialog takes only the old keys, so it is also offered beside a new holder.
  const isFinishing = issue.forceExpireUnfinished === true && lock.missedKeys !== undefined && !isForAll;
  const kind = isFinishing ? "force-expire" : (advised ?? ADVISED_ACTIONS[named ?? "none"]);
  if (kind === undefined) return null;
  if (isForAll && kind !== "request-release")
    return (
      <>
        <ActionButton
          action={{
            kind,
            label: `${ACTIONS[kind].label} ${countOf(locks, "lock")}`,
            disabledReason: blocked ?? (isBusy ? "in progress" : null),
            open: () => act(() => openBulkAction(issue, kind)),
          }}
        />
        <Problem text={problem} />
      </>
    );
  const action = listQuickActions(lock).find((each) => each.kind === kind);
  // The issue is about its own holder, not about a successor.
  const { fingerprint = null } = issue.items.find(({ id }) => id === lock.id) ?? {};
  const hasChanged = !isFinishing && fingerprint !== null && fingerprint !== lock.holder?.fingerprint;
  if (action === undefined || lock.verdict === "free" || hasChanged) return null;
  return (
    <ActionButton isLong action={action} disabledReason={blocked}>
      <span className="wrap-anywhere line-clamp-2">
        {action.label}
        {locks > 1 && <WrappingName text={` ${readableKey(lock.resource)}`} />}…
      </span>
    </ActionButton>
  );
}

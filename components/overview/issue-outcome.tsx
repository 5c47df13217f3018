import { CircleCheck, CircleQuestionMark, ShieldBan, TriangleAlert } from "lucide-react";
import type { ReactNode } from "react";
import type { Issue, IssueList, LockDetail } from "@/lib/contract";
import type { Loadable } from "@/lib/web";
import { NodeText } from "../nodes/node-text";
import { Button } from "../ui/button";
import { issueTitle } from "./issue-words";

const OUTCOMES = {
  resolved: { title: "Resolved", icon: CircleCheck, color: "text-ok" },
  revoked: { title: "Revoked: waiting for expiry", icon: ShieldBan, color: "text-risk" },
  lost: { title: "Lost: its holder may still rely on it", icon: TriangleAlert, color: "text-risk" },
  blocked: { title: "Not resolved: clients may still be blocked", icon: TriangleAlert, color: "text-risk" },
  unfinished: { title: "Unfinished: a node was missed", icon: TriangleAlert, color: "text-risk" },
  changed: { title: "Not resolved: the issue has changed", icon: TriangleAlert, color: "text-risk" },
  unknown: { title: "Unknown: the lock cannot be read", icon: CircleQuestionMark, color: "text-unk" },
  unlisted: { title: "Issue no longer listed", icon: CircleQuestionMark, color: "text-unk" },
} as const;

type Outcome = keyof typeof OUTCOMES;

/** An issue also leaves the list when its locks become unreadable or move to another issue, so the server's assessment of the lock decides. */
export function assessLockIssue(
  state: Loadable<LockDetail>,
  items: Issue["items"],
  { causes, followed }: Pick<IssueList, "causes" | "followed">,
): Outcome {
  if (state.kind === "loading") return "unlisted";
  if (state.kind === "failed" || state.staleBecause !== null || state.data.verdict === "possibly_held")
    return "unknown";
  const { id: shownId, revoked, status, severity, formerHolder } = state.data;
  if (formerHolder?.end === "lost") return "lost";
  const ids = new Set(items.map(({ id }) => id));
  const successors = causes.filter((issue) => issue.items.some(({ id }) => ids.has(id)));
  if (successors.some(({ trouble }) => trouble === null)) return "changed";
  const isBlocked = (item: Issue["items"][number]): boolean =>
    followed.some(({ resource, stillBlocked }) => resource === item.resource && stillBlocked !== undefined);
  if (status === "blocked" || items.some(isBlocked)) return "blocked";
  const isUnfinished = (item: Issue["items"][number]): boolean =>
    followed.some(({ resource, unfinished }) => resource === item.resource && unfinished !== undefined);
  if (items.some(isUnfinished)) return "unfinished";
  const isOnlyNodeIssue = status === "at_risk";
  // Only the lock on display was read; the issue's other locks may be on a failed node.
  const mayHideOthers = (issue: Issue): boolean =>
    issue.counts.possibly_held > 0 &&
    (issue.locks > issue.items.length || issue.items.some(({ id }) => id !== shownId && ids.has(id)));
  if ((severity !== null && !revoked && !isOnlyNodeIssue) || (ids.size > 1 && causes.some(mayHideOthers)))
    return "unlisted";
  return revoked ? "revoked" : "resolved";
}

type Props = {
  readonly outcome: Outcome;
  /** The most urgent remaining issue. */
  readonly next: Issue | undefined;
  readonly onChoose: (id: string | null) => void;
  readonly children?: ReactNode;
};

export function IssueOutcome({ outcome, next, onChoose, children }: Props): ReactNode {
  const { title, icon: Icon, color } = OUTCOMES[outcome];
  return (
    <section aria-label="Outcome" className="wrap-anywhere grid gap-2 px-5 py-3.5">
      <div className="flex flex-wrap items-center justify-between gap-2">
        <p aria-live="polite" className={`flex items-center gap-2 font-semibold text-[16px] ${color}`}>
          <Icon aria-hidden className="size-5 shrink-0" />
          {title}
        </p>
        <Button isLong onClick={() => onChoose(next?.id ?? null)}>
          <span className="line-clamp-2">
            <NodeText>{next === undefined ? "Dismiss" : `Next: ${issueTitle(next)}`}</NodeText>
          </span>
        </Button>
      </div>
      {children}
    </section>
  );
}

import type { Advice } from "@/lib/contract";
import { type Detail, type Issue, isAboutNodes, type Lock, type Pages } from "./observe";

/** The kinds of issue to which a lock with this status must belong. */
const ISSUE_KINDS: Partial<Record<string, readonly Issue["kind"][]>> = {
  stuck: ["stuck", "client", "deadlock", "crash_loop"],
  blocking: ["stuck", "crash_loop"],
  suspect: ["stuck", "crash_loop"],
  lost: ["lost"],
  no_expiry: ["no_expiry"],
};

const DESTROYS =
  /\b(stop|restart|force-expire|revoke) (it|its|one|that|the|them|any)\b|, (force-expire|revoke)\b|request a release/i;
const CHECKS = /\b(if|once)\b/i;

/** Principles 1 and 14: neither a removal nor stopping a process is advised without a check. */
export function findUnsafeAdvice(advised: readonly { readonly advice: Advice | null }[]): string[] {
  return advised.flatMap(({ advice }) => {
    const isDestructive = advice?.action === "revoke" || advice?.action === "force_expire";
    if (isDestructive && !advice.check) return `advice: ${advice.action} has no check`;
    const unchecked = (advice?.steps ?? []).filter((step, index, steps) => {
      const at = step.search(DESTROYS);
      return at >= 0 && !CHECKS.test(step.slice(0, at)) && steps[index - 1] !== advice?.check;
    });
    return unchecked.map((step) => `advice: "${step}" has no check`);
  });
}

/** Where the list, its searches, the details and the issues say different things about a lock. */
export function findDisagreements(pages: Pages): string[] {
  return pages.details.flatMap((detail) => {
    const row = pages.locks.find(({ resource }) => resource === detail.resource);
    const found = [...compareWithList(detail, row, pages), ...compareWithIssues(detail, pages.issues)];
    return found.map((text) => `agreement: ${text} (${detail.resource}, token ${detail.holder?.fingerprint})`);
  });
}

function* compareWithList(detail: Detail, row: Lock | undefined, { stuck, problems }: Pages): Generator<string> {
  const { resource, status, advice, actions } = detail;
  if (detail.stuck !== (status === "stuck")) yield `status is ${status}, but stuck is ${detail.stuck}`;
  if (actions?.[advice.action]?.allowed === false) yield `${advice.action} is advised, but not allowed`;
  if (row === undefined) {
    if (detail.holder !== null) yield "a key is not listed";
    return;
  }
  const [listed, detailed] = [summarize(row), summarize(detail)];
  if (listed !== detailed) yield `the list has ${listed}, the detail ${detailed}`;
  if (stuck.includes(resource) !== (status === "stuck")) yield `is:stuck disagrees with the status ${status}`;
  if (ISSUE_KINDS[status ?? ""] && !problems.includes(resource)) yield `is:problem omits the status ${status}`;
}

function* compareWithIssues(detail: Detail, issues: readonly Issue[]): Generator<string> {
  const { resource, status, verdict, advice, waiting } = detail;
  const own = issues.filter(({ items }) => items.some((item) => item.resource === resource));
  if (own.length > 1) yield `it belongs to ${own.length} issues`;
  const [issue] = own;
  const kinds = ISSUE_KINDS[status ?? ""];
  // An issue names only its first locks.
  const candidates = issue ? [issue] : issues.filter(({ items, locks }) => items.length < locks);
  if (kinds && !candidates.some(({ kind }) => kinds.includes(kind)))
    yield `status is ${status}, but its issue is ${issue?.kind ?? "missing"}`;
  if (issue === undefined || isAboutNodes(issue)) return;
  // These also last while the lock is free or held normally.
  if (issue.kind === "expiring" || (issue.kind === "lost" && status !== "lost") || issue.kind === "crash_loop") return;
  if (issue.kind === "two_holders" || issue.kind === "different_masters") return;
  const needsStatus = Object.values(ISSUE_KINDS).some((each) => each?.includes(issue.kind));
  if (!kinds && (needsStatus || status === "free")) yield `its issue is ${issue.kind}, but its status is ${status}`;
  if ((status === "blocking" || status === "suspect") && issue.locks === 1 && issue.severity !== "warning")
    yield `status is ${status}, but its issue is ${issue.severity}`;
  if (issue.counts[verdict] === 0) yield `its issue counts no ${verdict} lock`;
  const isAdvisedLock = issue.locks === 1 || (issue.kind === "deadlock" && issue.items[0]?.resource === resource);
  if (isAdvisedLock && issue.advice?.action !== advice.action)
    yield `the detail advises ${advice.action}, the issue ${issue.advice?.action}`;
  if (issue.locks === 1 && (issue.waiting?.count ?? 0) !== (waiting?.count ?? 0))
    yield `the detail has ${waiting?.count} waiting, the issue ${issue.waiting?.count}`;
}

function summarize({ verdict, status, holder, evidence }: Lock): string {
  return [verdict, status, holder?.fingerprint, ...evidence.map(({ kind }) => kind).sort()].join(" ");
}

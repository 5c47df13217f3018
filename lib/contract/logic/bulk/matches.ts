// Which of the locks that match a search a force-expire or revoke changes. The pages and the CLI both decide here.

import { countOf } from "../../helpers/words";
import type { HolderConnection } from "../../schemas/holders/holder-connection";
import type { LockList, LockState } from "../../schemas/locks/answers";
import { LOCK_STATUS_LABELS, LOCK_STATUSES, type LockStatusKind } from "../locks/lock-status";
import { readableKey } from "../names/readable-key";
import { LIKE_DATA } from "../search/list-view";
import { describeRefusals, type NodeOutcome } from "../wording/action-results";

/** Most matches that one action covers. */
export const MATCHES_MAX = 5000;

/** The statuses that are included unless the operator chooses others. */
export const DEFAULT_STATUSES: readonly LockStatusKind[] = ["stuck"];

/** Why a match is left alone, whatever its status. */
const SKIP_LABELS = {
  active: "whose holder may be active",
  data: "that may be data",
  no_holder: "without a single holder",
  changed: "ended, changed hands or stopped matching",
  refused: "refused",
  unchecked: "could not be checked",
} as const;
type SkipReason = keyof typeof SKIP_LABELS;

type Match = Pick<LockState, "id" | "resource" | "status" | "certainty" | "holder">;

/** What a bulk action or its dry run returned for one lock. */
export interface ItemResult {
  readonly answer: {
    readonly outcome: string;
    readonly nodes: readonly NodeOutcome[];
    readonly holdId?: string;
    readonly expiry?: string;
    readonly family?: string;
    readonly mayBeConnected?: boolean;
    readonly connection?: Pick<HolderConnection, "status">;
    readonly activeHolder?: object;
    readonly mayBeData?: object;
  } | null;
  readonly error?: { readonly code: string; readonly message: string } | null;
}

/** Three readings, which must be taken in this order. */
export interface MatchesPreview<Result extends ItemResult = ItemResult> {
  readonly matches: readonly Match[];
  /** By resource. Each one fixes a hold. */
  readonly dryRuns: ReadonlyMap<string, Result>;
  /** The same search again, for the statuses. One from before the dry run could belong to an earlier hold with the same value. */
  readonly rechecked: readonly Match[];
  readonly excluded: NonNullable<LockList["excluded"]>;
  /** The number of locks that are not among the matches, because a pattern fits them only in another letter case. */
  readonly otherCase: number;
  /** The number of matches after the first `MATCHES_MAX`. */
  readonly beyondLimit: number;
  readonly isScanComplete: boolean;
  /** No watch of the keys lasts from the preview that the operator reads until the action. */
  readonly isUnwatched?: boolean;
}

/** One hold, as the bulk action identifies it. */
export interface Target {
  readonly id: string;
  readonly resource: string;
  readonly fingerprint: string;
  readonly holdId: string | undefined;
  /** "any" if its active holder is accepted. */
  readonly expiry: string | undefined;
  readonly isLock?: true;
}

/**
 * The holders that may still be working, which are included only on request.
 *
 * - closed: the connection has closed, but no renewal was missed
 * - connected: the connection is open or in an unknown state. This choice includes the other.
 */
export type HolderChoice = "closed" | "connected";

interface Candidate {
  readonly target: Target;
  readonly family: string;
  readonly status: LockStatusKind;
  /** The choice that it needs besides that of its status; null if it needs none. */
  readonly needs: HolderChoice | null;
}

interface Skipped {
  readonly reason: SkipReason | "status_changed";
  readonly label: string;
  readonly count: number;
  /** The first few different reasons that the API gave. */
  readonly messages: readonly string[];
}

const MESSAGES_MAX = 5;
const CALLS_MAX = 100;

interface StatusGroup {
  readonly status: LockStatusKind;
  readonly isIncluded: boolean;
  readonly count: number;
  readonly families: readonly { readonly family: string; readonly count: number }[];
}

/** The holds that need a `HolderChoice` as well as the choice of their status. */
export interface HolderGroup {
  readonly isIncluded: boolean;
  readonly count: number;
  readonly statuses: readonly StatusGroup[];
}

export interface MatchesPlan {
  readonly included: readonly LockStatusKind[];
  readonly targets: readonly Target[];
  /** The holds that can be included: worst status first, then the largest family. */
  readonly statuses: readonly StatusGroup[];
  readonly closed: HolderGroup;
  readonly connected: HolderGroup;
  /** The number of holds that are chosen otherwise and need the operator's word, whether or not it is given. */
  readonly active: number;
  readonly mayBeData: number;
  readonly skipped: readonly Skipped[];
}

/** The operator's word for the holds that need it. */
export interface Accepted {
  readonly activeHolders?: boolean;
  /** The keys that may be data are locks. */
  readonly areLocks?: boolean;
}

/** Each match is counted once: under its status, under its holder's connection, or as skipped. */
export function planMatches(
  { matches, dryRuns, rechecked, isUnwatched = false }: MatchesPreview,
  included: readonly LockStatusKind[],
  choice: HolderChoice | null = null,
  accepted: Accepted = {},
): MatchesPlan {
  const latest = new Map(rechecked.map((lock) => [lock.resource, lock]));
  // Without a watch, a key without a TTL cannot be shown to be untouched, and any other may be renewing unseen.
  const mayBeActive = (expiry: string): boolean => isUnwatched && (accepted.activeHolders || expiry.includes("never"));
  const found = matches.map((lock) =>
    classify(lock, dryRuns.get(lock.resource), latest.get(lock.resource), mayBeActive),
  );
  const isChosen = (needs: HolderChoice | null): boolean =>
    needs === null || needs === choice || choice === "connected";
  const isIncluded = (each: Candidate | SkipReason): each is Candidate =>
    typeof each !== "string" && included.includes(each.status) && isChosen(each.needs);
  const classified = found.map((each): Candidate | SkipReason => {
    if (!isIncluded(each)) return each;
    if (each.target.isLock && !accepted.areLocks) return "data";
    return each.target.expiry === "any" && !accepted.activeHolders ? "active" : each;
  });
  const candidates = classified.filter((each) => typeof each !== "string");
  const groupHolders = (kind: HolderChoice | null): HolderGroup => {
    const own = candidates.filter(({ needs }) => needs === kind);
    return {
      isIncluded: isChosen(kind),
      count: own.length,
      statuses: groupByStatus(own, isChosen(kind) ? included : []),
    };
  };
  const skipped = (Object.keys(SKIP_LABELS) as SkipReason[]).map((reason) => {
    const own = matches.filter((_, index) => classified[index] === reason);
    const given = reason === "changed" ? [] : own.flatMap(({ resource }) => listMessages(dryRuns.get(resource)));
    return {
      reason,
      label: SKIP_LABELS[reason],
      count: own.length,
      messages: joinCalls([...new Set(given)]).slice(0, MESSAGES_MAX),
    };
  });
  return {
    included,
    targets: candidates.filter(isIncluded).map(({ target }) => target),
    statuses: groupHolders(null).statuses,
    closed: groupHolders("closed"),
    connected: groupHolders("connected"),
    active: found.filter((each) => isIncluded(each) && each.target.expiry === "any").length,
    mayBeData: found.filter((each) => isIncluded(each) && each.target.isLock).length,
    skipped: skipped.filter(({ count }) => count > 0),
  };
}

/** Makes one message of those that differ only in the call, in backquotes, with which they end. */
function joinCalls(messages: readonly string[]): string[] {
  return Array.from(
    Map.groupBy(messages, (text) => text.replace(/`[^`]+`$/, "")),
    ([lead, texts]) => {
      const calls = texts.slice(0, CALLS_MAX).map((text) => text.slice(lead.length + 1, -1));
      const rest = texts.length > CALLS_MAX ? ` Then preview again for the other ${texts.length - CALLS_MAX}.` : "";
      return calls[0] ? `${lead}\`${calls.join("; ")}\`${rest}` : lead;
    },
  );
}

function groupByStatus(candidates: readonly Candidate[], included: readonly LockStatusKind[]): StatusGroup[] {
  const statuses = LOCK_STATUSES.map((status) => {
    const own = candidates.filter((each) => each.status === status);
    const families = [...Map.groupBy(own, ({ family }) => family)]
      .map(([family, { length }]) => ({ family, count: length }))
      .sort((a, b) => b.count - a.count || a.family.localeCompare(b.family, "en"));
    return { status, isIncluded: included.includes(status), count: own.length, families };
  });
  return statuses.filter(({ count }) => count > 0);
}

function listMessages(result: ItemResult | undefined): readonly string[] {
  return result?.error ? [result.error.message] : describeRefusals(result?.answer?.nodes);
}

/** The status by which a hold is included. Including the locks of unknown status must not include keys that may be data. */
export function getSelectionStatus({ certainty, status }: Pick<LockState, "certainty" | "status">): LockStatusKind {
  return certainty === "possible" ? "possible" : status;
}

const SKIPPED_BY_CODE: Readonly<Record<string, SkipReason>> = {
  lock_changed: "changed",
  layout_refused: "refused",
  forbidden: "refused",
};

function classify(
  { id, resource, holder }: Match,
  dryRun: ItemResult | undefined,
  latest: Match | undefined,
  mayBeActive: (expiry: string) => boolean,
): Candidate | SkipReason {
  if (holder === null) return "no_holder";
  if (dryRun?.answer == null) return SKIPPED_BY_CODE[dryRun?.error?.code ?? ""] ?? "unchecked";
  const {
    outcome,
    nodes,
    holdId,
    expiry,
    family = resource,
    activeHolder,
    mayBeData,
    mayBeConnected,
    connection,
  } = dryRun.answer;
  const { fingerprint } = holder;
  if (outcome === "none") return nodes.some(({ isRefused }) => isRefused) ? "refused" : "unchecked";
  if (latest?.holder?.fingerprint !== fingerprint) return "changed";
  // A token of the engine needs no expiry. For another key, an unread one proves as little as none.
  const isActive =
    activeHolder !== undefined || ((expiry !== undefined || !latest.holder.client) && mayBeActive(expiry ?? "never"));
  return {
    target: {
      id,
      resource,
      fingerprint,
      holdId,
      expiry: isActive ? "any" : expiry,
      ...(mayBeData && { isLock: true }),
    },
    family,
    status: getSelectionStatus(latest),
    needs: mayBeConnected ? (connection?.status === "closed" ? "closed" : "connected") : null,
  };
}

const NAMED_FAMILIES_MAX = 12;

/** The holds of one status, as the label and the hint of its choice. */
export function describeHolds({ status, count, families }: Omit<StatusGroup, "isIncluded">): {
  readonly label: string;
  readonly hint: string;
} {
  const format = (holds: number): string => holds.toLocaleString("en-US");
  const named = families
    .slice(0, NAMED_FAMILIES_MAX)
    .map((each) => readableKey(each.family) + (families.length > 1 ? ` (${format(each.count)})` : ""));
  const rest = families.length > named.length ? ` and ${families.length - named.length} more` : "";
  return { label: `${format(count)} ${LOCK_STATUS_LABELS[status]}`, hint: named.join(", ") + rest };
}

/** The holds that the action skipped although the preview included them. */
export function listSkippedByStatus(results: readonly ItemResult[]): Skipped[] {
  const count = results.filter(({ error }) => error?.code === "status_changed").length;
  return count === 0
    ? []
    : [{ reason: "status_changed", label: "whose status is no longer included", count, messages: [] }];
}

export function describeSkipped({ count, label, messages }: Skipped): string {
  return `Skipped: ${count} ${label}${messages.length > 0 ? `. ${messages.join(" ")}` : ""}`;
}

/** What a preview leaves out, apart from the statuses that are not included. */
export function describeOmissions(
  { excluded, otherCase, beyondLimit, isScanComplete }: MatchesPreview,
  { skipped }: MatchesPlan,
): { readonly notes: readonly string[]; readonly warnings: readonly string[] } {
  const [notes, warnings]: [string[], string[]] = [skipped.map(describeSkipped), []];
  for (const { term, count } of excluded) {
    if (term === LIKE_DATA) {
      if (count > 0) notes.push(`Left alone: ${countOf(count, "key")} named like sessions or other data.`);
    } else if (count > 0) notes.push(`The exclusion ${term} spared ${countOf(count, "lock")}.`);
    else
      warnings.push(`The exclusion ${term} spared no lock. Check its spelling: a pattern must match the whole name.`);
  }
  if (otherCase > 0)
    notes.push(`Left alone: ${countOf(otherCase, "lock")} that the pattern matches only in another letter case.`);
  if (beyondLimit > 0)
    warnings.push(
      `Only the first ${MATCHES_MAX} matches are covered. Repeat the action for the other ${countOf(beyondLimit, "lock")}.`,
    );
  if (!isScanComplete) warnings.push("Not every key was read, so more locks may match.");
  return { notes, warnings };
}

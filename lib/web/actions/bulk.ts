import type { BulkBody, Calls, ForceExpireAnswer, RevokeAnswer } from "@/lib/api/actions";
import {
  type BatchOptions,
  BULK_ITEMS_MAX,
  describeActiveHolder,
  type EmergencyOffer,
  HOLDER_ITEMS_MAX,
  sendInBatches,
} from "@/lib/contract";
import { type ApiError, asApiError } from "../requests/api-error";
import { call } from "../requests/request";
import { type RemovalVerb, readLock, refresh } from "./actions";
import { heldLocks } from "./held-locks";

/** A selected lock, with the token it had then. */
export interface BulkItem {
  readonly id: string;
  readonly resource: string;
  readonly fingerprint: string;
  /** Limits the force-expire of one lock to these nodes. */
  readonly nodes?: string[];
  /** Finishes an earlier force-expire: the server deletes only the keys that it missed. */
  readonly oldKeysOnly?: true;
  /** Its value names the holder. */
  readonly isNamed?: boolean;
  /** From the dry run, or "any" to accept an active holder. */
  readonly expiry?: string;
  /** From the dry run. */
  readonly holdId?: string;
  /** The operator's word that a key which may be data is a lock. */
  readonly isLock?: true;
  /** Skips the wait for a reentrant lock's lowest count. A bulk action cannot. */
  readonly atOnce?: true;
  /** Why an earlier attempt was refused. It is not sent. */
  readonly activeHolder?: ForceExpireAnswer["activeHolder"];
}

/** The value that all of the locks have, if it names their holder. */
export function findCommonHolder(items: readonly BulkItem[]): string | null {
  const fingerprint = items[0]?.fingerprint ?? null;
  return items.every((item) => item.isNamed === true && item.fingerprint === fingerprint) ? fingerprint : null;
}

/** How many locks like these one action takes. */
export function getBulkLimit(items: readonly BulkItem[]): number {
  return findCommonHolder(items) === null ? BULK_ITEMS_MAX : HOLDER_ITEMS_MAX;
}

/**
 * Outcome of one item, also in a dry run.
 *
 * expired: no node has the token any more. revoked: the holder can no longer extend it. partial: nodes that did not answer may still have it. changed: the lock has another token now.
 * skipped: its status is not included, or its holder may be active. gone: it was free already. unreachable: too few nodes answered to know. refused: its client's locks are not to be released
 * from outside, or the nodes refused. failed: nothing was done, see the reason. unknown: no response arrived. untouched: not sent.
 */
export const BULK_OUTCOMES = [
  "expired",
  "revoked",
  "partial",
  "changed",
  "skipped",
  "gone",
  "unreachable",
  "refused",
  "failed",
  "unknown",
  "untouched",
] as const;
export type BulkOutcome = (typeof BULK_OUTCOMES)[number];

export interface BulkReport {
  readonly item: BulkItem;
  readonly outcome: BulkOutcome;
  /** Null if there was no response. */
  readonly answer: ForceExpireAnswer | RevokeAnswer | null;
  /** Monotonic milliseconds. */
  readonly takenAt: number;
  readonly reason: string | null;
  /** Why the server refused this lock, or the request failed. */
  readonly error?: { readonly code: string; readonly message: string };
  /** For a force-expire that was refused because the audit log is unavailable. */
  readonly emergency?: EmergencyOffer;
  /** The console refused because somebody may be at work. Another confirmation can override that. */
  readonly doubt?: "active_holder" | "working";
  /** With `oldKeysOnly`: the missed nodes that have the value, but no key that is known to be old. */
  readonly unclearNodes?: string[];
  /** The dry run is being repeated, so a renewal would be noticed. */
  readonly isLive?: boolean;
}

/** Locks in one request of a dry run. Small, so that it shows progress. Each request of the action itself is as large as possible, and one entry in the record. */
const DRY_RUN_ITEMS = 20;
/** A large dry run sends more locks in each request instead. */
const DRY_RUN_REQUESTS_MAX = 50;

/** A request may take several timeouts of slow nodes, for each `BULK_ITEMS_MAX` locks. */
const EXTRA_TIMEOUT_MS = 60_000;

/** Errors after which the server may have executed the request. */
const LOST_ANSWERS: readonly ApiError["code"][] = [
  "console_unreachable",
  "console_timeout",
  "unreadable_answer",
  "internal",
];

/**
 * Force-expires or revokes locks. With `dryRun` nothing is changed. Never throws: a failed request ends the run, and the reports contain
 * the reason. `signal` aborts no request, since its outcome would be unknown.
 *
 * @returns one report for each item, in order
 */
export async function sendBulkRemoval(
  verb: RemovalVerb,
  items: readonly BulkItem[],
  options: Omit<BulkBody, "items">,
  { signal, onProgress }: BatchOptions = {},
): Promise<readonly BulkReport[]> {
  const dryRunSize = Math.max(DRY_RUN_ITEMS, Math.ceil(items.length / DRY_RUN_REQUESTS_MAX));
  const size = options.dryRun === true ? dryRunSize : getBulkLimit(items);
  let stoppedBecause: string | null = null;
  const send = async (chunk: readonly BulkItem[]): Promise<readonly BulkReport[]> => {
    if (stoppedBecause !== null) return [];
    try {
      return await sendChunk(verb, chunk, options, signal);
    } catch (cause) {
      const error = asApiError(cause);
      stoppedBecause = `Not started: ${error.message}`;
      return chunk.map((item) => ({ ...failedReport(item, error, options.dryRun), error }));
    } finally {
      if (!options.dryRun) refresh(chunk.map(({ id }) => id));
    }
  };
  const reports = await sendInBatches(items, size, send, { signal, onProgress });
  if (!options.dryRun) forgetOwnLocks(reports);
  const rest = items.slice(reports.length);
  return [...reports, ...rest.map((item) => report(item, "untouched", stoppedBecause ?? "Stopped before this lock."))];
}

/** A lock that this tab both held and removed is no loss to report. Its token is kept while it has other resources. */
function forgetOwnLocks(reports: readonly BulkReport[]): void {
  const removed = reports.flatMap(({ item, outcome }) => (outcome === "expired" || outcome === "revoked" ? item : []));
  for (const { token, fingerprint, resources } of heldLocks.get())
    if (resources.every((name) => removed.some((item) => item.resource === name && item.fingerprint === fingerprint)))
      heldLocks.forget(token);
}

/** Force-expires or revokes one lock. Never throws. */
export async function sendRemoval(
  verb: RemovalVerb,
  item: BulkItem,
  { reason, dryRun }: Pick<BulkBody, "reason" | "dryRun">,
): Promise<BulkReport> {
  const { id, fingerprint, expiry, holdId, isLock, atOnce, nodes, oldKeysOnly } = item;
  try {
    const answer = await call(`POST /locks/{id}/${verb}`, {
      params: { id },
      body: {
        fingerprint,
        expiry,
        holdId,
        isLock,
        reason,
        dryRun,
        ...(atOnce && { atOnce }),
        ...(nodes && { nodes }),
        ...(oldKeysOnly && { oldKeysOnly }),
      },
    });
    const result = report(item, outcomeOf(answer), null, answer);
    if (!dryRun) forgetOwnLocks([result]);
    return result;
  } catch (cause) {
    const error = asApiError(cause);
    const { code, requestId, details } = error;
    const refusal = reportEmergencyOffer(item, details) ?? reportDoubt(item, details);
    if (refusal !== null) return refusal;
    const text = `${describeFailure(error, dryRun)}${requestId === null ? "" : ` Request ID: ${requestId}`}`;
    if (mayHaveApplied(error, dryRun)) return report(item, "unknown", text);
    return {
      ...(await reportError(item, code, code === "lock_changed" ? error.message : text, details)),
      error: { code, message: error.message },
    };
  } finally {
    if (!dryRun) refresh([id]);
  }
}

type BulkAnswer = Calls["POST /locks/bulk/force-expire" | "POST /locks/bulk/revoke"]["answer"];

async function sendChunk(
  verb: RemovalVerb,
  chunk: readonly BulkItem[],
  options: Omit<BulkBody, "items">,
  signal?: AbortSignal,
): Promise<readonly BulkReport[]> {
  const body: BulkBody = {
    ...options,
    items: chunk.map(({ resource, fingerprint, expiry, holdId, isLock, oldKeysOnly }) => ({
      resource,
      fingerprint,
      expiry,
      holdId,
      isLock,
      oldKeysOnly,
    })),
  };
  const send = (sent: BulkBody): Promise<BulkAnswer> =>
    call(`POST /locks/bulk/${verb}`, {
      body: sent,
      extraTimeoutMs: EXTRA_TIMEOUT_MS * Math.ceil(chunk.length / BULK_ITEMS_MAX),
    });
  const stop = () => {
    // Without an answer the action goes on, and its own request says so.
    send({ ...body, stop: true }).catch(() => undefined);
  };
  if (options.dryRun !== true) signal?.addEventListener("abort", stop);
  const { items } = await send(body).finally(() => signal?.removeEventListener("abort", stop));
  const results = new Map(items.map((result) => [result.resource, result]));
  return Promise.all(chunk.map((item) => reportOf(item, results.get(item.resource))));
}

/** @param result undefined when the server stopped before this item */
async function reportOf(item: BulkItem, result: BulkAnswer["items"][number] | undefined): Promise<BulkReport> {
  if (result?.answer != null)
    return { ...report(item, outcomeOf(result.answer), null, result.answer), error: result.error ?? undefined };
  if (result?.error == null) return report(item, "unknown", "The console returned no result.");
  const { code, message, details } = result.error;
  const refusal = reportDoubt(item, details) ?? (await reportError(item, code, message, details));
  return reportEmergencyOffer(item, details) ?? { ...refusal, error: result.error };
}

/** @returns null if the error has no emergency steps */
function reportEmergencyOffer(item: BulkItem, details: unknown): BulkReport | null {
  if (typeof details !== "object" || details === null || !("prerequisites" in details)) return null;
  const emergency = details as EmergencyOffer;
  return { ...report(item, "failed", emergency.refusal), emergency };
}

/** The API's own message names request fields. @returns null if another confirmation cannot override the error */
function reportDoubt(item: BulkItem, details: unknown): BulkReport | null {
  const { doubt, activeHolder } = (details ?? {}) as Pick<BulkItem, "activeHolder"> & { readonly doubt?: string };
  if (doubt === "working") {
    const reason = "Its thread kept working under the lock. To skip this wait, force-expire it by itself, twice.";
    return { ...report(item, "skipped", reason), doubt };
  }
  if (doubt !== "active_holder" || activeHolder === undefined) return null;
  return { ...report({ ...item, activeHolder }, "skipped", describeActiveHolder(activeHolder).fact), doubt };
}

async function reportError(item: BulkItem, code: string, message: string, details: unknown): Promise<BulkReport> {
  switch (code) {
    case "lock_changed":
      if (item.oldKeysOnly) {
        const { unclearNodes } = (details ?? {}) as Pick<BulkReport, "unclearNodes">;
        return { ...report(item, "changed", message), unclearNodes };
      }
      if (typeof details === "object" && details !== null && "isRewritten" in details)
        return report(item, "changed", message);
      if (await isFree(item.id)) return report(item, "gone", "The key no longer exists.");
      return report(item, "changed", message);
    case "layout_refused":
      return report(item, "refused", message);
    case "status_changed":
      return report(item, "skipped", message);
    case "not_recorded":
      return report(item, "unknown", message);
    case "stopping":
      return report(item, "untouched", message);
    default:
      return report(item, "failed", message);
  }
}

function outcomeOf({ outcome, nodes }: ForceExpireAnswer | RevokeAnswer): BulkOutcome {
  if (outcome !== "none") return outcome;
  if (nodes.some(({ isKept }) => isKept)) return "changed";
  if (nodes.some(({ isRefused }) => isRefused)) return "refused";
  const results = nodes.map(({ result }) => result);
  if (results.includes("unreachable")) return "unreachable";
  return results.includes("changed") ? "changed" : "gone";
}

/** Tells whether a lock without the selected token is free or has another holder. */
async function isFree(id: string): Promise<boolean> {
  try {
    return (await readLock(id)).verdict === "free";
  } catch {
    return false; // not known, so the outcome stays "changed"
  }
}

function failedReport(item: BulkItem, error: ApiError, dryRun?: boolean): BulkReport {
  return report(item, mayHaveApplied(error, dryRun) ? "unknown" : "failed", describeFailure(error, dryRun));
}

function mayHaveApplied({ code }: ApiError, dryRun = false): boolean {
  return !dryRun && LOST_ANSWERS.includes(code);
}

/** The next step after a timeout is to check for a change, which a dry run cannot have made. */
function describeFailure({ code, message, nextStep }: ApiError, dryRun = false): string {
  return dryRun && code === "console_timeout" ? "The preview timed out." : `${message} ${nextStep}`;
}

function report(
  item: BulkItem,
  outcome: BulkOutcome,
  reason: string | null,
  answer: BulkReport["answer"] = null,
): BulkReport {
  return { item, outcome, answer, reason, takenAt: performance.now() };
}

// A command reads the masters once and continues from the stored holds, as a console does after a restart. This says what that may miss.

import { setTimeout as sleep } from "node:timers/promises";
import {
  countOf,
  EVIDENCE_KINDS,
  type Evidence,
  type HoldRecord,
  type LockDetail,
  type LockState,
  maySeeKey,
  readDuration,
  type SearchWord,
  searchWords,
  spelledValues,
} from "@/lib/contract";
import { ABSENT_MS } from "@/lib/locks";
import type { Output } from "./command";
import type { Session } from "./session";

/** Every other kind needs observation over time. */
const INSTANT_EVIDENCE: readonly Evidence["kind"][] = ["no_expiry", "minority"];
export const READING_LIMITS = "A command knows a lock's age and past only as far as a console has recorded them.";

/** The search words and sort order that one reading cannot answer, as the user wrote them. */
export function findHistoryTerms(search: string, sort = ""): readonly string[] {
  const words = searchWords(search)
    .filter(needsHistory)
    .map(({ text }) => text);
  return /^-?(since|attention)$/.test(sort) ? [...words, `--sort ${sort}`] : words;
}

function needsHistory({ qualifier, value }: SearchWord): boolean {
  if (qualifier === "is:") return /^(problem|stuck)$/i.test(value);
  if (qualifier === "age<" || qualifier === "age>") return "ms" in readDuration(value, "s");
  if (qualifier !== "evidence:") return false;
  const [prefix = ""] = spelledValues(value);
  return EVIDENCE_KINDS.some((kind) => kind.startsWith(prefix) && !INSTANT_EVIDENCE.includes(kind));
}

/** Where to get the full answer. @param path below `/api/v1` */
export function referToConsole(path: string): string {
  return `For complete results, use a running console: its pages, or GET /api/v1${path}`;
}

/** Advice from one reading must not contradict an issue that took a console longer to see. @param latest the lock's latest stored hold */
export function deferToRecordedIssue(lock: LockDetail, latest: HoldRecord | undefined): LockDetail {
  if (latest?.end !== null || latest.fingerprint !== lock.holder?.fingerprint) return lock;
  const { evidence = [] } = latest.conditions.find(({ until }) => until === null) ?? {};
  const isSeen = evidence.every((kind) => lock.evidence.some((each) => each.kind === kind));
  if (isSeen || !["none", "wait", "investigate"].includes(lock.advice.action)) return lock;
  const reason = `When a console last recorded this lock, it had an issue that one reading cannot confirm (${evidence.join(", ")}). Follow the advice on the lock's page.`;
  return { ...lock, advice: { action: "investigate", reason, check: null } };
}

/** Adds what a console's trace saw of the holders of possible locks. */
export async function addTracedHolders<Lock extends LockState>(
  locks: readonly Lock[],
  { store, context }: Session,
): Promise<Lock[]> {
  const { addPossibleHolders } = await import("@/lib/history");
  return addPossibleHolders(store, locks, (resource) => maySeeKey(context.caller.person, resource));
}

const WATCH_MS_MAX = 15_000;
const WATCH_STEP_MS = 500;

/** Waits until each holder has replied, or has been absent for long enough that its locks are stuck. */
export async function watchHolders({ inventory }: Session, output: Output, signal: AbortSignal): Promise<void> {
  const deadline = performance.now() + WATCH_MS_MAX;
  for (let step = 0; !signal.aborted; step += 1) {
    const { readAt } = await inventory.listClients();
    const { length } = [...inventory.clients.records.clients.values()].filter(({ hasLocks, isUndecided, view }) => {
      const isAbsent = view.status === "disconnected" || view.status === "unresponsive";
      return hasLocks && (isUndecided || (isAbsent && readAt - view.statusSince < ABSENT_MS + WATCH_STEP_MS));
    });
    if (length === 0) return;
    if (performance.now() >= deadline)
      return output.note(`The status of ${countOf(length, "holder")} is still undecided, so more locks may be stuck.`);
    if (step === 0) output.note(`Watching ${countOf(length, "holder")} that did not reply…`);
    await sleep(WATCH_STEP_MS);
  }
}

/** Says how many locks are "held" only because nothing is known about their holders; null for none. */
export function describeUnknownHolders(locks: readonly Pick<LockState, "status" | "holder">[]): string | null {
  const { length } = locks.filter(
    ({ status, holder }) =>
      status === "held" && holder?.connection?.status !== "open" && (holder?.client?.status ?? "unknown") === "unknown",
  );
  return length === 0
    ? null
    : `For ${countOf(length, "held lock")}, it is unknown whether the holder is still running.`;
}

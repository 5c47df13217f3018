// A direct command reads the masters once and continues from the stored holds, as a console does after a restart. These functions add what a
// running console would have observed, or say what is missing. In a session with a running console, they do nothing.

import { setTimeout as sleep } from "node:timers/promises";
import {
  countOf,
  EVIDENCE_KINDS,
  type Evidence,
  type HoldList,
  type LockDetail,
  type LockState,
  maySeeKey,
  parseState,
  readDuration,
  type SearchedState,
  type SearchWord,
  searchWords,
  spelledValues,
  VERDICTS,
} from "@/lib/contract";
import type { Inventory } from "@/lib/locks";
import type { Arguments, Output } from "../command";
import { reportGaps } from "../output/gaps";
import type { Session } from "../session";

/** Every other kind needs observation over time. */
const INSTANT_EVIDENCE: readonly Evidence["kind"][] = ["no_expiry", "minority"];
const INSTANT_STATES: readonly SearchedState[] = [...VERDICTS, "confirmed", "possible", "no_expiry", "revoked"];
export const READING_LIMITS =
  "A direct command knows a lock's past only as far as a console has recorded it. To ask a running console, use --url.";

/** The search words and sort order that one reading cannot answer, as the user wrote them. */
export function findHistoryTerms({ direct }: Session, search: string, sort = ""): readonly string[] {
  if (direct === null) return [];
  const words = searchWords(search)
    .filter(needsHistory)
    .map(({ text }) => text);
  return /^-?(since|attention)$/.test(sort) ? [...words, `--sort ${sort}`] : words;
}

function needsHistory({ qualifier, value }: SearchWord): boolean {
  if (qualifier === "is:") {
    const state = parseState(value);
    return state !== undefined && !INSTANT_STATES.includes(state);
  }
  if (qualifier === "age<" || qualifier === "age>") return "ms" in readDuration(value, "s");
  if (qualifier !== "evidence:") return false;
  const [prefix = ""] = spelledValues(value);
  return EVIDENCE_KINDS.some((kind) => kind.startsWith(prefix) && !INSTANT_EVIDENCE.includes(kind));
}

/** Adds what a console's trace saw of the holders of possible locks. */
export async function addTracedHolders<Lock extends LockState>(
  locks: readonly Lock[],
  { direct }: Session,
): Promise<Lock[]> {
  if (direct === null) return [...locks];
  const { addPossibleHolders } = await import("@/lib/history");
  return addPossibleHolders(direct.cluster.store, locks, (resource) => maySeeKey(direct.caller.person, resource));
}

/** Reads one lock with its blockers, and with what a console has recorded of its holder. */
export async function observeLock(
  resource: string,
  session: Session,
  { output, signal }: Pick<Arguments, "output" | "signal">,
): Promise<LockDetail> {
  let lock = await session.readLock(resource);
  if (session.direct === null) return lock;
  const { inventory } = session.direct.cluster;
  if (isHolderWaiting(lock, inventory)) {
    await readAllKeys(session, output, signal);
    await inventory.listClients();
    await reportGaps(session, output);
    lock = await session.readLock(resource);
  }
  const [traced = lock] = await addTracedHolders([lock], session);
  if (traced.holder?.connection && !lock.holder?.connection) {
    const { describeConnection } = await import("@/lib/locks");
    const holder = { text: describeConnection(traced.holder.connection, lock.readAt), isKnown: true };
    lock = { ...traced, unknownHolder: undefined, facts: lock.facts && { ...lock.facts, holder } };
  }
  return lock;
}

/** Only then can the lock be part of a chain or a deadlock, which is worth reading all locks. */
function isHolderWaiting({ holder, resource }: LockDetail, { clients }: Inventory): boolean {
  const others = [...clients.listAwaited()].filter((name) => name !== resource);
  return others.some((name) => clients.listWaiters(name).some(({ id }) => id === holder?.client?.id));
}

export async function readRecordedSaturation(
  { resource, readAt }: LockDetail,
  { direct }: Session,
): Promise<HoldList["saturation"]> {
  if (!direct?.cluster.store.isAvailable) return undefined;
  const { readSaturation } = await import("@/lib/history");
  const { store, inventory } = direct.cluster;
  return readSaturation(store, resource, readAt, inventory.familyOf).catch(() => undefined);
}

/** Why this process may not know the engine's clients. */
export function listClientNotes({ direct }: Session): readonly string[] {
  return direct?.cluster.inventory.clients.listNotes() ?? [];
}

const READ_MS_MAX = 60_000;
const READ_STEP_MS = 25;
const NOTE_EVERY_MS = 500;
const WATCH_MS_MAX = 15_000;
const WATCH_STEP_MS = 500;

/** Scans all keys, unless that has been done. */
export async function readAllKeys({ direct }: Session, output: Output, signal: AbortSignal): Promise<void> {
  if (direct === null) return;
  const { inventory, status, loadPast } = direct.cluster;
  await loadPast?.();
  await inventory.start();
  const hasFault = (node: string): boolean => status().nodes.some(({ id, faults }) => id === node && faults.length > 0);
  const until = performance.now() + READ_MS_MAX;
  let notedAt = Number.NEGATIVE_INFINITY;
  for (; performance.now() < until && !signal.aborted; await sleep(READ_STEP_MS)) {
    const { nodes } = inventory.progress.scan();
    const running = nodes
      // With any other problem the scan has ended or cannot begin, and waiting would not find the missing keys.
      .filter(({ state, problem }) =>
        problem === undefined ? state !== "complete" : state === "running" && problem === "unreachable",
      )
      // The other shards of a Redis Cluster have been scanned, and the missing one may never return.
      .filter(({ node, problem, progress }) => !(problem === "unreachable" && progress === null && hasFault(node)));
    // A short backlog does not count as unjudged, but the answer would lack its locks.
    if (running.length === 0) await inventory.freshness.assess();
    const { unjudged = 0, failure } = inventory.progress.scan();
    if (running.length === 0 && (unjudged === 0 || failure !== undefined)) return;
    if (performance.now() - notedAt < NOTE_EVERY_MS) continue;
    notedAt = performance.now();
    const shown = running.map(({ node, progress }) => `${node} ${Math.round(100 * (progress ?? 0))}%`);
    output.note(running.length > 0 ? `Scanning keys: ${shown.join(", ")}` : `Evaluating locks: ${unjudged} left`);
  }
}

/** Waits until each holder has replied, or has been absent for long enough that its locks are stuck. */
export async function watchHolders({ direct }: Session, output: Output, signal: AbortSignal): Promise<void> {
  if (direct === null) return;
  const { inventory } = direct.cluster;
  const { ABSENT_MS } = await import("@/lib/locks");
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

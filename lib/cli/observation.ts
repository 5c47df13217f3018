// A command reads the masters once, and continues from the stored holds as a console does. Conditions that take watching, such as stopped renewals,
// come from a running console's findings, or are reported as unknown.

import {
  type Advice,
  EVIDENCE_KINDS,
  type Evidence,
  formatDuration,
  type LockDetail,
  type LockState,
  readDuration,
  type SearchWord,
  searchWords,
  spelledValues,
} from "@/lib/contract";
import type { StoredProblem } from "@/lib/history";
import type { Output } from "./command";
import type { Session } from "./session";
import { plain } from "./text";

/** Every other kind needs observation over time. */
const INSTANT_EVIDENCE: readonly Evidence["kind"][] = ["no_expiry", "minority"];
export const READING_LIMITS = "A command knows a lock's age and past only as far as a console has recorded them.";

const TIMELINE_HOLDS_MAX = 25;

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

/** What running consoles have flagged, by lock and holder. */
export type Findings = ReadonlyMap<string, StoredProblem>;

/** A database failure is only a warning: the reading of the masters is still valid. */
export async function loadFindings({ store }: Pick<Session, "store">, output: Output): Promise<Findings> {
  const { readCurrentProblems } = await import("@/lib/history");
  const findings = new Map<string, StoredProblem>();
  try {
    // Reported when the session opened.
    if (!store.isAvailable) return findings;
    for (const problem of await readCurrentProblems(store, Date.now())) {
      const key = findingKey(problem.resource, problem.fingerprint);
      // The console that flagged it first has watched it longest.
      if (!findings.has(key)) findings.set(key, problem);
    }
  } catch (error) {
    output.note(`Warning: the console's findings could not be read: ${plain(String(error))}`);
  }
  return findings;
}

function findingKey(resource: string, fingerprint = ""): string {
  return `${fingerprint} ${resource}`;
}

function lookUp({ resource, holder, verdict }: LockState, findings: Findings): StoredProblem | undefined {
  return verdict === "free" ? undefined : findings.get(findingKey(resource, holder?.fingerprint));
}

/** Adds a console's evidence against the lock's current holder, and its assessment unless the reading has outdated that. */
export function addFindings<Lock extends LockState>(lock: Lock, findings: Findings): Lock {
  const found = lookUp(lock, findings);
  if (found === undefined) return lock;
  const age = formatDuration(Math.max(0, lock.readAt - found.until));
  // A reply from the holder is newer than the finding that it was silent.
  const isResponsive = lock.holder?.client?.status === "responsive";
  const valid = found.evidence.filter(
    (kind) => !(isResponsive && (kind === "holder_disconnected" || kind === "holder_unresponsive")),
  );
  const isCurrent =
    valid.length === found.evidence.length &&
    found.verdict === lock.verdict &&
    valid.includes("no_expiry") === lock.noExpiry;
  const added = valid
    .filter((kind) => !INSTANT_EVIDENCE.includes(kind) && !lock.evidence.some((own) => own.kind === kind))
    .map(
      (kind): Evidence => ({
        kind,
        text: `Reported by a console: ${kind.replaceAll("_", " ")} (last checked ${age} ago).`,
        numbers: {},
      }),
    );
  // A console stores findings only for confirmed locks.
  return {
    ...lock,
    ...(isCurrent && { status: found.status, severity: found.severity }),
    certainty: "confirmed",
    confirmedBy: lock.confirmedBy ?? "behavior",
    resemblance: undefined,
    evidence: [...lock.evidence, ...added],
  };
}

/** `advice` is null where it depends on something that only a console has seen. */
export type CommandDetail = Omit<LockDetail, "advice"> & { readonly advice: Advice | null };

/** Reads one lock. If a console has flagged it, it gets that console's advice, unless the reading has outdated that. */
export async function readDetail(
  resource: string,
  session: Pick<Session, "store" | "inventory">,
  output: Output,
): Promise<CommandDetail> {
  const { readCurrentAdvice, readHoldsOf } = await import("@/lib/history");
  const range = { from: 0, to: Date.now(), limit: TIMELINE_HOLDS_MAX };
  const holds = session.store.isAvailable ? readHoldsOf(session.store, resource, range).catch(() => []) : undefined;
  const reading = await session.inventory.detail(resource, undefined, holds);
  const findings = await loadFindings(session, output);
  const found = lookUp(reading, findings);
  if (found === undefined) return reading;
  const stored = await readCurrentAdvice(session.store, reading, Date.now()).catch((error: unknown) => {
    output.note(`Warning: the console's advice could not be read: ${plain(String(error))}`);
    return null;
  });
  const lock = addFindings(reading, findings);
  const isDisputed = found.verdict !== lock.verdict;
  return {
    ...lock,
    stuck: lock.status === "stuck",
    mayNotBeLock: lock.mayNotBeLock && lock.certainty === "possible",
    advice: lock.forceExpireUnfinished ? reading.advice : isDisputed ? null : confirmAdvice(lock, stored),
    hints: isDisputed ? [...lock.hints, `A console last reported the verdict ${found.verdict}.`] : lock.hints,
  };
}

/** The check in a console's advice for this holder. A command's own advice has none where it depends on observation over time. */
export async function findConsoleCheck(
  { resource, fingerprint }: { readonly resource: string; readonly fingerprint: string },
  session: Pick<Session, "store" | "inventory">,
  output: Output,
): Promise<string | null> {
  const findings = await loadFindings(session, output);
  if (!findings.has(findingKey(resource, fingerprint))) return null;
  const { holder, advice } = await readDetail(resource, session, output);
  return holder?.fingerprint === fingerprint ? (advice?.check ?? null) : null;
}

/** The stored advice, unless the reading shows that it no longer applies. */
function confirmAdvice(lock: LockDetail, stored: Advice | null): Advice | null {
  if (lock.advice.action === "wait") return lock.advice;
  if (stored?.action === "request_release" && lock.holding?.releaseRequestedAt != null) return null;
  if ((stored?.action === "request_release" || stored?.action === "revoke") && !lock.actions[stored.action].allowed)
    return null;
  const hadWaiters = lock.evidence.some(({ kind }) => kind === "queue_stalled" || kind === "deadlock");
  const hasWaiters = Boolean(lock.waiters.count || lock.waiters.clients?.length);
  return hadWaiters && !hasWaiters ? null : stored;
}

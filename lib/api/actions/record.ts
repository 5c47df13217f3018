import { AppError, type AuditEntry } from "@/lib/contract";
import type { Spooling } from "@/lib/history";
import type { ActionContext } from "./context";

/** Every action in the record: noun and past verb. */
export type ActionName =
  | "lock.acquired"
  | "lock.extended"
  | "lock.released"
  | "lock.lost"
  | "lock.force_expired"
  | "lock.revoked"
  | "lock.restored"
  | "lock.release_requested"
  | "lock.traced"
  | "lock.value_read"
  | "node.faulted"
  | "node.healed"
  | "node.drained"
  | "node.undrained"
  | "cluster.bootstrapped"
  | "connection.tested"
  | "connection.saved"
  | "connection.removed"
  | "rule.saved"
  | "rule.removed"
  | "alerts.muted"
  | "alerts.unmuted"
  | "alerts.tested"
  | "demonstration.started"
  | "demonstration.stopped"
  | "lab.started"
  | "lab.commanded"
  | "lab.stopped"
  | "lab.taken_over";

/** An action before it is done. `details` must not hold a token, only its fingerprint. */
interface Intent {
  readonly action: ActionName;
  /** The resource, or the node. */
  readonly target: string;
  readonly reason?: string | null;
  /** `fallback` for an action that happens even without the database. */
  readonly spooling?: Spooling;
  readonly details: Readonly<Record<string, unknown>>;
}

/** What an action did: its answer, and its outcome for the record. */
export interface Done<Answer> {
  readonly answer: Answer;
  readonly outcome: string;
  readonly details: Readonly<Record<string, unknown>>;
}

/**
 * Records the intent, acts, and records the outcome, both under one correlation id. The intent is on disk before the act.
 *
 * @throws AppError record_unavailable when the intent cannot be written: then nothing is done; not_recorded when the outcome cannot
 */
export async function recorded<Answer>(
  context: ActionContext,
  intent: Intent,
  act: () => Promise<Done<Answer>>,
): Promise<Answer> {
  const common = {
    correlationId: context.cluster.newId(),
    actor: context.caller.actor,
    action: intent.action,
    target: intent.target,
    reason: intent.reason ?? null,
  };
  const { isEmergency } = context.caller;
  const spooling = isEmergency ? "always" : intent.spooling;
  const createEntry = (outcome: string | null, details: Intent["details"]): AuditEntry =>
    entryOf(context, {
      ...common,
      phase: outcome === null ? "intent" : "outcome",
      outcome,
      details: isEmergency ? { ...details, emergency: true } : details,
    });
  await writeIntent(context, createEntry(null, intent.details), spooling);
  const noteOutcome = (outcome: string, details: Intent["details"]) =>
    writeOutcome(context, createEntry(outcome, details), spooling);
  let done: Done<Answer>;
  try {
    done = await act();
  } catch (error) {
    await noteOutcome(AppError.is(error) ? `refused: ${error.code}` : "failed", intent.details);
    throw error;
  }
  const { answer, outcome, details } = done;
  const failure = await noteOutcome(outcome, details);
  if (failure === null) return answer;
  throw new AppError(
    "not_recorded",
    `The action completed (${outcome}), but its outcome is not in the audit log yet, and is lost if this process ends first. ${failure.message}`,
    {
      details: { outcome, ...details },
      cause: failure,
    },
  );
}

function entryOf({ cluster: { newId, wallClock } }: ActionContext, entry: Omit<AuditEntry, "id" | "at">): AuditEntry {
  return { id: newId(), at: Math.round(wallClock()), ...entry };
}

async function writeIntent(
  { cluster: { audit } }: ActionContext,
  entry: AuditEntry,
  spooling?: Spooling,
): Promise<void> {
  try {
    await audit.append(entry, spooling);
  } catch (error) {
    const cause = asError(error);
    throw new AppError("record_unavailable", `Nothing was done: the audit log entry failed. ${cause.message}`, {
      cause,
    });
  }
}

/** @returns why it could not be written; null when it was */
async function writeOutcome(context: ActionContext, entry: AuditEntry, spooling?: Spooling): Promise<Error | null> {
  let failure: Error | null = null;
  try {
    await context.cluster.audit.append(entry, spooling);
  } catch (error) {
    failure = asError(error);
    context.cluster.onAuditFailure(error);
  }
  context.cluster.onAction(entry);
  return failure;
}

function asError(error: unknown): Error {
  return error instanceof Error ? error : new Error(String(error));
}

/** For a failed write to the database, which may have been committed all the same. */
export function reportUnconfirmed(what: "note" | "rule"): (cause: unknown) => never {
  return (cause) => {
    const message = `The change to the ${what} was not confirmed. It is safe to repeat. ${asError(cause).message}`;
    throw new AppError("record_unavailable", message, { cause });
  };
}

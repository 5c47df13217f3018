// What is known about the end of a lock that was acquired through the console.

import * as z from "zod";
import type { AuditEntry, LockState } from "../../schemas/locks/answers";
import { describeHoldEnd } from "./validity";

const votesSchema = z.array(z.object({ node: z.string(), vote: z.string() }));
const itemSchema = z.object({ fingerprint: z.string().nullish(), outcome: z.string().nullish() });
const detailsSchema = itemSchema.extend({
  votes: votesSchema.optional(),
  /** Of an action on several locks. */
  items: z.array(itemSchema).optional(),
});

export interface OwnLockEnd {
  /** `released`: by someone who had the token or the right to release it. */
  readonly kind: "lost" | "released";
  /** Full sentences. */
  readonly why: string;
  readonly votes: Readonly<z.infer<typeof votesSchema>>;
}

/** The actions that remove a token, with the outcomes after which it may be gone. */
const REMOVALS: Readonly<Record<string, { readonly word: string; readonly outcomes: readonly string[] }>> = {
  "lock.released": { word: "Released", outcomes: ["released", "unknown"] },
  "lock.force_expired": { word: "Force-expired", outcomes: ["expired", "partial"] },
  "lock.revoked": { word: "Revoked", outcomes: ["revoked", "partial"] },
};

/** Selects the entries for `findRecordedLoss` and `findRemoval`, together with a resource. */
export const OWN_LOCK_END_FILTER = { action: ["lock.lost", ...Object.keys(REMOVALS)].join(), limit: 20 } as const;

export function findRecordedLoss(entries: readonly AuditEntry[], fingerprint: string): OwnLockEnd | null {
  for (const { action, phase, reason, details } of entries) {
    const loss = action === "lock.lost" && phase === "outcome" ? detailsSchema.safeParse(details).data : undefined;
    if (loss?.fingerprint === fingerprint) return { kind: "lost", why: reason ?? "", votes: loss.votes ?? [] };
  }
  return null;
}

/** The action that removed a token which is known to be gone. Its outcome may not be written yet. @param entries newest first */
export function findRemoval(entries: readonly AuditEntry[], fingerprint: string): Omit<OwnLockEnd, "votes"> | null {
  const finished = new Set(entries.flatMap(({ phase, correlationId }) => (phase === "outcome" ? correlationId : [])));
  for (const { action, phase, correlationId, actor, reason, outcome, details } of entries.toReversed()) {
    const removal = REMOVALS[action];
    const parsed = detailsSchema.safeParse(details).data;
    const item = (parsed?.items ?? [{ ...parsed, outcome }]).find((each) => each.fingerprint === fingerprint);
    if (removal === undefined || item === undefined) continue;
    if (phase === "intent" ? finished.has(correlationId) : !removal.outcomes.includes(item.outcome ?? "")) continue;
    // A release has a reason only if the console made it unasked, as at its shutdown. For the operator that is a loss.
    const kind = action === "lock.released" && reason === null ? "released" : "lost";
    return { kind, why: `${removal.word} by ${actor}${reason ? `: “${reason}”` : ""}.` };
  }
  return null;
}

/** Names the flush, restart or other event on the servers that took a token; null if none was observed. */
export function explainKeyLoss(lock: LockState | null, fingerprint: string): string | null {
  const former = lock?.formerHolder;
  return former?.end === "lost" && former.fingerprint === fingerprint ? `It was ${describeHoldEnd(former)}.` : null;
}

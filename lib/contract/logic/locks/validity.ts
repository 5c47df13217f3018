// How long a holder may rely on a lock where the nodes no longer show it, in the same words on pages and in the CLI.

import { formatDuration } from "../../helpers/duration";
import { type Hold, LOSS_LABELS } from "../../schemas/history/holds";
import { hostOf } from "../../schemas/holders/holder-connection";
import { expectsRenewal } from "../../schemas/holders/holder-state";
import { describeClient } from "../../schemas/issues/advice";
import type { LockDetail, LockState } from "../../schemas/locks/answers";
import { escapeInvisible } from "../names/readable-key";

/** A sentence around a time that counts down. */
export interface ValidityNote {
  readonly before: string;
  /** Null = no end. */
  readonly remainingMs: number | null;
  readonly after: string;
}

export const UNLIMITED = "an unlimited time";

export function formatValidityNote({ before, remainingMs, after }: ValidityNote): string {
  return before + (remainingMs === null ? UNLIMITED : formatDuration(remainingMs)) + after;
}

type Ending = Pick<Hold, "end" | "lostBy"> &
  Partial<Pick<Hold, "mayBeLostBy">> & { readonly overwrite?: Hold["overwrite"] | null };

/** For example "expired", "lost in a flush" or "released or evicted". @param released the word for a release */
export function describeHoldEnd(
  hold: Ending & Pick<Hold, "conclusions" | "isEstimated">,
  released: string = "released",
): string {
  const { end, lostBy, mayBeLostBy, conclusions } = hold;
  if (end === null) return "still held";
  if (hold.overwrite) return hold.overwrite;
  if (hold.isEstimated) return `${released} (estimated)`;
  if (lostBy) return LOSS_LABELS[lostBy];
  if (conclusions?.some(({ kind }) => kind === "unchecked_delete")) return `probably ${LOSS_LABELS.deletion}`;
  if (mayBeLostBy) return `released or ${LOSS_LABELS[mayBeLostBy]}`;
  if (end === "released") return released;
  return end === "unknown" ? "end unknown" : end.replace("_", "-");
}

/** A release and another client's deletion look the same. Only a client of this engine would report the difference. */
export function isReleaseUnconfirmed(
  hold: Pick<Hold, "end" | "mayBeLostBy"> & { readonly client: object | null },
): boolean {
  return hold.end === "released" && hold.client === null && !hold.mayBeLostBy;
}

/** As `describeHoldEnd`, but "ended" for a release that may have been another client's deletion. */
export function summarizeHoldEnd(hold: Hold): string {
  return describeHoldEnd(hold, isReleaseUnconfirmed(hold) ? "ended" : "released");
}

/** The process if it is known, otherwise the holder ID. */
export function describeHolder(hold: Pick<Hold, "client" | "label" | "fingerprint" | "connection">): string {
  const { client, label, fingerprint, connection } = hold;
  if (client !== null) return escapeInvisible(describeClient(client));
  const host = connection?.address && `on ${hostOf(connection.address)}`;
  return escapeInvisible([fingerprint, label && `(${label})`, host].filter(Boolean).join(" ") || "unidentified");
}

type Validities = Pick<LockState, "verdict" | "heldForAtLeastMs" | "holderValidityMs" | "formerHolder">;

/** The figure that every page shows as the validity where the keys do not give it; null where they do. */
export function findUnconfirmedValidity(lock: Validities): { remainingMs: number | null; caption: string } | null {
  const { heldForAtLeastMs, formerHolder } = lock;
  const note = noteUnextendable(lock);
  if (note !== null) return { remainingMs: note.remainingMs, caption: "cannot be extended" };
  if (heldForAtLeastMs !== 0 || formerHolder === undefined || formerHolder.validityMs === 0) return null;
  return { remainingMs: formerHolder.validityMs, caption: "old holder may rely on it" };
}

/** A hold that was seen with a quorum, while too few nodes respond to show it. */
export function noteUnextendable({ verdict, holderValidityMs, formerHolder }: Validities): ValidityNote | null {
  if (verdict !== "possibly_held" || !holderValidityMs || holderValidityMs === formerHolder?.validityMs) return null;
  return { before: "valid for ", remainingMs: holderValidityMs, after: ", cannot be extended" };
}

/** A holder whose keys were lost or taken away. */
export function noteFormerHolder({ formerHolder: former, verdict, revoked }: LockState): ValidityNote | null {
  if (former === undefined || former.validityMs === 0) return null;
  const hasSuccessor = (verdict === "held" || verdict === "at_risk") && !revoked;
  const end = `${hasSuccessor ? "an earlier hold was " : ""}${describeHoldEnd(former)}`;
  return { before: `${end}, but its holder may rely on it for `, remainingMs: former.validityMs, after: "" };
}

/** Null unless the nodes would grant the lock within `waitMs`, while a holder may still rely on it. */
export function noteAcquireRisk(lock: LockDetail, waitMs: number): ValidityNote | null {
  const { inMs } = lock.nextChance;
  if (inMs === null || inMs > waitMs) return null;
  const former = noteFormerHolder(lock);
  // A revoke keeps others out for the validity.
  if (former !== null && !lock.revoked && (former.remainingMs ?? Number.POSITIVE_INFINITY) > inMs) return former;
  const keysMs = lock.noExpiry ? null : Math.max(0, ...lock.nodes.map(({ remainingMs }) => remainingMs ?? 0));
  if (lock.restartWarning !== undefined && (keysMs ?? Number.POSITIVE_INFINITY) > inMs) {
    const before = "a holder may have lost a key in a restart, and may rely on the lock for ";
    return { before, remainingMs: keysMs, after: "" };
  }
  if (inMs > 0 || !lock.holderValidityMs) return null;
  const before = "the nodes would grant it, but its holder may rely on it for ";
  return { before, remainingMs: lock.holderValidityMs, after: "" };
}

/** Replaces the time until a lock is available, where renewals keep moving it. */
export function describeRenewing({ holderState }: LockState): string | null {
  return holderState?.renewal === "renewing" && expectsRenewal(holderState) ? "Keeps renewing" : null;
}

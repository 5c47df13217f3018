import type { LockState } from "@/lib/api/contract";
import type { ForceExpireAnswer, RevokeAnswer } from "@/lib/web";

/** Usual reasons, so that nobody has to type at night. */
export const REASONS: readonly string[] = ["holder crashed", "expiry set wrongly", "left over from a deploy"];

/** The server's response. `takenAt` is in monotonic milliseconds. */
export interface TakeAwayAnswer {
  readonly answer: ForceExpireAnswer | RevokeAnswer;
  readonly takenAt: number;
}

/** Why the lock cannot be revoked; null if it can, as far as is known. */
export function whyNotRevocable({ nodes }: Pick<LockState, "nodes">): string | null {
  const types = nodes.flatMap(({ reading, type }) => (reading === "token" && type !== null ? [type] : []));
  if (types.length === 0 || types.includes("string")) return null;
  return `its client keeps a ${types[0]}, not only a token, which cannot be swapped; “Force-expire” works`;
}

/** The CLI options that identify a holder. */
export function holderOptions(fingerprint: string, expiry: string | undefined): readonly string[] {
  return ["--holder", fingerprint, ...(expiry === undefined ? [] : ["--expiry", expiry])];
}

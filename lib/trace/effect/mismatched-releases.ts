// Finds holders whose release has another value than their acquire, so that the lock stays until it expires. Healthy
// programs also send releases that do not match: after a refusal, or late, over a connection that has acquired since.

import { setBounded } from "@/lib/engine/core";
import { hasEffect, isOwnAction, mayBeToken } from "../parse/key-uses";
import { listValues } from "../parse/sent-call";
import type { InferredCommand } from "./command-effect";
import type { ReplayedHold } from "./key-model";
import { listRandomIds } from "./same-holder";

export interface MismatchedReleases {
  readonly kind: "mismatched_release";
  /** The times of the latest such releases, in milliseconds since the start of the trace. */
  readonly moments: readonly number[];
  readonly addresses: readonly string[];
}

interface Mismatch {
  readonly at: number;
  readonly address: string;
  readonly hold: ReplayedHold;
  /** Its value cannot be the token of a hold from before the trace. */
  readonly isMalformed: boolean;
}

const KEPT_MAX = 1000;
/** The lengths of one program's tokens can differ by this much, as those of random numbers do. */
const LENGTH_VARIATION_MAX = 3;

export class MismatchedReleaseFinder {
  readonly #mismatches: Mismatch[] = [];
  /** The latest values that the key had, or that a client tried to write. */
  readonly #known = new Map<string, true>();
  /** The holds for which a command with the right value came, in time or late. */
  readonly #matched = new WeakSet<ReplayedHold>();
  /** The connection that acquired the latest hold. It may have been refused since, for another of its threads. */
  #acquirer: { readonly hold: ReplayedHold; readonly address: string; wasRefused: boolean } | null = null;

  add(command: InferredCommand): void {
    const { use, sent, held, value, steps, effect, isRelease } = command;
    const { address } = use;
    const given = listValues(sent);
    const isAttempt = effect?.kind === "refused" || hasEffect(use, "create", "write", "update");
    for (const each of [value, ...(isAttempt ? given : [])])
      if (each !== undefined) setBounded(this.#known, each, true, KEPT_MAX);
    for (const { kind, hold, isChecked } of steps) {
      // A client that sends the key's own random ID has acquired it before the trace.
      const isOwner =
        kind === "refused" && value !== undefined && given.includes(value) && listRandomIds(value).length > 0;
      if (kind === "acquired" || isOwner) this.#acquirer = { hold, address, wasRefused: false };
      else if (kind === "refused" && this.#acquirer?.address === address) this.#acquirer.wasRefused = true;
      else if ((kind === "deleted" || kind === "missed") && isChecked && !isOwnAction(use)) this.#matched.add(hold);
    }
    const acquirer = this.#acquirer;
    if (!isRelease || effect?.kind !== "mismatch" || value === undefined || isOwnAction(use)) return;
    if (acquirer === null || acquirer.hold !== held || acquirer.address !== address) return;
    const tokens = given.some(mayBeToken) ? given.filter(mayBeToken) : given;
    if (steps.length > 0 || tokens.some((token) => this.#belongsToOther(token, value))) return;
    const isReencoded = tokens.some((token) => containsOther(token, value));
    if (acquirer.wasRefused && !isReencoded) return;
    const isMalformed =
      isReencoded || tokens.every((token) => Math.abs(token.length - value.length) > LENGTH_VARIATION_MAX);
    if (this.#mismatches.push({ at: use.at, address, hold: held, isMalformed }) > KEPT_MAX) this.#mismatches.shift();
  }

  /** A release with a well-formed token counts once its hold has expired, or a second hold had one too. */
  judge(durationMs: number): MismatchedReleases | null {
    const found = this.#mismatches.filter(({ hold }) => !this.#matched.has(hold));
    const isProven = found.some(
      ({ hold, isMalformed }) =>
        isMalformed || (!hold.isDeleted && hold.until <= durationMs) || hold !== found[0]?.hold,
    );
    if (!isProven) return null;
    const addresses = [...new Set(found.map(({ address }) => address))];
    return { kind: "mismatched_release", moments: found.map(({ at }) => at), addresses };
  }

  /** Whether a token is that of another attempt or hold. Some libraries store their token inside a larger value. */
  #belongsToOther(token: string, value: string): boolean {
    if (this.#known.has(token)) return true;
    if (!mayBeToken(token) || value.includes(token)) return false;
    for (const known of this.#known.keys()) if (known.includes(token)) return true;
    return false;
  }
}

/** Whether one value is the other in a different form, such as with quotes, a prefix or capitals. */
function containsOther(a: string, b: string): boolean {
  const [shorter = "", longer = ""] = [a, b]
    .map((value) => value.toLowerCase().replace(/[^a-z0-9]/g, ""))
    .sort((first, second) => first.length - second.length);
  return (
    shorter === longer ||
    (mayBeToken(shorter) && longer.includes(shorter) && !/^\d+$/.test(longer.replace(shorter, "")))
  );
}

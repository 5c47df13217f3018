import type { Verdict, VerdictKind } from "@/lib/engine/core";
import type { NodeKeyState } from "../mirror/key-state";

/** N readings are no snapshot: an acquire under way looks like a leftover. Such verdicts are published when a second reading gives the same. */
const ALARMING: readonly VerdictKind[] = ["split", "leftover", "at_risk"];
/** Between the two readings, milliseconds: longer than an acquire takes to reach all nodes. */
export const CONFIRM_AFTER_MS = 60;
/** After so many different verdicts in a row the latest is published. Not after a time: this process may have been delayed. */
const LOOKS_MAX = 15;

interface Unconfirmed {
  /** The verdict, and the token on each node: without the tokens, two different states could count as the same. */
  readonly finding: string;
  readonly lookedAt: number;
  readonly looks: number;
}

/** Verdicts that wait for a second reading. */
export class UnconfirmedVerdicts {
  readonly #unconfirmed = new Map<string, Unconfirmed>();

  /** @returns whether another reading is needed before the verdict is published */
  needsConfirmation(resource: string, { kind }: Verdict, states: readonly NodeKeyState[], now: number): boolean {
    const tokens = states.map(({ silent, key }) => (silent === null ? key?.fingerprint : "silent"));
    const finding = `${kind} ${tokens.join()}`;
    const doubt = this.#unconfirmed.get(resource);
    const looks = (doubt?.looks ?? 0) + 1;
    const isConfirmed = doubt?.finding === finding && now - doubt.lookedAt >= CONFIRM_AFTER_MS - 10;
    if (isConfirmed || looks > LOOKS_MAX) return false;
    const lookedAt = doubt?.finding === finding ? doubt.lookedAt : now;
    this.#unconfirmed.set(resource, { finding, lookedAt, looks });
    return true;
  }

  /** The verdict was published, or changed. */
  drop(resource: string): void {
    this.#unconfirmed.delete(resource);
  }
}

/** An alarming verdict, or nodes that disagree: perhaps only an acquire or a release under way. */
export function needsSecondReading(verdict: Verdict, states: readonly NodeKeyState[]): boolean {
  return ALARMING.includes(verdict.kind) || (verdict.votes > 0 && isDisputed(verdict, states));
}

/** Whether a reachable node lacks the token: its stored key may be outdated. */
export function isDisputed({ votes }: Verdict, states: readonly NodeKeyState[]): boolean {
  return votes < states.filter(({ silent }) => silent === null).length;
}

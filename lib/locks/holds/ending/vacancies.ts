// Leader locks that were seen held, and have had no holder since. Times are monotonic milliseconds.

import { escapeGlob, type HoldRecord, type Rule } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { selectDeciding, toEpoch, type ViewContext } from "../../observe/context";
import type { NodeKeyState } from "../../observe/mirror/key-state";
import type { HoldEntry } from "../records/hold-table";

const LASTS_MS = 24 * 3_600_000;
const VACANCIES_MAX = 1000;
/** A condition that ended within this time of its hold lasted to the end. */
const SAME_END_MS = 2000;

export interface Vacancy {
  /** The hold of the last leader. */
  readonly last: HoldRecord;
  /** For how long the lock is known to have been free. An outage does not add to it. */
  readonly freeMs: number;
  /** The lock had a critical condition when the last leader's hold ended. */
  readonly wasCritical: boolean;
}

export class Vacancies {
  readonly #lastHolds = new Map<string, HoldEntry>();

  /** Call it when a hold has left the list or was restored, oldest first. */
  noteEnd(entry: HoldEntry, rule: Rule | null): void {
    const { record, isConfirmed } = entry.hold;
    if (record.kind !== "hold") return;
    this.#lastHolds.delete(record.resource);
    if (isConfirmed && expectsLeader(record, rule) && this.#lastHolds.size < VACANCIES_MAX)
      this.#lastHolds.set(record.resource, entry);
  }

  list(now: number): Iterable<string> {
    for (const [resource, { hold }] of this.#lastHolds)
      if (now - hold.record.seenAt > LASTS_MS) this.#lastHolds.delete(resource);
    return this.#lastHolds.keys();
  }

  /**
   * The vacancy of a lock that is free; null if it has none. An operator dismisses a vacancy by saving the rule for
   * that exact name while the lock is free.
   */
  find(resource: string, rule: Rule | null, states: readonly NodeKeyState[], context: ViewContext): Vacancy | null {
    const last = this.#lastHolds.get(resource)?.hold.record;
    if (last === undefined || last.isHidden || !expectsLeader(last, rule) || context.now - last.seenAt > LASTS_MS)
      return null;
    if (rule?.pattern === escapeGlob(resource) && rule.time > toEpoch(last.seenAt, context)) return null;
    // An answering node with a round-trip time counts as read now. That covers a CLI command, which runs no scan but
    // has just read the lock by name.
    const readUntil = selectDeciding(states, context).map(({ node, silent, roundTripMs }) =>
      silent === null && roundTripMs !== null ? context.now : findFreeUntil(node, resource, context),
    );
    // The latest time at which a quorum of the nodes is known to have had no key.
    const knownUntil = readUntil.sort((a, b) => b - a)[quorumOf(readUntil.length) - 1] ?? context.now;
    if (!Number.isFinite(knownUntil)) return null;
    const condition = last.conditions.at(-1);
    const wasCritical =
      condition?.severity === "critical" && (condition.until ?? last.seenAt) >= last.seenAt - SAME_END_MS;
    return { last, freeMs: Math.max(0, knownUntil - last.seenAt), wasCritical };
  }
}

/**
 * Until when the node is known to have had no key; negative infinity before its first scan. Tracking does not report a
 * key that is older than the console, so only that scan shows that there is none.
 */
function findFreeUntil(node: string, resource: string, { readUntil, now }: ViewContext): number {
  if (readUntil === undefined) return now;
  return Number.isFinite(readUntil(node)) ? readUntil(node, resource) : Number.NEGATIVE_INFINITY;
}

/**
 * Whether the lock should always have a leader, by its layout or by a rule for its exact name. A wildcard rule or a
 * client's intent is not enough: such names come and go, as with one leader for each tenant.
 */
function expectsLeader({ resource, layoutPurpose }: HoldRecord, rule: Rule | null): boolean {
  if (rule?.kind === "not_locks" || (rule?.intent ?? layoutPurpose) !== "leader") return false;
  return layoutPurpose === "leader" || rule?.pattern === escapeGlob(resource);
}

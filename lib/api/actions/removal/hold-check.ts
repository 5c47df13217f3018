// Collects what `decideKey` needs from the request and the watch, and asks it for each node.

import { decideKey, type KeyDecision, type KeyFacts, type KeyRecord, type KeyWatch } from "@/lib/locks";
import type { Master } from "@/lib/masters";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import { findRecord, nameNode, type PreviewedHold, parseExpiry } from "./hold-id";
import type { AgedTarget } from "./key-ages";
import type { TargetNode } from "./read-target";
import type { RemovalRequest } from "./request";

/** Covers the rounding of the clocks. A hold is checked from this long before the time in its ID. */
export const CLOCK_ERROR_MS = 3;

const KEEP: KeyDecision = { kind: "keep", reason: "not_shown" };

export interface CheckedKey extends KeyFacts {
  readonly node: TargetNode;
  readonly decision: KeyDecision;
}

/** Compares a target's keys with one preview, or with the request's own first reading. */
export class HoldCheck {
  /** The time of the preview, or else of the request, in monotonic milliseconds. */
  readonly since: number;
  readonly keys = new Map<Master, CheckedKey>();
  /** Why `mayStillChange` has kept keys. */
  readonly lateReasons = new Set<string>();
  readonly #context: ActionContext;
  readonly #request: RemovalRequest;
  readonly #target: AgedTarget;
  readonly #previewed: PreviewedHold | null;

  constructor(context: ActionContext, request: RemovalRequest, target: AgedTarget, previewed: PreviewedHold | null) {
    this.#context = context;
    this.#request = request;
    this.#target = target;
    this.#previewed = previewed;
    // The clock is read before the age, so that a pause of the process can only make the result earlier.
    const now = context.cluster.inventory.clock.now();
    this.since = previewed === null ? (request.receivedAt ?? now) : now - this.#measureAgeMs(previewed);
  }

  findRecord({ master, hasTarget, reading }: TargetNode): KeyRecord {
    const given = this.#request.oldKeysOnly ? undefined : parseExpiry(this.#request.expiry);
    if (this.#previewed !== null) {
      const record = findRecord(this.#previewed, master);
      if (record.kind !== "shown" || record.expiries.length === 0 || given === undefined) return record;
      const own = given.filter((time) => record.expiries.includes(time));
      return { ...record, expiries: own.length > 0 ? own : given };
    }
    if (!hasTarget) return { kind: reading.kind === "unknown" ? "unread" : "spared" };
    const own = this.#target.expiries.get(master);
    return { kind: "shown", expiries: given ?? (own === undefined ? [] : [own]) };
  }

  /**
   * The expiry times were read before: the watch covers the time until then, and the nodes refuse after a later write.
   *
   * @param watched for a preview that has just started these watches, and so need not ask their nodes again
   */
  async decide(nodes: readonly TargetNode[], watched?: readonly Master[]): Promise<void> {
    const { resource, expiries, isEngineToken, isCounter } = this.#target;
    const acceptsActive = this.#request.expiry === "any";
    const watches = await Promise.all(nodes.map((node) => this.#readWatch(node, watched)));
    for (const [index, node] of nodes.entries()) {
      const facts: KeyFacts = {
        record: this.findRecord(node),
        expiresAt: expiries.get(node.master) ?? null,
        watch: watches[index] ?? "none",
        isEngineToken,
        isCounter,
        acceptsActive,
        canGuard: node.master.canGuard?.(resource) ?? false,
      };
      this.keys.set(node.master, { ...facts, node, decision: decideKey(facts) });
    }
  }

  /** Decides as if the operator had accepted an active holder, for a preview that asks for that. */
  assumeAccepted(): void {
    for (const [master, key] of this.keys) {
      this.keys.set(master, { ...key, decision: decideKey({ ...key, acceptsActive: true }) });
    }
  }

  /** Whether a key may still change, by all that was seen until now. @param canGuard whether its node has a `WATCH` on it */
  async mayStillChange(node: TargetNode, canGuard: boolean): Promise<boolean> {
    const key = this.keys.get(node.master);
    const decision = key === undefined ? KEEP : decideKey({ ...key, watch: await this.#readWatch(node), canGuard });
    if (decision.kind === "keep") this.lateReasons.add(decision.reason);
    return decision.kind !== "keep";
  }

  /** Finishing changes only a key that both the earlier force-expire and this request identify. */
  findDecision({ master }: TargetNode): KeyDecision {
    const decision = this.keys.get(master)?.decision ?? KEEP;
    if (!this.#request.oldKeysOnly || decision.kind === "keep") return decision;
    const old = this.#target.ages.keys.find(({ node }) => node === master.id)?.decision ?? KEEP;
    return old.kind === "expiry" && decision.kind === "untouched" ? { ...old, kind: "untouched" } : old;
  }

  async #readWatch({ master, hasTarget }: TargetNode, watched?: readonly Master[]): Promise<KeyWatch> {
    const { masters, inventory } = this.#context.cluster;
    const { resource, identity } = this.#target;
    const previewed = this.#previewed;
    const since = this.since - (previewed === null ? 0 : CLOCK_ERROR_MS);
    const own = inventory.keys.removals.findFate(master.id, resource, since);
    // A process that names its nodes differently cannot date another's preview.
    const isDated = masters.some((each) => nameNode(each) === previewed?.clock);
    // A revoke's marker never repeats. The change that wrote it can be dated after a preview that already shows it.
    if (hasTarget && identity?.recognition.id === REVOKED_LAYOUT_ID) return "unchanged";
    if (!isDated || own === "ended") return own ?? "none";
    const seen =
      hasTarget && watched === undefined
        ? await inventory.keys.readKeyWatch(master.id, resource, since)
        : inventory.keys.findKeyWatch(master.id, resource, since);
    return seen === "none" ? (own ?? (watched?.includes(master) ? "unchanged" : seen)) : seen;
  }

  /** Uses the console's own clock if the node that dates the preview is not configured here. */
  #measureAgeMs({ clock, at }: PreviewedHold): number {
    const reference = this.#context.cluster.masters.find((master) => nameNode(master) === clock);
    return (reference === undefined ? this.#context.cluster.wallClock() : readClock(this.#context, reference)) - at;
  }
}

/** The time on a node's clock. @param resource selects the shard of a Redis Cluster */
export function readClock({ cluster }: ActionContext, master: Master, resource?: string): number {
  return Math.round(master.estimateTime?.(resource) ?? cluster.wallClock() + (master.status().clockOffsetMs ?? 0));
}

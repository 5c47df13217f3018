// Collects what `decideKey` needs from the request, the watch and the audit log, and asks it for each node.

import { AppError } from "@/lib/contract";
import { quorumOf } from "@/lib/engine/core";
import { UPTIME_ERROR_MS } from "@/lib/engine/redis";
import {
  decideKey,
  isOneOf,
  type KeyDecision,
  type KeyFacts,
  type KeyWatch,
  NO_TTL,
  provesSameHold,
  SAME_END_MS,
} from "@/lib/locks";
import type { Master } from "@/lib/masters";
import { REVOKED_LAYOUT_ID } from "@/lib/masters/layouts";
import type { ActionContext } from "../context";
import { findEarlierRemovals } from "./earlier-removals";
import { findRecord, nameNode, type PreviewedHold, type PreviewedNode, parseExpiry } from "./hold-id";
import { type AgedTarget, isOld } from "./key-ages";
import type { Expiries, TargetNode } from "./read-target";
import type { RemovalRequest } from "./request";

/** Covers the rounding of the clocks. A hold is checked from this long before the time in its ID. */
export const CLOCK_ERROR_MS = 3;
/** A request counts as a repeat for this long. After that, a scheduled job may use the same reason again. */
const REPEAT_WINDOW_MS = 10 * 60_000;

const NO_AUDIT_LOG =
  "Nothing was changed: the audit log could not be read to rule out a repeated request. Pass the expiry from a dry run (--expiry).";

const KEEP: KeyDecision = { kind: "keep", reason: "unclear" };

export interface CheckedKey extends KeyFacts {
  readonly node: TargetNode;
  readonly decision: KeyDecision;
  /** When the watch was asked, in monotonic milliseconds. */
  readonly at: number;
}

/** Compares a target's keys with one preview, or with the request's own first reading. */
export class HoldCheck {
  /** The time of the preview, or else of the request, in monotonic milliseconds. */
  readonly since: number;
  /** The latest decision for each node. */
  readonly keys = new Map<Master, CheckedKey>();
  readonly #context: ActionContext;
  readonly #request: RemovalRequest;
  readonly #target: AgedTarget;
  readonly #previewed: PreviewedHold | null;

  constructor(context: ActionContext, request: RemovalRequest, target: AgedTarget, previewed: PreviewedHold | null) {
    this.#context = context;
    this.#request = request;
    this.#target = target;
    this.#previewed = previewed;
    const { clock } = context.cluster.inventory;
    // The clock is read before the age, so that a pause of the process can only make the result earlier.
    const now = clock.now();
    this.since = previewed === null ? (request.receivedAt ?? now) : now - this.#measureAgeMs(previewed);
  }

  findRecord({ master, hasTarget, reading }: TargetNode): PreviewedNode {
    const given = parseExpiry(this.#request.expiry);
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
   * Decides these nodes. Read the expiry times first: the watch covers the time until then, and the nodes refuse the
   * change after any later write.
   *
   * @throws AppError record_unavailable
   */
  async decide(nodes: readonly TargetNode[], expiries: Expiries): Promise<void> {
    const { expiry, isRevoke } = this.#request;
    const { scope } = this.#target;
    const request = expiry === "any" ? expiry : (this.#previewed ?? expiry) ? "previewed" : "unpreviewed";
    const shown = parseExpiry(expiry) ?? this.#previewed?.expiry ?? (this.#previewed ? [] : [...expiries.values()]);
    const at = this.#context.cluster.inventory.clock.now();
    const read = await Promise.all(
      nodes.map(async (node) => {
        const [record, expiresAt] = [this.findRecord(node), expiries.get(node.master) ?? null];
        const watch = await this.#readWatch(node, record, expiresAt);
        // One node cannot show that a quorum has kept the hold, so it relies on its last decision.
        const quorum = (nodes.length === 1 && this.keys.get(node.master)?.quorum && { renewedTo: [] }) || null;
        return {
          request,
          isRevoke,
          scope,
          record,
          expiresAt,
          watch,
          shown,
          quorum,
          hasLaterHold: false,
          node,
          at,
        } as const;
      }),
    );
    let keys = this.#compare(read);
    const unproven = keys.filter((key) => this.#needsAuditLog(key));
    const removed = unproven.length === 0 ? null : await this.#readRemovals(request);
    if (removed !== null)
      keys = this.#compare(
        keys.map((key) => ({
          ...key,
          watch: (unproven.includes(key) && removed.get(key.node.master.id)) || key.watch,
        })),
      );
    for (const key of keys) this.keys.set(key.node.master, key);
  }

  /** Decides one node again. @param expiresAt its expiry, if that need not be read again */
  async decideAgain(node: TargetNode, expiresAt?: number | null): Promise<KeyDecision> {
    const time = expiresAt === undefined ? await node.master.readExpiry?.(this.#target.resource) : expiresAt;
    await this.decide([node], new Map(time == null ? [] : [[node.master, time]])).catch((error) => {
      if (!AppError.is(error)) throw error;
      this.keys.delete(node.master);
    });
    return this.findDecision(node);
  }

  /** Finishing changes only a key that both the earlier force-expire and this request identify. */
  findDecision({ master }: TargetNode): KeyDecision {
    const decision = this.keys.get(master)?.decision ?? KEEP;
    if (!this.#request.oldKeysOnly || decision.kind === "keep") return decision;
    return this.#target.ages.keys.find(({ node }) => node === master.id)?.decision ?? KEEP;
  }

  /** Adds what the other nodes show to each key's facts, and decides it. */
  #compare(keys: readonly Omit<CheckedKey, "decision">[]): CheckedKey[] {
    const present = keys.filter(({ node }) => node.hasTarget);
    const kept = present.filter(provesSameHold);
    const renewed = kept.filter(({ watch, expiresAt }) => watch !== "unchanged" && expiresAt !== null);
    const readTime = ({ master }: TargetNode): number => readClock(this.#context, master, this.#target.resource);
    return keys.map((key) => {
      const convertExpiry = ({ node, expiresAt }: (typeof keys)[number]): number => {
        if (expiresAt === null || expiresAt === NO_TTL) return NO_TTL;
        return expiresAt - readTime(node) + readTime(key.node);
      };
      const later = present.filter(
        ({ watch, record }) => watch === "ended" || (record.kind === "spared" && key.record.kind === "unread"),
      );
      const ends = key.expiresAt === null ? key.shown : [key.expiresAt];
      // A later hold needs a quorum of free nodes, so it cannot have begun while a quorum kept the key. A restart or
      // a failover may have freed one node, where a waiter's key would look like the holder's renewal.
      const isHeld = kept.length >= quorumOf(this.#target.nodes.length) && !this.#mayHaveLostKeys(key.node);
      const facts = {
        ...key,
        quorum: isHeld ? { renewedTo: renewed.map(convertExpiry) } : key.quorum,
        hasLaterHold: later.some((other) => isOneOf(convertExpiry(other), ends, SAME_END_MS)),
      };
      return { ...facts, decision: decideKey(facts) };
    });
  }

  /** A promoted replica has a long uptime, so only the interruption of the watch reveals a failover. */
  #mayHaveLostKeys({ master, hasTarget }: TargetNode): boolean {
    if (hasTarget && this.#context.cluster.inventory.keys.wasInterrupted(master.id, this.since)) return true;
    const { keys } = this.#target.ages;
    return keys.some(({ node, startedAt }) => node === master.id && startedAt > this.since - UPTIME_ERROR_MS);
  }

  async #readWatch(node: TargetNode, record: PreviewedNode, expiresAt: number | null): Promise<KeyWatch> {
    const { masters, inventory } = this.#context.cluster;
    const { resource } = this.#target;
    const { keys } = inventory;
    const previewed = this.#previewed;
    const since = this.since - (previewed === null ? 0 : CLOCK_ERROR_MS);
    // A revoke's marker never repeats. The change that wrote it can be dated after a preview that already shows it.
    if (node.hasTarget && this.#target.identity?.recognition.id === REVOKED_LAYOUT_ID) return "none";
    const own = keys.removals.findFate(node.master.id, resource, since);
    if (previewed === null || own === "ended") return own ?? "none";
    // A process that names its nodes differently cannot date another's preview.
    const isDated = masters.some((master) => nameNode(master) === previewed.clock);
    let fate = isDated ? keys.findKnownFate(node.master.id, resource, since) : undefined;
    if (isDated && (node.hasTarget || expiresAt !== null))
      fate = await keys.readKeyFate({ node: node.master.id, resource, expiresAt }, since);
    if (fate !== undefined && fate !== "gap") return fate;
    if (own !== undefined) return own;
    if (since < keys.watchesFrom) return previewed.isFromConsole ? "other_process" : "none";
    if (record.isWatched) return "broken";
    return previewed.isWatched ? "other_nodes" : "none";
  }

  /** Where neither a watch nor a previewed expiry identifies a key, the audit log may still show that its hold has ended. */
  #needsAuditLog(key: CheckedKey): boolean {
    const { request, scope, decision, node } = key;
    if (request === "any" || scope === "engine" || decision.kind === "keep" || !node.hasTarget) return false;
    if (provesSameHold(key) || isOld(this.#target, node.master.id)) return false;
    const isProven = request === "previewed" && decision.kind === "expiry";
    // A unique value that is back on a node is most likely the same hold, which its holder or a restart has restored.
    return !isProven && (this.#previewed !== null || (!this.#request.dryRun && scope !== "unique"));
  }

  /** The removals since the preview, or else those of the same request. */
  #readRemovals(request: KeyFacts["request"]): Promise<ReadonlyMap<string, KeyWatch> | null> {
    const { resource, fingerprint, reason } = this.#request;
    const period = this.#previewed
      ? { periodMs: this.#measureAgeMs(this.#previewed) }
      : { periodMs: REPEAT_WINDOW_MS, reason };
    return findEarlierRemovals(this.#context, { resource, fingerprint, ...period }).catch((cause) => {
      // Without a readable log, as in an emergency, only a request that identifies nothing is refused.
      if (request === "unpreviewed" && this.#target.scope === "constant")
        throw new AppError("record_unavailable", NO_AUDIT_LOG, { cause });
      return null;
    });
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

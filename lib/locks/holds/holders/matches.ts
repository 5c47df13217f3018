// Which traced hold each recorded hold is, and what follows from that for a new reading. Times are monotonic milliseconds.

import type { Clock } from "@/lib/engine/core";
import type { Layouts } from "@/lib/masters/layouts";
import type { TracedChange } from "../../observe/context";
import type { KeyState, NodeKeyState } from "../../observe/mirror/key-state";
import type { FoundKey, ServerTraces } from "../../observe/traces/server-traces";
import type { TracedHold } from "./traced-hold";
import type { Slot } from "../hold-table";
import { isLasting } from "../state";
import { findTracedHold } from "./attribution";

/** A reading waits this long for the trace to reach it. */
const WAIT_MS_MAX = 750;

export class Matches {
  readonly #traces: ServerTraces;
  readonly #layouts: Layouts;
  readonly #clock: Clock;
  /** By node. */
  readonly #traced = new WeakMap<Slot, Map<string, TracedHold>>();
  readonly #recorded = new WeakMap<TracedHold, Slot>();
  readonly #waitingSince = new WeakMap<Slot, number>();

  constructor(traces: ServerTraces, layouts: Layouts, clock: Clock) {
    this.#traces = traces;
    this.#layouts = layouts;
    this.#clock = clock;
  }

  findTraced(slot: Slot, node: string): TracedHold | undefined {
    return this.#traced.get(slot)?.get(node);
  }

  listTraced(slot: Slot): TracedHold[] {
    return [...(this.#traced.get(slot)?.values() ?? [])];
  }

  findRecorded(traced: TracedHold): Slot | undefined {
    return this.#recorded.get(traced);
  }

  add(slot: Slot, node: string, traced: TracedHold): void {
    this.#traced.set(slot, (this.#traced.get(slot) ?? new Map<string, TracedHold>()).set(node, traced));
    this.#recorded.set(traced, slot);
  }

  /** The traced hold of one key of a recorded hold; undefined where the trace lags or disagrees. */
  findHoldOfKey(slot: Slot, { trace, key: traced }: FoundKey, key: KeyState): TracedHold | undefined {
    const known = this.findTraced(slot, trace.node);
    const found = findTracedHold({ resource: slot.hold.record.resource, traced, key, layouts: this.#layouts }, known);
    // A reading can be older than the match.
    return known && found && found.seenFrom < known.seenFrom ? known : found;
  }

  /** Whether the trace shows that another hold has followed the matched one. */
  isFollowedBy(slot: Slot, node: string, found: TracedHold): boolean {
    const known = this.findTraced(slot, node);
    return known !== undefined && known !== found && known.end !== null && found.isAcquired;
  }

  /**
   * What unbroken traces show about a current hold whose value a new reading has found again.
   *
   * @returns null if they do not tell; "behind" if they will in a moment
   */
  compare(slot: Slot, states: readonly NodeKeyState[]): TracedChange | "behind" | null {
    const { record, quorum, keys } = slot.hold;
    if (!this.#traced.has(slot) || !isLasting(slot.hold) || record.client !== null || record.purpose === "shared")
      return null;
    const counts = { keys: 0, kept: 0, ended: 0, behind: 0, keptAlive: 0 };
    for (const { node, key, silent } of states) {
      if (silent !== null || key === null || key.fingerprint !== record.fingerprint) continue;
      counts.keys += 1;
      const followed = this.#traces.findKey(node, record.resource);
      if (!followed?.keys.showsScripts) continue;
      const found = this.findHoldOfKey(slot, followed, key);
      if (found === undefined) counts.behind += Number(followed.keys.readUntil < key.sentAt);
      else if (this.isFollowedBy(slot, node, found)) counts.ended += 1;
      else if (found === this.findTraced(slot, node)) {
        counts.kept += 1;
        const readAt = keys.find((each) => each.node === node)?.key?.sentAt ?? record.firstSeenAt;
        counts.keptAlive += Number(found.keptAliveAt !== null && (found.renewer?.at ?? readAt) <= readAt);
      }
    }
    const isKept = counts.kept > 0 && counts.kept >= Math.min(quorum, counts.keys);
    if (!isKept && counts.behind > 0 && this.#mayWait(slot)) return "behind";
    this.#waitingSince.delete(slot);
    if (isKept) return { fate: "kept", isByOthers: counts.keptAlive === counts.kept };
    return counts.ended > 0 && counts.ended === counts.keys ? { fate: "ended", isByOthers: false } : null;
  }

  #mayWait(slot: Slot): boolean {
    const now = this.#clock.now();
    const since = this.#waitingSince.get(slot) ?? now;
    this.#waitingSince.set(slot, since);
    return now - since < WAIT_MS_MAX;
  }
}

// Pairs each recorded hold with its traced hold on each node, and uses the pairs to tell whether a new reading shows
// the same hold. A *recorded* hold (`HoldEntry`) comes from the mirror's readings, and a *traced* hold from the
// commands that MONITOR shows. Readings alone may not tell a renewal from a release and a new acquire with the same
// value. Times are monotonic milliseconds.

import type { TracedChange } from "../../observe/context";
import type { KeyState, NodeKeyState } from "../../observe/mirror/key-state";
import type { FollowedKey } from "../../observe/traces/trace-views";
import { hasOtherRandomId } from "../ending/overwrite";
import type { HoldEntry } from "../records/hold-table";
import { isLasting } from "../state";
import { findTracedHold } from "./attribution";
import type { HoldersSetup, HoldsByKey } from "./setup";
import type { TracedHold } from "./traced-hold";

/** The traces and the mirror have all seen a change within this time. */
export const TRACE_LAG_MS = 750;

export function listTraced(entry: HoldEntry | undefined): TracedHold[] {
  return [...(entry?.traced?.values() ?? [])];
}

export function linkHolds(entry: HoldEntry, node: string, traced: TracedHold): void {
  entry.traced ??= new Map();
  entry.traced.set(node, traced);
  traced.recorded = entry;
}

export class HoldMatcher {
  readonly #setup: HoldersSetup;
  readonly #byKey: HoldsByKey;

  constructor(setup: HoldersSetup, byKey: HoldsByKey) {
    this.#setup = setup;
    this.#byKey = byKey;
  }

  /**
   * Links a traced hold to a recorded one, and gives the recorded one the traced start and end.
   *
   * @param isAcquired the result of `isCertainAcquire`
   */
  add(entry: HoldEntry, node: string, traced: TracedHold, isAcquired: boolean): void {
    const { holds, clock } = this.#setup;
    const isFirst = !entry.traced?.has(node);
    linkHolds(entry, node, traced);
    if (isFirst && isAcquired) holds.noteTraced(entry, { kind: "traced_start", at: traced.seenFrom }, clock.now());
    this.recordEnd(node, traced);
  }

  /** Passes the end of a traced hold to the recorded hold that it is linked to. */
  recordEnd(node: string, traced: TracedHold): void {
    const { holds, clock } = this.#setup;
    const { end, recorded } = traced;
    // If the mirror took a later hold for this one, the recorded hold is linked to the later one, and ends with it.
    if (end === null || recorded?.traced?.get(node) !== traced) return;
    holds.noteTraced(recorded, { kind: "traced_end", end: { node, ...end } }, clock.now());
  }

  /** The traced hold of one key of a recorded hold; undefined where the trace lags or disagrees. */
  findHoldOfKey(entry: HoldEntry, { trace, key: traced }: FollowedKey, key: KeyState): TracedHold | undefined {
    const known = entry.traced?.get(trace.node);
    const holds = this.#byKey.get(traced.id);
    const compared = { resource: entry.hold.record.resource, traced, key, layouts: this.#setup.layouts };
    const found = holds && findTracedHold(holds, compared, known);
    // An old reading can fit an earlier traced hold than the one that is already paired. The later one stays.
    return known && found && found.seenFrom < known.seenFrom ? known : found;
  }

  /** Whether the trace shows that another hold has followed the matched one. */
  isFollowedBy(entry: HoldEntry, node: string, found: TracedHold): boolean {
    const known = entry.traced?.get(node);
    return known !== undefined && known !== found && known.end !== null && found.isAcquired;
  }

  /**
   * Whether unbroken traces show that a lock's current hold was kept or has ended, up to the reading in `states`.
   *
   * If no node has the hold's value any more, `#compareNewValue` decides. Otherwise the nodes that have it are counted,
   * and the first result that applies is returned:
   * 1. `kept`: on a quorum of nodes, or on all counted ones, the reading belongs to the paired traced hold.
   * 2. "behind": a trace has not reached the reading yet, and `#mayWait` allows waiting for it.
   * 3. `ended`: on all counted nodes, the reading belongs to a later traced hold.
   * 4. null: the traces do not tell.
   */
  compare(resource: string, states: readonly NodeKeyState[]): TracedChange | "behind" | null {
    const { holds, traces } = this.#setup;
    const entry = traces.isRunning ? holds.table.current.get(resource) : undefined;
    if (entry === undefined) return null;
    const hasValue = states.some(({ key }) => key?.fingerprint === entry.hold.record.fingerprint);
    if (!hasValue) return this.#compareNewValue(entry, states);
    if (entry.traced === undefined) return null;
    const { record, quorum, keys } = entry.hold;
    // The engine's clients report their holds themselves, and a shared lock has no single holder.
    if (!isLasting(entry.hold) || record.client !== null || record.purpose === "shared") return null;
    const counts = { keys: 0, kept: 0, ended: 0, behind: 0, keptAlive: 0 };
    for (const { node, key, silent } of states) {
      if (silent !== null || key === null || key.fingerprint !== record.fingerprint) continue;
      counts.keys += 1;
      const followed = traces.findKey(node, record.resource);
      // A trace that may hide the commands of scripts could miss a release, so it is no evidence.
      if (!followed?.keys.showsScripts) continue;
      const found = this.findHoldOfKey(entry, followed, key);
      if (found === undefined) counts.behind += Number(followed.keys.readUntil < key.sentAt);
      else if (this.isFollowedBy(entry, node, found)) counts.ended += 1;
      else if (found === entry.traced?.get(node)) {
        counts.kept += 1;
        const readAt = keys.find((each) => each.node === node)?.key?.sentAt ?? record.firstSeenAt;
        // A key is *kept alive* if only refused clients have extended its TTL since the previous reading.
        counts.keptAlive += Number(found.keptAliveAt !== null && (found.renewer?.at ?? readAt) <= readAt);
      }
    }
    const isKept = counts.kept > 0 && counts.kept >= Math.min(quorum, counts.keys);
    if (!isKept && counts.behind > 0 && this.#mayWait(entry)) return "behind";
    entry.awaitsTraceSince = undefined;
    if (isKept) return { fate: "kept", isByOthers: counts.keptAlive === counts.kept };
    return counts.ended > 0 && counts.ended === counts.keys ? { fate: "ended", isByOthers: false } : null;
  }

  /**
   * As `compare`, for a key with a new value. The hold has ended if a trace shows that the key was deleted in between,
   * and was kept if each node's trace shows that the existing key was changed.
   *
   * A node gives no finding if it is silent, if either reading lacks the key, or if the value has another random ID,
   * which shows a new hold without a trace. The other findings are "behind", `deleted`, `counted` (changed by INCR or
   * DECR alone), `written`, and null if the node's trace does not tell.
   */
  #compareNewValue(entry: HoldEntry, states: readonly NodeKeyState[]): TracedChange | "behind" | null {
    const { record, keys } = entry.hold;
    const findings = states.flatMap(({ node, key, silent }) => {
      const before = keys.find((each) => each.node === node)?.key;
      if (silent !== null || !key || !before || hasOtherRandomId(before, key)) return [];
      const followed = this.#setup.traces.findKey(node, record.resource);
      const trace = followed?.keys ?? this.#setup.traces.all.find((each) => each.node === node)?.keys;
      if (!trace?.showsScripts) return [null];
      return [trace.readUntil < key.sentAt ? "behind" : (followed?.key.explainNewValue(before.sentAt) ?? null)];
    });
    if (findings.includes("behind") && this.#mayWait(entry)) return "behind";
    if (findings.includes("deleted")) return { fate: "ended", isByOthers: false };
    if (findings.length === 0 || findings.some((each) => each === null || each === "behind")) return null;
    return { fate: "kept", isByOthers: false, isCounted: findings.every((each) => each === "counted") };
  }

  /** Whether the assessment may wait any longer for a trace that lags. The first call starts the wait. */
  #mayWait(entry: HoldEntry): boolean {
    const now = this.#setup.clock.now();
    entry.awaitsTraceSince ??= now;
    return now - entry.awaitsTraceSince < TRACE_LAG_MS;
  }
}

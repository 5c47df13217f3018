// Keeps the connections of the current holds up to date: for each node, the client connection that acquired or renewed
// the key. To *attribute* a hold is to find them, by matching the key as the mirror read it with the key as a trace
// shows it. Either source can be ahead of the other by up to `TRACE_LAG_MS`. Times are monotonic milliseconds.

import type { RecordedConnection } from "@/lib/contract";
import { isProbablyUnique } from "../../recognize/value-scope";
import type { HoldEntry } from "../records/hold-table";
import { isLasting } from "../state";
import { hasSameExpiry, isCertainAcquire } from "./attribution";
import { type HoldMatcher, TRACE_LAG_MS } from "./matches";
import { type OwnedKey, Owners } from "./owners";
import type { HoldersSetup } from "./setup";

export class HoldConnections {
  readonly #setup: HoldersSetup;
  readonly #matches: HoldMatcher;
  readonly #owners: Owners;
  /** The names of the locks whose current holds have a connection. */
  readonly #connected = new Set<string>();
  /** The names of the locks that `compareWritten` must compare with the trace. */
  #written = new Set<string>();
  #traceEndedAt = Number.NEGATIVE_INFINITY;

  constructor(setup: HoldersSetup, matches: HoldMatcher) {
    this.#setup = setup;
    this.#matches = matches;
    this.#owners = new Owners(setup);
  }

  get isEmpty(): boolean {
    return this.#connected.size === 0;
  }

  /** Whether a hold has been given a connection that has not been looked up in a client list yet. */
  get hasNewConnection(): boolean {
    return this.#owners.hasNewConnection;
  }

  noteWrite(resource: string): void {
    this.#written.add(resource);
  }

  /** Sets the connections of a lock's current hold from the trace. @returns whether they have changed */
  attribute(resource: string): boolean {
    const { holds, traces } = this.#setup;
    if (!traces.isRunning && !holds.findCurrent(resource)?.connections.length) return false;
    return this.#update(resource, (entry) =>
      entry.hold.keys.flatMap(({ node, key, silent }) => {
        const { hold } = entry;
        const known = hold.record.connections.find((each) => each.node === node);
        const isOwn = silent === null && key !== null && key.fingerprint === hold.record.fingerprint;
        return (isOwn ? this.#attributeKey(entry, node, { hold, key, known }) : known) ?? [];
      }),
    );
  }

  /** Compares the locks that a trace saw written with their last readings. */
  compareWritten(): void {
    const { holds, traces, reassess } = this.#setup;
    const traceEndedAt = Math.max(this.#traceEndedAt, ...traces.all.map(({ tracedUntil }) => tracedUntil));
    // When a trace ends, a hold may lose its connection although its key is unchanged, so all holds are checked.
    const resources =
      traceEndedAt > this.#traceEndedAt ? new Set([...this.#written, ...this.#connected]) : this.#written;
    this.#traceEndedAt = traceEndedAt;
    this.#written = new Set();
    for (const resource of resources) {
      // A new hold with the same value may differ too little from the last for a reading to count as a change.
      const change = this.#matches.compare(resource, holds.findCurrentState(resource)?.keys ?? []);
      if ((change !== "behind" && change?.fate === "ended") || this.attribute(resource)) reassess(resource);
    }
  }

  /** Updates the connections of all holds from the latest client lists. Call it after the clients were listed. */
  async followAll(): Promise<void> {
    this.#owners.hasNewConnection = false;
    await this.#setup.scheduler.forEach("background", this.#connected, (resource) => {
      if (this.#update(resource, (entry) => this.#owners.follow(entry))) this.#setup.reassess(resource);
    });
  }

  /** @returns whether the connections have changed */
  #update(resource: string, find: (entry: HoldEntry) => readonly RecordedConnection[]): boolean {
    const { holds, clock } = this.#setup;
    const entry = holds.table.current.get(resource);
    if (entry === undefined || !isLasting(entry.hold) || entry.hold.record.kind !== "hold") {
      this.#connected.delete(resource);
      return false;
    }
    const { connections: before, client, purpose } = entry.hold.record;
    // The engine's clients report themselves, and a shared lock has no single holder.
    const connections = client !== null || purpose === "shared" ? [] : find(entry);
    if (connections.length > 0) this.#connected.add(resource);
    else this.#connected.delete(resource);
    if (connections.length === before.length && connections.every((each, index) => each === before[index]))
      return false;
    holds.noteTraced(entry, { kind: "connections", connections }, clock.now());
    return true;
  }

  /**
   * Finds the holder's connection on one node; undefined if it is unknown. `key` is the mirror's reading, `traced` is
   * the key as the trace shows it, and `known` is the connection that the hold has so far. The cases, in order:
   * 1. No trace follows the key. `keepUntracedConnection` keeps `known` if this is probably still the same hold.
   * 2. The trace shows who acquired or renewed the key that was read. `findConnection` gives the result; it returns
   *    null if the trace shows no such command.
   * 3. The trace shows that the key has gone since the reading. `known` stays.
   * 4. The two sources differ, but one may just be ahead. `known` stays, and the lock is compared again later.
   * 5. The trace names no holder, and waiting would not help. `known` is dropped if the key may belong to a new hold
   *    with the same value, and is otherwise treated as in case 1.
   */
  #attributeKey(entry: HoldEntry, node: string, owned: OwnedKey): RecordedConnection | undefined {
    const { clock, holds, traces, onContradiction } = this.#setup;
    const { hold, key, known } = owned;
    const followed = traces.findKey(node, hold.record.resource);
    if (followed === undefined) return this.#owners.keepUntracedConnection(owned);
    const { keys, key: traced } = followed;
    const isUnique = isProbablyUnique(holds.values.find(key));
    const found = this.#matches.findHoldOfKey(entry, followed, key);
    if (found !== undefined) {
      const isAcquired = isCertainAcquire(found, traced, hold, isUnique);
      if (found !== entry.traced?.get(node)) this.#matches.add(entry, node, found, isAcquired);
      const connection = this.#owners.findConnection(owned, followed, found, isAcquired);
      if (connection !== null) return connection;
    }
    // Settled: both sources have had time to catch up. Agreed: they show the same expiry. The trace is ahead if it
    // shows a write after the reading was sent.
    const isSettled =
      clock.now() - Math.max(traced.writtenAt, key.receivedAt) > TRACE_LAG_MS && keys.readUntil > key.receivedAt;
    const isAgreed = hasSameExpiry(traced, key);
    const isTraceAhead = traced.writtenAt > key.sentAt;
    if (isTraceAhead && traced.expiresAt === null) return known;
    if (!isSettled && (isTraceAhead || !isAgreed)) {
      this.#written.add(hold.record.resource);
      return known;
    }
    // No traced write explains the other expiry, so the trace is told to continue from the reading.
    if (!isAgreed && !isTraceAhead) onContradiction(node, hold.record.resource, key);
    // The known connection can stay only if the value probably belongs to one hold, or if both sources agree on the
    // expiry and the last traced write came before that connection's last use.
    return isUnique || (isAgreed && traced.writtenAt < (known?.usedAt ?? 0))
      ? this.#owners.keepUntracedConnection(owned)
      : undefined;
  }
}

// Finds the connection of each hold's owner in the trace, and follows it in the servers' client lists. The owner's
// connection is that of the *writer*: the traced command that renewed or acquired the key. A family's *habits* say
// whether its holders normally stay connected until they release, and so whether a close is unexpected. Times are
// monotonic milliseconds.

import { PURPOSES, type RecordedConnection } from "@/lib/contract";
import type { KeyFate } from "../../observe/mirror/continuity";
import type { KeyState } from "../../observe/mirror/key-state";
import type { FollowedKey } from "../../observe/traces/trace-views";
import { findAlarmingClose } from "../apply/apply-traces";
import { isProbablySameHold } from "../ending/same-hold";
import type { HoldEntry } from "../records/hold-table";
import type { HoldState } from "../state";
import { findWriter } from "./attribution";
import { followConnection } from "./follow-connection";
import { listTraced } from "./matches";
import type { HoldersSetup } from "./setup";
import { listWriters, type TracedHold } from "./traced-hold";

/** One key of a recorded hold, and the connection that the record has for its node. */
export interface OwnedKey {
  readonly hold: HoldState;
  readonly key: KeyState;
  readonly known: RecordedConnection | undefined;
}

export class Owners {
  /** Whether a hold has been given a connection that has not been looked up in a client list yet. */
  hasNewConnection = false;
  readonly #setup: HoldersSetup;

  constructor(setup: HoldersSetup) {
    this.#setup = setup;
  }

  /**
   * Finds the holder's connection on one node from the writer of a traced hold. The `known` connection stays unless the
   * writer shows that the holder now uses another one.
   *
   * @param isAcquired the result of `isCertainAcquire`
   * @returns null if the trace shows no writer, which leaves the decision to the caller; undefined if the hold has no
   * connection on this node, because the writer's address identifies none
   */
  findConnection(
    { hold: { record }, key, known }: OwnedKey,
    { trace, key: traced }: FollowedKey,
    hold: TracedHold,
    isAcquired: boolean,
  ): RecordedConnection | undefined | null {
    const { holds, layouts } = this.#setup;
    const writer = findWriter(hold, { resource: record.resource, traced, key, layouts }, isAcquired);
    if (writer === null) return null;
    const { address, at, kind } = writer;
    // A writer sets the connection once. If that connection closes, `follow` may replace it with another of the same
    // owner, and the old writer must not undo that.
    const wasUsed = writer.isRecorded;
    writer.isRecorded = true;
    if (known?.server === trace.server.id) {
      // The writer is the known connection, unless it used the port after that connection had closed.
      const isSame = known.address === address && at <= (known.closedAt ?? at);
      // A token that names a thread ties all writers to one process, whose pool may send each renewal over another
      // connection.
      const isSameProcess = hold.thread !== null && known.status === "open";
      if (wasUsed || isSame || isSameProcess) return known;
    }
    // A `ttl_change` names no token and may come from any client, so it never replaces a known connection.
    if (kind === "ttl_change" && known !== undefined) return known;
    // A renewal after a close that looked like the end of the holder's process shows that the holder outlived its
    // connection. The family's habits learn from that.
    const closedAt = kind === "acquire" ? null : findAlarmingClose(record);
    if (closedAt !== null && at > closedAt)
      holds.familyRecords.openHabits(record).noteOutlasted(record.firstSeenAt, closedAt);
    // An address needs a port to identify a connection. Clients on a Unix socket share one address.
    if (!/:[1-9]\d*$/.test(address) || address.startsWith("unix:")) return undefined;
    this.hasNewConnection = true;
    return {
      node: trace.node,
      server: trace.server.id,
      address,
      id: null,
      name: null,
      library: null,
      usedAt: at,
      status: "unknown",
      closedAt: null,
    };
  }

  /**
   * The connection that a hold keeps where no trace names one: the known one if this is probably still the same hold,
   * and otherwise undefined.
   */
  keepUntracedConnection({ hold, key, known }: OwnedKey): RecordedConnection | undefined {
    if (known === undefined) return undefined;
    const fate = this.#findFateSinceUse(hold, key, known);
    return isProbablySameHold(fate, this.#setup.holds.values.find(key)) ? known : undefined;
  }

  /**
   * What is known to have become of a key since its connection last used it:
   * - `kept`: a trace covers the time since then, so the hold counts as the same
   * - `unchanged`: the key has a TTL, and its last known use or renewal came before the last trace ended
   * - `gap`: the holder may have changed unseen
   */
  #findFateSinceUse({ record, watched }: HoldState, key: KeyState, known: RecordedConnection): KeyFate {
    // A CLI command resumes the holds that a running console has stored (`watched` is set if that was recent). That
    // console's trace has stored every change of holder except those of the last seconds, so the hold counts as kept.
    // For a constant value, that applies only if the key has a TTL and was never renewed.
    const isDistinct =
      this.#setup.holds.values.find(key) !== "constant" || (key.remainingMs !== null && record.renewals === 0);
    if (this.#setup.isCliCommand && watched !== null && isDistinct) return "kept";
    const { keys, tracedUntil = Number.NEGATIVE_INFINITY } = this.#setup.traces.find(known.node, known.server) ?? {};
    if (keys && keys.completeFrom <= known.usedAt) return "kept";
    const changedAt = Math.max(known.usedAt, record.renewedAt.at(-1)?.at ?? known.usedAt);
    return key.remainingMs !== null && changedAt <= tracedUntil ? "unchanged" : "gap";
  }

  /**
   * The connections of a hold, updated from the latest client lists. `followConnection` decides whether each is open,
   * and why it closed. `keepsConnections` tells it whether this holder is expected to stay connected.
   */
  follow(entry: HoldEntry): readonly RecordedConnection[] {
    const { clock, holds, traces } = this.#setup;
    const { record, isConfirmed, departures } = entry.hold;
    // A holder that has shortened its TTL may have done so in place of a release, and is then free to disconnect.
    const isDisconnectExpected =
      PURPOSES[record.purpose].ignores.includes("connection_closed") ||
      departures.some(({ shortenedTo }) => shortenedTo !== null) ||
      listTraced(entry).some(({ lastTtlAt }) => lastTtlAt !== null);
    const habits = isConfirmed ? holds.familyRecords.openHabits(record) : holds.familyRecords.findHabits(record);
    if (habits !== null) habits.isLock ||= isConfirmed;
    const keepsConnections = isDisconnectExpected ? "no" : (habits?.keepsConnections ?? "unknown");
    return record.connections.map((connection): RecordedConnection => {
      const { node, server, status, closedAt, cause } = connection;
      // An earlier close is reclassified once disconnects turn out to be normal for this holder or family.
      if (cause === "unexpected" && keepsConnections === "no") return { ...connection, cause: "usual" };
      if (closedAt === null && traces.hasRestarted(server))
        return { ...connection, status: "closed", closedAt: clock.now(), cause: "server" };
      const trace = traces.find(node, server);
      // Without a client list (`snapshot`), an open connection cannot be confirmed.
      if (!trace?.snapshot) return status === "open" ? { ...connection, status: "unknown" } : connection;
      const traced = entry.traced?.get(node);
      return followConnection(connection, trace.snapshot, {
        keepsConnections,
        // The owner's connections: the hold's writers, and those of the client that its token names.
        listConnections: () => [
          ...(traced ? listWriters(traced) : []),
          ...(traced?.thread ? trace.connections.listOfClient(traced.thread.clientId) : []),
        ],
        findUsedAt: (address) => trace.connections.findUsedAt(address),
      });
    });
  }
}

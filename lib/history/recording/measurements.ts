import { randomUUID } from "node:crypto";
import {
  countDrops,
  type DoubleHolder,
  type HoldRecord,
  type IssuePeriod,
  type LockState,
  type ServerEvent,
} from "@/lib/contract";
import type { Store } from "@/lib/database";
import { encodeHold } from "../holds/hold-rows";
import { type HistoryRow, writeHistoryRows } from "./history-rows";

/** The cluster and its locks at one time. */
export interface Measurement {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly nodes: readonly { readonly node: string; readonly state: string }[];
  /** The number of nodes that can vote, out of all `n`. */
  readonly voting: number;
  readonly n: number;
  /** Locks by verdict. */
  readonly counts: Readonly<Record<LockState["verdict"], number>>;
  /** Locks that need attention. */
  readonly problems: number;
  /** The ongoing conditions of the worst locks, and the conditions that have ended since the last measurement. */
  readonly periods: readonly IssuePeriod[];
  readonly doubleHolders: readonly DoubleHolder[];
}

/** The period that one row of `lock_counts` covers. */
export const BUCKET_MS = 10_000;
/** The locks with a problem that one measurement has: the worst ones. */
export const PROBLEM_LOCKS_MAX = 500;
/** A longer pause between two measurements ends the run, and leaves a gap in the history. */
const PAUSE_MS_MAX = 3 * BUCKET_MS;
/** Rows that may wait for the database. */
const PENDING_ROWS_MAX = 20_000;

/**
 * Writes how the cluster and its locks were: nodes and quorum when they change, the counts once per bucket, and in `runs` until when a console was
 * running. What happens between two measurements and is over by then is not known; a change of a node causes a measurement of its own.
 */
export class MeasurementRecorder {
  readonly #store: Store;
  readonly #nodeStates = new Map<string, string>();
  #quorum = "";
  /** A revised incident is a new object. */
  readonly #knownIncidents = new WeakSet<DoubleHolder>();
  /** The row of each server event, by the event's ID, which need not be unique among processes. */
  #knownEvents = new Map<string, { readonly id: string; readonly revision: number; readonly state: string }>();
  /** Unwritten rows by their key in the database, oldest first. */
  readonly #pending = new Map<string, HistoryRow>();
  /** The current run: the times of its first and latest measurement. Null between runs. */
  #run: { readonly since: number; readonly until: number } | null = null;

  constructor(store: Store) {
    this.#store = store;
  }

  get pending(): readonly HistoryRow[] {
    return [...this.#pending.values()];
  }

  /** Queues the rows of a measurement, without using the database. */
  observe({ at, nodes, voting, n, counts, problems, periods, doubleHolders }: Measurement): void {
    // `#dropSamples` drops counts, problems and holds first, so a full queue holds only changes. Dropping a change
    // would extend the state before it, so the history gets a gap instead.
    const isFull = this.#pending.size > PENDING_ROWS_MAX;
    if (isFull || !this.#continuesRun(at)) this.#resetRun();
    if (isFull) {
      countDrops("history_rows");
      return;
    }
    const run = this.#run?.since ?? at;
    for (const { node, state } of nodes) {
      if (this.#nodeStates.get(node) !== state) this.#queue(`${at} ${node}`, { kind: "node", at, node, state, run });
      this.#nodeStates.set(node, state);
    }
    if (this.#quorum !== `${voting}/${n}`) this.#queue(at, { kind: "quorum", at, voting, n, run });
    this.#quorum = `${voting}/${n}`;

    const bucket = Math.floor(at / BUCKET_MS) * BUCKET_MS;
    const { held, at_risk, possibly_held, split, leftover } = counts;
    this.#queue(bucket, { kind: "counts", at: bucket, held, at_risk, possibly_held, split, leftover, problems });

    for (const { resource, fingerprint, from, until, verdict, status, severity, evidence, client } of periods) {
      this.#queue(`${from} ${fingerprint} ${resource}`, {
        ...{ kind: "problem", resource, fingerprint: fingerprint ?? "", verdict, status, severity },
        // A period ends where the next one begins, and each moment has one state.
        ...{ since: from, until: until === null ? Math.max(from, at) : Math.max(from, until - 1) },
        ...{ evidence: JSON.stringify(evidence), client: client && JSON.stringify(client) },
      });
    }

    this.addIncidents(doubleHolders);
    this.#extendRun(at);
    this.#dropSamples();
  }

  /** Queues the incidents that are new or revised. */
  addIncidents(incidents: readonly DoubleHolder[]): void {
    if (this.#pending.size > PENDING_ROWS_MAX) return;
    for (const each of incidents.filter((incident) => !this.#knownIncidents.has(incident))) {
      const { id, at, lock } = each;
      this.#queue(id, { kind: "incident", id, at, resource: lock.resource, incident: JSON.stringify(each) });
      this.#knownIncidents.add(each);
    }
    this.#dropSamples();
  }

  /** Queues the events that are new or have changed. An event has one row, however long it lasts. */
  addServerEvents(events: readonly ServerEvent[]): void {
    if (this.#pending.size > PENDING_ROWS_MAX) return;
    const known = this.#knownEvents;
    this.#knownEvents = new Map();
    for (const { primaries, ...event } of events) {
      // An event's duration is compared instead of its start and end, which both move with the wall clock.
      const state = [
        event.kind,
        event.nodes,
        event.lost,
        JSON.stringify(event.fates),
        event.holds.filter(({ followedAfterMs }) => followedAfterMs !== undefined).length,
        Math.round((event.until - event.at) / 1000),
        event.gap?.until,
        primaries?.length,
      ].join();
      const last = known.get(event.id);
      const [id, revision] = [last?.id ?? randomUUID(), (last?.revision ?? 0) + Number(last?.state !== state)];
      if (revision !== last?.revision) this.#queue(id, { kind: "server", id, revision, event, primaries });
      this.#knownEvents.set(event.id, { id, revision, state });
    }
    this.#dropSamples();
  }

  /** Queues a notable hold. Every console writes those, and keeps them through an outage like the other rows. */
  addHold(hold: HoldRecord): void {
    this.#queue(`${hold.startedAt} ${hold.resource}`, { kind: "hold", ...encodeHold(hold) });
    this.#dropSamples();
  }

  /** @throws WriteFailure; the rows then stay queued */
  async flush(): Promise<void> {
    const written = new Map(this.#pending);
    await writeHistoryRows(this.#store, this.#store.owner.console, [...written.values()]);
    for (const [key, row] of written) if (this.#pending.get(key) === row) this.#pending.delete(key);
  }

  /**
   * Extends the run to `at`, when the console stops, and writes the queue. The console would have noticed any change
   * until then.
   *
   * @throws WriteFailure
   */
  end(at: number): Promise<void> {
    if (this.#continuesRun(at)) this.#extendRun(at);
    return this.flush();
  }

  /** Ends the run at `at`, because nothing is observed from then until the next measurement. */
  interrupt(at: number): void {
    if (this.#continuesRun(at)) this.#extendRun(at);
    this.#resetRun();
  }

  #queue(key: string | number, row: HistoryRow): void {
    this.#pending.set(`${row.kind} ${key}`, row);
  }

  #continuesRun(at: number): boolean {
    return this.#run !== null && at >= this.#run.until && at - this.#run.until <= PAUSE_MS_MAX;
  }

  #extendRun(until: number): void {
    this.#run = { since: this.#run?.since ?? until, until };
    this.#queue(this.#run.since, { kind: "run", ...this.#run, run: this.#run.since });
  }

  /** Shortens an overfull queue by dropping counts, then problems, then holds, each oldest first. */
  #dropSamples(): void {
    for (const kind of ["counts", "problem", "hold"]) {
      for (const [key, row] of this.#pending) {
        if (this.#pending.size <= PENDING_ROWS_MAX) return;
        if (row.kind !== kind) continue;
        this.#pending.delete(key);
        countDrops("history_rows");
      }
    }
  }

  /** Ends the run, as after a sleep or a clock step. The next measurement writes the quorum and every node again. */
  #resetRun(): void {
    this.#run = null;
    this.#nodeStates.clear();
    this.#quorum = "";
  }
}

import type { Generated, Insertable } from "kysely";

// The tables of the store. Times are milliseconds since 1970. `cluster` names the cluster, `console` the process that wrote the row.

/** What most rows have. */
interface Written {
  readonly at: number;
  readonly cluster: string;
  readonly console: string;
}

/** One line of the record: the intent of an action, or its outcome. */
interface ActionsTable extends Written {
  /** In the order in which they were written. */
  readonly seq: Generated<number>;
  readonly id: string;
  readonly correlation_id: string;
  readonly phase: string;
  readonly person: string;
  readonly action: string;
  readonly target: string;
  readonly reason: string | null;
  readonly outcome: string | null;
  /** JSON. */
  readonly details: string;
}

/** The further resources of an action on several ones. */
interface ActionResourcesTable {
  readonly action_seq: number;
  readonly resource: string;
}

/** What people wrote about a lock. */
interface NotesTable extends Written {
  readonly id: string;
  readonly person: string;
  readonly resource: string;
  readonly text: string;
  /** When it was taken back; null while it holds. */
  readonly ended_at: number | null;
}

/** From `at` on, until the next row of the same node. */
interface NodeStatesTable extends Written {
  readonly node: string;
  readonly state: string;
}

/** From `at` on, until the next row. */
interface QuorumTable extends Written {
  readonly voting: number;
  readonly n: number;
}

/** Number of locks by verdict, once per bucket of time. */
interface LockCountsTable {
  /** Beginning of the bucket. */
  readonly at: number;
  readonly cluster: string;
  readonly held: number;
  readonly at_risk: number;
  readonly possibly_held: number;
  readonly split: number;
  readonly leftover: number;
  readonly problems: number;
}

/** A period in which a lock had an issue, in one state. */
interface ProblemHoldsTable {
  readonly cluster: string;
  readonly resource: string;
  readonly fingerprint: string;
  /** When the problem was first and last seen. */
  readonly since: number;
  readonly until: number;
  readonly verdict: string;
  /** JSON list of the kinds of evidence. */
  readonly evidence: string;
  /** Both null in rows from before migration 0005. */
  readonly status: string | null;
  readonly severity: string | null;
  /** The identified holder, as JSON. */
  readonly client: string | null;
}

/** One hold: see lib/history/holds/hold-rows.ts. */
interface HoldsTable {
  readonly cluster: string;
  readonly resource_hash: number;
  readonly started_at: number;
  /** Its end, or when it was last seen. */
  readonly until: number;
  readonly resource: string;
  readonly pattern: string;
  /** JSON. */
  readonly details: string;
}

/** The holds of one pattern that ended in the `step` milliseconds from `at` on. */
interface HoldStatsTable {
  readonly cluster: string;
  readonly step: number;
  readonly at: number;
  readonly pattern: string;
  /** JSON. */
  readonly figures: string;
}

/** People who have logged in. */
interface SessionsTable {
  /** Digest of the value in the cookie. */
  readonly id: string;
  readonly until: number;
  /** Digest of the settings that allow it: with other settings the session is over. */
  readonly basis: string;
  /** JSON. */
  readonly person: string;
}

/** A time in which a console was measuring without a pause. */
interface RunsTable {
  readonly cluster: string;
  readonly console: string;
  /** Its first and its last measurement so far. */
  readonly since: number;
  readonly until: number;
}

/** Two clients that held a lock at the same time. */
interface DoubleHoldersTable extends Written {
  readonly id: string;
  readonly resource: string;
  /** JSON, as in the API. */
  readonly incident: string;
}

/** A restart, failover, flush or period of evictions, as one console saw it. */
interface ServerEventsTable extends Written {
  readonly id: string;
  /** Counts its changes, so that an older copy never replaces a newer one. */
  readonly revision: number;
  readonly kind: string;
  readonly until: number;
  /** JSON, as in the API. */
  readonly event: string;
}

/** How long locks with similar names were held, for those that ended in the bucket of time that begins at `at`. Written before migration 0006. */
interface HoldTimesTable extends Written {
  /** A pattern such as `orders:*`. */
  readonly name: string;
  readonly holds: number;
  /** Milliseconds. */
  readonly p50: number;
  readonly p99: number;
}

/** Single values of the store itself, as JSON. */
interface ValuesTable {
  readonly name: string;
  readonly value: string;
}

export interface Tables {
  readonly actions: ActionsTable;
  readonly action_resources: ActionResourcesTable;
  readonly notes: NotesTable;
  readonly node_states: NodeStatesTable;
  readonly quorum: QuorumTable;
  readonly lock_counts: LockCountsTable;
  readonly problem_holds: ProblemHoldsTable;
  readonly holds: HoldsTable;
  readonly hold_stats: HoldStatsTable;
  readonly sessions: SessionsTable;
  readonly runs: RunsTable;
  readonly double_holders: DoubleHoldersTable;
  readonly server_events: ServerEventsTable;
  readonly hold_times: HoldTimesTable;
  readonly store_values: ValuesTable;
}

export type NewAction = Insertable<ActionsTable>;

const NAMES: Readonly<Record<keyof Tables, true>> = {
  actions: true,
  action_resources: true,
  sessions: true,
  notes: true,
  node_states: true,
  quorum: true,
  lock_counts: true,
  problem_holds: true,
  holds: true,
  hold_stats: true,
  runs: true,
  double_holders: true,
  server_events: true,
  hold_times: true,
  store_values: true,
};

export function isTableName(name: string): name is keyof Tables {
  return Object.hasOwn(NAMES, name);
}

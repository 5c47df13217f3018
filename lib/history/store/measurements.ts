import type { Transaction } from "kysely";
import type { DoubleHolder, LockState } from "@/lib/api/contract";
import { addRows } from "./add-rows";
import type { Store } from "./store";
import type { Tables } from "./tables";

/** The cluster and its locks at one time. */
export interface Measurement {
  /** Milliseconds since 1970. */
  readonly at: number;
  readonly nodes: readonly { readonly node: string; readonly state: string }[];
  readonly voting: number;
  readonly n: number;
  /** Locks by verdict. */
  readonly counts: Readonly<Record<LockState["verdict"], number>>;
  /** Locks that need attention: all of them, and the worst ones. */
  readonly problems: number;
  readonly problemLocks: readonly LockState[];
  /** Those that are known: each is written once. */
  readonly doubleHolders: readonly DoubleHolder[];
}

/** Length of a bucket of counts, milliseconds. */
export const BUCKET_MS = 10_000;
/** After a longer time without a measurement nothing is known of it, milliseconds. */
const PAUSE_MS_MAX = 3 * BUCKET_MS;

/**
 * Writes how the cluster and its locks were: nodes and quorum when they change, the counts once per bucket, and in `runs` until when a console was
 * running. What happens between two measurements and is over by then is not known; a change of a node causes a measurement of its own.
 */
export class Measurements {
  readonly #store: Store;
  readonly #nodeStates = new Map<string, string>();
  #quorum = "";
  /** When the problem of a lock that is still there was first seen, by resource and holder. */
  #problemsSince = new Map<string, number>();
  #writtenHolders = new Set<string>();
  /** The first and the last measurement without a pause. */
  #run: { readonly since: number; readonly until: number } | null = null;

  constructor(store: Store) {
    this.#store = store;
  }

  /** @throws WriteFailure; the next measurement then contains the same changes */
  async add(measurement: Measurement): Promise<void> {
    const { at, nodes, voting, n, problemLocks, doubleHolders } = measurement;
    if (this.#run !== null && at - this.#run.until > PAUSE_MS_MAX) this.#beginAnew();
    const changed = nodes.filter(({ node, state }) => this.#nodeStates.get(node) !== state);
    const quorum = `${voting}/${n}`;
    const since = new Map(problemLocks.map((lock) => [keyOf(lock), this.#problemsSince.get(keyOf(lock)) ?? at]));
    const { cluster, console } = this.#store.owner;
    const owner = { at, cluster, console };
    const run = { since: this.#run?.since ?? at, until: at };
    const newHolders = doubleHolders.filter(({ id }) => !this.#writtenHolders.has(id));
    await this.#store.write(async (transaction) => {
      await addRows(
        transaction,
        "node_states",
        changed.map(({ node, state }) => ({ ...owner, node, state })),
      );
      if (quorum !== this.#quorum) await addRows(transaction, "quorum", [{ ...owner, voting, n }]);
      await addRows(transaction, "lock_counts", [countsOf(measurement, cluster)]);
      for (const lock of problemLocks)
        await addProblem(transaction, cluster, lock, { since: since.get(keyOf(lock)) ?? at, at });
      const holders = newHolders.map((incident) => {
        const { id, at, lock } = incident;
        return { id, at, cluster, console, resource: lock.resource, incident: JSON.stringify(incident) };
      });
      await addRows(transaction, "double_holders", holders);
      await addRun(transaction, { cluster, console, ...run });
    });
    this.#run = run;
    this.#writtenHolders = new Set(doubleHolders.map(({ id }) => id));
    for (const { node, state } of changed) this.#nodeStates.set(node, state);
    this.#quorum = quorum;
    this.#problemsSince = since;
  }

  /** The console stops now: until then it would have noticed a change. @throws WriteFailure */
  async end(at: number): Promise<void> {
    const run = this.#run;
    if (run === null) return;
    const { cluster, console } = this.#store.owner;
    await this.#store.write((transaction) => addRun(transaction, { cluster, console, since: run.since, until: at }));
  }

  /** After a pause, as when the machine was asleep or the database could not be written, everything is written again. */
  #beginAnew(): void {
    this.#run = null;
    this.#nodeStates.clear();
    this.#quorum = "";
    this.#problemsSince.clear();
  }
}

function countsOf({ at, counts, problems }: Measurement, cluster: string): Tables["lock_counts"] {
  const { held, at_risk, possibly_held, split, leftover } = counts;
  const bucket = Math.floor(at / BUCKET_MS) * BUCKET_MS;
  return { at: bucket, cluster, held, at_risk, possibly_held, split, leftover, problems };
}

async function addProblem(
  transaction: Transaction<Tables>,
  cluster: string,
  { resource, holder, verdict, evidence }: LockState,
  { since, at }: { readonly since: number; readonly at: number },
): Promise<void> {
  const found = { until: at, verdict, evidence: JSON.stringify(evidence.map(({ kind }) => kind)) };
  const key = { cluster, resource, fingerprint: holder?.fingerprint ?? "", since };
  // Not an upsert: the unique index differs between the two databases.
  const { numUpdatedRows } = await transaction
    .updateTable("problem_holds")
    .set(found)
    .where((build) => build.and(key))
    .executeTakeFirst();
  if (numUpdatedRows === 0n) await addRows(transaction, "problem_holds", [{ ...key, ...found }]);
}

async function addRun(transaction: Transaction<Tables>, run: Tables["runs"]): Promise<void> {
  await transaction
    .insertInto("runs")
    .values(run)
    .onConflict((conflict) => conflict.columns(["cluster", "console", "since"]).doUpdateSet({ until: run.until }))
    .execute();
}

function keyOf({ resource, holder }: LockState): string {
  return JSON.stringify([resource, holder?.fingerprint ?? ""]);
}

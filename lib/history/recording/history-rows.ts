import type { Transaction } from "kysely";
import * as z from "zod";
import { serverEventSchema } from "@/lib/contract";
import type { Store, StoreOwner, Tables } from "@/lib/database";
import { addRows, isCausedByRow } from "@/lib/database";
import { holdRowSchema, lockHolds, writeHolds } from "../holds/hold-rows";
import { writeIncidents } from "../incident-rows";

/** Kept small, because an action's audit entry must wait for the current transaction to end. */
const ROWS_PER_TRANSACTION = 25;
const [number, text] = [z.number(), z.string()];

/** The start of the run that measured a row. Missing in files of earlier versions. */
const run = number.optional();

/** A row of the history without its owner: a cluster's stored name is unknown until the database has been opened. */
export const historyRowSchema = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("quorum"), at: number, voting: number, n: number, run }),
  z.object({ kind: z.literal("node"), at: number, node: text, state: text, run }),
  z.object({ kind: z.literal("incident"), at: number, id: text, resource: text, incident: text }),
  z.object({ kind: z.literal("run"), since: number, until: number, run }),
  z.object({
    kind: z.literal("problem"),
    resource: text,
    fingerprint: text,
    since: number,
    until: number,
    verdict: text,
    evidence: text,
    status: text.nullable().default(null),
    severity: text.nullable().default(null),
    client: text.nullable().default(null),
  }),
  holdRowSchema.extend({ kind: z.literal("hold") }),
  // `primaries` is beside `event`, in which version 0.12 refuses unknown fields when it reads pending rows.
  z.object({
    kind: z.literal("server"),
    id: text,
    revision: number,
    event: serverEventSchema,
    primaries: serverEventSchema.shape.primaries,
  }),
  z.object({
    kind: z.literal("counts"),
    at: number,
    held: number,
    at_risk: number,
    possibly_held: number,
    split: number,
    leftover: number,
    problems: number,
  }),
]);
export type HistoryRow = z.infer<typeof historyRowSchema>;
type Row<Kind> = Extract<HistoryRow, { kind: Kind }>;

/**
 * The order in which rows are written. A `run` row says that all changes in its period are stored, so it follows them.
 */
const WRITE_ORDER: readonly HistoryRow["kind"][] = [
  "quorum",
  "node",
  "incident",
  "server",
  "run",
  "hold",
  "problem",
  "counts",
];

/**
 * The value of the column `console` for the rows of one run. Each run has its own, because two runs of one console
 * cover the same times after the clock has stepped back.
 */
function nameRun(console: string, since: number | undefined): string {
  return since === undefined ? console : `${console}#${since}`;
}

/** The console in a name that `nameRun` made. */
export function consoleOfRun(name: string): string {
  return name.replace(/#\d+$/, "");
}

/** Writing a row again, or an older version of it, changes nothing. @throws WriteFailure */
export async function writeHistoryRows(store: Store, console: string, rows: readonly HistoryRow[]): Promise<void> {
  const write = async (batch: readonly HistoryRow[]): Promise<void> => {
    try {
      await store.write((transaction) => addBatch(transaction, { cluster: store.owner.cluster, console }, batch));
    } catch (error) {
      if (!isCausedByRow(error)) throw error;
      // A row that the database will never accept must not block all later ones.
      if (batch.length > 1) for (const row of batch) await write([row]);
    }
  };
  const sorted = rows.toSorted((a, b) => WRITE_ORDER.indexOf(a.kind) - WRITE_ORDER.indexOf(b.kind));
  for (let first = 0; first < sorted.length; first += ROWS_PER_TRANSACTION)
    await write(sorted.slice(first, first + ROWS_PER_TRANSACTION));
}

async function addBatch(
  transaction: Transaction<Tables>,
  owner: StoreOwner,
  rows: readonly HistoryRow[],
): Promise<void> {
  const select = <Kind extends HistoryRow["kind"], Columns>(kind: Kind, columns: Columns) =>
    rows.filter((row) => row.kind === kind).map(({ kind: _, ...row }) => ({ ...row, ...columns })) as unknown as (Omit<
      Row<Kind>,
      "kind"
    > &
      Columns)[];
  const ofRuns = <Row extends { readonly run?: number }>(selected: readonly Row[]) =>
    selected.map(({ run, ...row }) => ({ ...row, console: nameRun(owner.console, run) }));
  const { cluster } = owner;
  await addRows(transaction, "quorum", ofRuns(select("quorum", owner)));
  await addRows(transaction, "node_states", ofRuns(select("node", owner)));
  await addRows(transaction, "lock_counts", select("counts", { cluster }));
  const [holds, incidents] = [select("hold", {}), select("incident", owner)];
  if (holds.length + incidents.length > 0) await lockHolds(transaction, cluster);
  await writeIncidents(transaction, incidents);
  await writeHolds(transaction, cluster, holds);
  for (const { id, revision, event: fields, primaries } of select("server", {})) {
    const event = { ...fields, primaries };
    const latest = { revision, kind: event.kind, at: event.at, until: event.until, event: JSON.stringify(event) };
    await transaction
      .insertInto("server_events")
      .values({ ...owner, id, ...latest })
      .onConflict((conflict) =>
        conflict.column("id").doUpdateSet(latest).where("server_events.revision", "<", revision),
      )
      .execute();
  }
  // Not an upsert: the unique index differs between the two databases.
  const problems = select("problem", { cluster });
  await addRows(transaction, "problem_holds", problems);
  for (const { resource, fingerprint, since, until } of problems) {
    await transaction
      .updateTable("problem_holds")
      .set({ until })
      .where((build) => build.and({ cluster, resource, fingerprint, since }))
      .where("until", "<=", until)
      .execute();
  }
  for (const run of ofRuns(select("run", owner))) {
    await transaction
      .insertInto("runs")
      .values(run)
      .onConflict((conflict) =>
        conflict
          .columns(["cluster", "console", "since"])
          .doUpdateSet({ until: run.until })
          .where("runs.until", "<", run.until),
      )
      .execute();
  }
}

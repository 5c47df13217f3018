import { type Selectable, sql, type Transaction } from "kysely";
import { addActions } from "./actions-table";
import { addRows, ROWS_PER_STATEMENT } from "./add-rows";
import type { StoreDatabase } from "./database";
import { matchClusters, restoreDeletions, restoreValues } from "./restore-values";
import type { Tables } from "./tables";

type Table = keyof Tables;
type Row = Selectable<Tables[Table]>;

/** Called after each batch with its number of rows. Throwing cancels the copy. */
export type OnRows = (rows: number) => void;

/** How each table is restored, parents first. A new table does not compile until it is listed. */
const RESTORE: Readonly<Record<Table, "copy" | "renumber" | "merge" | "skip">> = {
  actions: "renumber",
  // Rebuilt with the new numbers of the actions.
  action_resources: "skip",
  // Restoring a session would undo a logout.
  sessions: "skip",
  notes: "copy",
  node_states: "copy",
  quorum: "copy",
  lock_counts: "copy",
  problem_holds: "copy",
  holds: "copy",
  hold_stats: "copy",
  runs: "copy",
  double_holders: "copy",
  server_events: "copy",
  hold_times: "copy",
  store_values: "merge",
};
const TABLES = Object.keys(RESTORE) as readonly Table[];

export async function countRows(database: StoreDatabase, table: Table): Promise<number> {
  const query = database.selectFrom(table).select(({ fn }) => fn.countAll<number>().as("count"));
  return (await query.executeTakeFirstOrThrow()).count;
}

/** Copies a snapshot of PostgreSQL into an empty SQLite database of the same schema version. */
export async function copyPostgres(from: StoreDatabase, to: Transaction<Tables>, onRows: OnRows): Promise<void> {
  const present = new Set((await to.introspection.getTables()).map(({ name }) => name));
  const snapshot = from.transaction().setAccessMode("read only").setIsolationLevel("repeatable read");
  await snapshot.execute(async (source) => {
    for (const table of TABLES.filter((name) => present.has(name))) {
      await sql`DECLARE backup NO SCROLL CURSOR FOR SELECT * FROM ${sql.table(table)}`.execute(source);
      for (;;) {
        const { rows } = await sql<Row>`FETCH ${sql.lit(ROWS_PER_STATEMENT)} FROM backup`.execute(source);
        if (rows.length === 0) break;
        await addRows(to, table, rows);
        onRows(rows.length);
      }
      await sql`CLOSE backup`.execute(source);
      if ((await countRows(source, table)) !== (await countRows(to, table))) {
        throw new Error(`the copy of table ${table} is incomplete`);
      }
    }
  });
}

/** Adds the rows of a SQLite database. Existing rows stay, but gain missing silences. @returns warnings about what was left out */
export async function mergeSqlite(from: StoreDatabase, to: Transaction<Tables>, onRows: OnRows): Promise<string[]> {
  const rename = await matchClusters(from, to);
  await restoreDeletions(from, to, rename);
  const warnings: string[] = [];
  for (const table of TABLES.filter((name) => RESTORE[name] !== "skip")) {
    for (let last = 0; ;) {
      const batch = await sql<Row & { position: number }>`
        SELECT rowid AS position, * FROM ${sql.table(table)}
        WHERE rowid > ${last} ORDER BY rowid LIMIT ${sql.lit(ROWS_PER_STATEMENT)}`.execute(from);
      const end = batch.rows.at(-1);
      if (end === undefined) break;
      last = end.position;
      const rows = batch.rows.map(({ position: _, ...row }) =>
        "cluster" in row ? { ...row, cluster: rename(String(row.cluster)) } : row,
      );
      if (RESTORE[table] === "copy") await addRows(to, table, rows);
      else if (RESTORE[table] === "merge")
        warnings.push(...(await restoreValues(to, rows as Tables["store_values"][], rename)));
      else
        await addActions(
          to,
          (rows as Selectable<Tables["actions"]>[]).map(({ seq: _, ...row }) => row),
        );
      onRows(rows.length);
    }
  }
  return warnings;
}

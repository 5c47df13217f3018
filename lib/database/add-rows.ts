import type { Insertable, Kysely } from "kysely";
import type { Tables } from "./tables";

/** SQLite allows 32,766 values in one statement, PostgreSQL 65,535. */
export const ROWS_PER_STATEMENT = 1000;

/** Adds rows. Those that are there already stay as they are: another console may have written the same. */
export async function addRows<Name extends keyof Tables>(
  database: Kysely<Tables>,
  table: Name,
  rows: readonly Insertable<Tables[Name]>[],
): Promise<void> {
  for (let first = 0; first < rows.length; first += ROWS_PER_STATEMENT) {
    await database
      .insertInto(table)
      .values(rows.slice(first, first + ROWS_PER_STATEMENT))
      .onConflict((conflict) => conflict.doNothing())
      .execute();
  }
}

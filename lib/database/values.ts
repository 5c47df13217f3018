// `store_values` holds named texts that need no table of their own.

import type { Kysely, Transaction } from "kysely";
import type { Tables } from "./tables";

export type ValueRow = Tables["store_values"];

export async function readValue(database: Kysely<Tables>, name: string): Promise<string | null> {
  const row = await database.selectFrom("store_values").select("value").where("name", "=", name).executeTakeFirst();
  return row?.value ?? null;
}

export async function writeValue(database: Kysely<Tables>, row: ValueRow): Promise<void> {
  const insert = database.insertInto("store_values").values(row);
  await insert.onConflict((conflict) => conflict.column("name").doUpdateSet({ value: row.value })).execute();
}

/** Makes other writers of a row wait until the end of the transaction. @returns its value, which is `null` as JSON for a new row */
export async function lockValue(transaction: Transaction<Tables>, name: string): Promise<string> {
  const row = await transaction
    .insertInto("store_values")
    .values({ name, value: "null" })
    .onConflict((conflict) => conflict.column("name").doUpdateSet({ name }))
    .returning("value")
    .executeTakeFirstOrThrow();
  return row.value;
}

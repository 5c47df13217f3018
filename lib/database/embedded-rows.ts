// Earlier versions stored the rows of embedded nodes as `main`, like those of REDLOCK_NODES. Whose they are is unknown, so both keep seeing them.

import { addRows } from "./add-rows";
import type { Store } from "./store";
import { readValue } from "./values";

/** The stored name of the embedded nodes. No cluster ID contains a space. */
export const EMBEDDED_CLUSTER = "embedded nodes";

const SEPARATED_AT = "embedded nodes separated at";
const VALUE_OF_MAIN = /^(alerts|holds|learned|rule) main(?=\/|$)/;

/**
 * On its first call for a database, notes the time and gives the embedded nodes their own copy of the rules, silences and expectations.
 *
 * @returns the time before which rows of `main` are also theirs; null if there are none
 */
export async function separateEmbeddedRows(store: Store, now: number): Promise<number | null> {
  const { database } = store;
  const stored = await readValue(database, SEPARATED_AT);
  const at = Math.round(Number(stored ?? now));
  if (stored === null) {
    const copies = (await database.selectFrom("store_values").selectAll().execute())
      .filter(({ name }) => VALUE_OF_MAIN.test(name))
      .map(({ name, value }) => ({ name: name.replace(VALUE_OF_MAIN, `$1 ${EMBEDDED_CLUSTER}`), value }));
    const rows = [{ name: SEPARATED_AT, value: String(at) }, ...copies];
    // A database that cannot be written must still open. The next start tries again.
    await store.write((transaction) => addRows(transaction, "store_values", rows)).catch(() => undefined);
  }
  for (const table of ["actions", "quorum", "notes"] as const) {
    const rows = database.selectFrom(table).select("at").where("cluster", "=", "main").where("at", "<", at);
    if (await rows.limit(1).executeTakeFirst()) return at;
  }
  return null;
}

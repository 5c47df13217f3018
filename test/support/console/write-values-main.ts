// Writes to the SQLite file in its first argument until it is killed, and prints the name of each committed value.

import { Store, writeValue } from "@/lib/database";

const [path = "", prefix] = process.argv.slice(2);
const store = await Store.open({ kind: "file", path }, { cluster: "main", console: "test" });
for (let count = 0; ; count += 1) {
  const name = `${prefix}:${count}`;
  // Large enough that the log is often checkpointed beside the other process's writes.
  await store.write((database) => writeValue(database, { name, value: "x".repeat(100_000) }));
  console.log(name);
}

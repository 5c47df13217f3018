// A program that records one action after the other until it is killed. It prints the id of each entry once it is written.

import { Store } from "@/lib/database";
import { DatabaseAuditLog } from "@/lib/history";

const [path = "", first = "0"] = process.argv.slice(2);
const store = await Store.open({ kind: "file", path }, { cluster: "main", console: "writer" });
const record = await DatabaseAuditLog.open(store, "");
for (let number = Number(first); ; number += 1) {
  await record.append({
    ...{
      id: `entry ${number}`,
      correlationId: "c",
      at: number,
      phase: "outcome",
      actor: "ann",
      action: "lock.acquired",
    },
    ...{ target: "a", reason: null, outcome: "acquired", details: {} },
  });
  process.stdout.write(`entry ${number}\n`);
}

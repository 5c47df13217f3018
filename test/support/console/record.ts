import { join } from "node:path";
import type { AuditEntry } from "@/lib/contract";
import { EMBEDDED_CLUSTER, Store } from "@/lib/database";
import { DatabaseAuditLog } from "@/lib/history";

/** Every action that is recorded in a console's data folder, newest first. */
export async function recordIn(dataDir: string): Promise<readonly AuditEntry[]> {
  const place = { kind: "file", path: join(dataDir, "console.db") } as const;
  const store = await Store.open(place, { cluster: "main", console: "test" });
  const record = await DatabaseAuditLog.open(store, join(dataDir, "audit.jsonl"));
  try {
    const embedded = await DatabaseAuditLog.open(store.forCluster(EMBEDDED_CLUSTER), null);
    return [...(await embedded.list({ limit: 1_000_000 })), ...(await record.list({ limit: 1_000_000 }))];
  } finally {
    await record.close();
  }
}

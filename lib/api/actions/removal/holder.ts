import type { HolderClient } from "@/lib/contract";
import type { ActionContext } from "../context";
import type { VerifiedTarget } from "./verify-target";

/** The fields that name a holder in an audit entry, which outlives the client's record. */
export function auditClient(client: HolderClient | null | undefined): { client?: Omit<HolderClient, "statusSince"> } {
  if (!client) return {};
  const { id, name, host, pid, status } = client;
  return { client: { id, name, host, pid, status } };
}

/** Makes the holder verify its lock on the nodes. Sent whatever the outcome, since a node that timed out may have applied the change. */
export async function notifyHolder({ cluster }: ActionContext, { client, fingerprint }: VerifiedTarget): Promise<void> {
  if (client !== null) await cluster.inventory.clients.send(client.id, { kind: "verify", fingerprint });
}

import * as z from "zod";
import { entriesByLock } from "@/lib/locks";
import type { ActionContext } from "../context";

const AUDIT_ENTRIES_MAX = 500;

const outcomeDetailsSchema = z.object({
  fingerprint: z.string(),
  nodes: z.array(z.object({ node: z.string(), result: z.string() })),
});

interface RemovalQuery {
  readonly resource: string;
  readonly fingerprint: string;
  /** How far to look back. */
  readonly periodMs: number;
  /** Only actions with this reason count; all do if it is left out. */
  readonly reason?: string;
}

/**
 * The nodes from which an operator has removed a value. If one of them has the value now, its key is a new one. The audit log also has the actions
 * of the CLI, of other consoles, and from before a restart.
 *
 * @throws Error if the audit log cannot be read
 */
export async function findEarlierRemovals(
  { cluster: { audit, wallClock } }: ActionContext,
  { resource, fingerprint, periodMs, reason }: RemovalQuery,
): Promise<ReadonlySet<string>> {
  const from = Math.max(0, Math.round(wallClock() - periodMs));
  const entries = await audit.list({ resource, from, limit: AUDIT_ENTRIES_MAX });
  return new Set(
    entries
      .filter((entry) => entry.phase === "outcome" && (reason === undefined || entry.reason === reason))
      .flatMap(entriesByLock)
      .filter(({ target }) => target === resource)
      .flatMap(({ details }) => outcomeDetailsSchema.safeParse(details).data ?? [])
      .filter((details) => details.fingerprint === fingerprint)
      .flatMap(({ nodes }) => nodes)
      .flatMap(({ node, result }) => (result === "deleted" || result === "revoked" ? node : [])),
  );
}

import type { Selectable, Transaction } from "kysely";
import type { AuditEntry } from "@/lib/contract";
import { addRows, ROWS_PER_STATEMENT } from "./add-rows";
import type { StoreOwner } from "./store";
import type { NewAction, Tables } from "./tables";

/** Adds entries in their order. One that is there already stays as it is. */
export async function addEntries(
  transaction: Transaction<Tables>,
  entries: readonly AuditEntry[],
  { cluster, console }: StoreOwner,
): Promise<void> {
  const rows = entries.map(({ id, correlationId, at, phase, actor, action, target, reason, outcome, details }) => ({
    id,
    correlation_id: correlationId,
    at,
    phase,
    cluster,
    person: actor,
    console,
    action,
    target,
    reason,
    outcome,
    details: JSON.stringify(details ?? null),
  }));
  await addActions(transaction, rows);
}

/** Adds rows in their order, and indexes their further resources. Of rows with the same id, the first is kept. */
export async function addActions(transaction: Transaction<Tables>, rows: readonly NewAction[]): Promise<void> {
  for (let first = 0; first < rows.length; first += ROWS_PER_STATEMENT) {
    const batch = rows.slice(first, first + ROWS_PER_STATEMENT);
    const others = new Map(
      batch.toReversed().map((row) => [row.id, otherResources(row.target, JSON.parse(row.details))]),
    );
    const added = await transaction
      .insertInto("actions")
      .values(batch)
      .onConflict((conflict) => conflict.column("id").doNothing())
      .returning(["seq", "id"])
      .execute();
    const resources = added.flatMap(({ seq, id }) =>
      (others.get(id) ?? []).map((resource) => ({ action_seq: seq, resource })),
    );
    await addRows(transaction, "action_resources", resources);
  }
}

export function entryOf(row: Selectable<Tables["actions"]>): AuditEntry {
  const { id, correlation_id: correlationId, at, person: actor, action, target, reason, outcome } = row;
  const phase = row.phase === "outcome" ? "outcome" : "intent";
  return { id, correlationId, at, phase, actor, action, target, reason, outcome, details: JSON.parse(row.details) };
}

/** A lock over several resources has one entry, with the first of them as its target. */
function otherResources(target: string, details: unknown): readonly string[] {
  if (typeof details !== "object" || details === null || !("resources" in details)) return [];
  if (!Array.isArray(details.resources)) return [];
  const names = details.resources.filter((name): name is string => typeof name === "string" && name !== target);
  return [...new Set(names)];
}

// Restores `store_values`. A console creates some of these rows at its first start, so an existing row need not have the backup's contents.

import type { Transaction } from "kysely";
import * as z from "zod";
import { addRows } from "./add-rows";
import { FIRST_CLUSTER, storedClusterName, UNNAMED_NODES } from "./cluster-name";
import type { StoreDatabase } from "./database";
import { addDeletions, readDeletions } from "./deletions";
import type { Tables } from "./tables";
import { readValue, type ValueRow } from "./values";

/** Converts a cluster's stored name in the backup to its stored name in the database. */
type RenameCluster = (name: string) => string;

const CLUSTER_ROW = /^(alerts|advice|deleted|holds|learned|rule) ([^/]+)(.*)$/;

const identifiedSchema = z.looseObject({ id: z.string() });
/** The part of the alert state that a restore needs. Other fields pass through. */
const alertStateSchema = z.looseObject({
  mutes: z.array(identifiedSchema.extend({ until: z.number() })),
  alerts: z.array(identifiedSchema),
  messages: z.array(identifiedSchema),
});

/** Each database stores the first cluster of its first start as `main`, and that may be a different one in each. */
export async function matchClusters(from: StoreDatabase, to: StoreDatabase): Promise<RenameCluster> {
  const [source, target] = [await readValue(from, FIRST_CLUSTER), await readValue(to, FIRST_CLUSTER)];
  if (source === null || target === null) return (name) => name;
  const ids = new Map(["main", source].map((id) => [storedClusterName(id, source), id]));
  return (name) => storedClusterName(ids.get(name) ?? name, target);
}

/** Call it before any row is restored: once they are mixed, the rows no longer show what an earlier version deleted on either side. */
export async function restoreDeletions(
  from: StoreDatabase,
  to: Transaction<Tables>,
  rename: RenameCluster,
): Promise<void> {
  for (const { cluster } of await from.selectFrom("runs").select("cluster").distinct().execute()) {
    const both = [...(await readDeletions(from, cluster)), ...(await readDeletions(to, rename(cluster)))];
    await addDeletions(to, rename(cluster), both);
  }
}

/** Call it after the audit log is restored. @returns warnings about what was left out */
export async function restoreValues(
  to: Transaction<Tables>,
  rows: readonly ValueRow[],
  rename: RenameCluster,
): Promise<string[]> {
  const warnings: string[] = [];
  for (const { name: sourceName, value } of rows) {
    // A backup may be restored for other nodes, as after the loss of a site.
    if (sourceName === UNNAMED_NODES) continue;
    const [, kind, cluster = "", rest] = CLUSTER_ROW.exec(sourceName) ?? [];
    const name = kind === undefined ? sourceName : `${kind} ${rename(cluster)}${rest}`;
    await addRows(to, "store_values", [{ name, value }]);
    if ((await readValue(to, name)) === value) continue;
    if (kind === "alerts") warnings.push(...(await mergeSilences(to, { name, value })));
    if (kind === "deleted") await addDeletions(to, rename(cluster), JSON.parse(value));
    if (kind === "rule") {
      const { pattern } = z.object({ pattern: z.string() }).parse(JSON.parse(value));
      warnings.push(`The rule for ${JSON.stringify(pattern)} was not restored: the database has another rule for it.`);
    }
  }
  return warnings;
}

/** Alerts and messages are left out: the existing ones say what receivers were last told, and older ones would notify them again. */
async function mergeSilences(to: StoreDatabase, { name, value }: ValueRow): Promise<string[]> {
  const update = to.updateTable("store_values").where("name", "=", name);
  // Locks the row, so that no change of a running console is overwritten.
  const row = await update.set({ name }).returning("value").executeTakeFirstOrThrow();
  const existing = alertStateSchema.parse(JSON.parse(row.value));
  const backup = alertStateSchema.parse(JSON.parse(value));
  const ended = await readEndedSilences(to);
  const silences = [...existing.mutes, ...findMissing(backup.mutes, existing.mutes)].filter(
    ({ id, until }) => until > Date.now() && !ended.has(id),
  );
  await update.set({ value: JSON.stringify({ ...existing, mutes: silences }) }).execute();
  const alerts = findMissing(backup.alerts, existing.alerts).length;
  const deliveries = findMissing(backup.messages, existing.messages).length;
  if (alerts + deliveries === 0) return [];
  return [
    `Alerts (${alerts}) and webhook deliveries (${deliveries}) were not restored: a console has already used this database. Active silences were restored. See docs/backup.md.`,
  ];
}

function findMissing<Item extends { readonly id: string }>(items: readonly Item[], existing: readonly Item[]): Item[] {
  const ids = new Set(existing.map(({ id }) => id));
  return items.filter(({ id }) => !ids.has(id));
}

async function readEndedSilences(database: StoreDatabase): Promise<ReadonlySet<string>> {
  const actions = database.selectFrom("actions").select("details").where("action", "=", "alerts.unmuted");
  const rows = await actions.where("outcome", "=", "unmuted").execute();
  return new Set(rows.flatMap(({ details }) => identifiedSchema.safeParse(JSON.parse(details)).data?.id ?? []));
}

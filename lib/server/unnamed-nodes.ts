// The nodes in REDLOCK_NODES have no cluster ID, so only their addresses show whether the stored rules and history are theirs.

import { resolve } from "node:path";
import { getCliProgram, isInImage } from "@/lib/config";
import { formatCommand } from "@/lib/contract";
import { readValue, type Store, UNNAMED_NODES, writeValue } from "@/lib/database";
import { readNodeUrl } from "@/lib/engine/node-url";
import { BootError } from "./env";
import { log } from "./telemetry/log";

/**
 * Stores the addresses of the nodes, unless the database belongs to other nodes.
 *
 * @throws BootError if they have none in common with those of the last start
 */
export async function claimDatabase(store: Store, urls: readonly string[], dataDir: string): Promise<void> {
  const current = urls.flatMap(listAddresses).sort();
  const value = JSON.stringify(current);
  const stored = await readValue(store.database, UNNAMED_NODES);
  if (stored === value) return;
  const previous: readonly string[] = JSON.parse(stored ?? value);
  if (!previous.some((address) => current.includes(address)) && (await hasRecords(store)))
    throw new BootError(explainOtherNodes(previous, current, resolve(/* turbopackIgnore: true */ dataDir)));
  await store
    .write((transaction) => writeValue(transaction, { name: UNNAMED_NODES, value }))
    .catch((error) => log("warn", "The addresses of the nodes could not be stored.", {}, error));
}

/** False after a start with a mistyped address, which saw no lock. A change of a rule is an action too. */
async function hasRecords({ database, owner }: Store): Promise<boolean> {
  for (const table of ["actions", "holds", "problem_holds"] as const) {
    const query = database.selectFrom(table).select("cluster").where("cluster", "=", owner.cluster).limit(1);
    if ((await query.executeTakeFirst()) !== undefined) return true;
  }
  return false;
}

/** Lets the next start use the database with any nodes. */
export async function forgetNodes(store: Store): Promise<void> {
  await store.write((transaction) =>
    transaction.deleteFrom("store_values").where("name", "=", UNNAMED_NODES).execute(),
  );
}

/** With the database, and without login, label or TLS. Each Sentinel counts alone, so that one can be replaced. */
function listAddresses(url: string): string[] {
  const node = readNodeUrl(url);
  if ("problem" in node) return [];
  const { place, database } = node;
  if ("path" in place) return [`${place.path}?db=${database}`];
  if ("sentinels" in place) return place.sentinels.map((each) => `${formatHost(each)}/${place.name}/${database}`);
  return [`${formatHost(place)}/${database}`];
}

function formatHost({ host, port }: { readonly host: string; readonly port: number }): string {
  const isLocalhost = ["localhost", "::1"].includes(host.toLowerCase());
  return `${isLocalhost ? "127.0.0.1" : host.toLowerCase()}:${port}`;
}

function explainOtherNodes(previous: readonly string[], current: readonly string[], dataDir: string): string {
  // The container of a console that does not start cannot run a command.
  const program = isInImage() ? "docker compose run --rm console" : getCliProgram();
  return [
    `The data folder ${dataDir} has the rules, history and audit log of other nodes, so the console does not start.`,
    `Its nodes: ${previous.join(", ")}`,
    `Configured now: ${current.join(", ")}`,
    "If these are different systems, choose another data folder with --data-dir or REDLOCK_DATA_DIR.",
    `If the nodes have moved, or the old addresses were wrong, run: ${formatCommand(program, ["nodes-moved", ["--data-dir", dataDir]], null)}`,
  ].join("\n");
}

// REDLOCK_CONSOLE_URL is often exported and forgotten. These checks compare it with what --env-file and --data-dir name.

import { existsSync } from "node:fs";
import { isIPv6 } from "node:net";
import { hostname } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { type Config, readFileConfig, readSettings } from "@/lib/config";
import type { Cluster } from "@/lib/contract";
import { isLoopback } from "@/lib/contract";
import { readLastConsole } from "@/lib/database";
import { embeddedNodesIn } from "@/lib/embedded";
import { readNodeUrl } from "@/lib/engine/node-url";
import { createMasters, type MasterNode } from "@/lib/masters";
import { clusterConfigsOf } from "@/lib/server";
import type { Values } from "../../command";
import { formatPlace } from "../../output/text";

const SENTINEL_TIMEOUT_MS = 3000;
const SENTINEL_STEP_MS = 50;

/** The node URLs of each cluster. */
type NodeLists = readonly (readonly string[])[];

interface NamedNodes {
  readonly kind: "nodes";
  /** With its value. */
  readonly flag: string;
  readonly clusters: NodeLists;
}

type NamedTarget = NamedNodes | { readonly kind: "conflict"; readonly text: string };

/** What the flags name, unless that is nothing or the console at `url`. */
export async function findNamedTarget(url: string, values: Values): Promise<NamedTarget | null> {
  const { "env-file": file, "data-dir": folder } = values;
  const { config } = readSettings();
  const inFile = typeof file === "string" ? await findFileTarget(file, url, config) : null;
  if (inFile !== null) return inFile;
  return typeof folder === "string" ? findFolderTarget(`--data-dir ${folder}`, url, config) : null;
}

async function findFileTarget(file: string, url: string, effective: Config): Promise<NamedTarget | null> {
  const flag = `--env-file ${file}`;
  const { config, errors, names } = readFileConfig(file);
  const conflict = (other: string): NamedTarget => ({ kind: "conflict", text: describeConflict(url, flag, other) });
  const compare = (other: string): NamedTarget | null =>
    new URL(other).href === new URL(url).href ? null : conflict(other);
  if (config.consoleUrl !== null) return compare(config.consoleUrl);
  if (errors.length > 0) return conflict("a target that is not valid");
  if (config.nodes !== null || config.clusters !== null) return { kind: "nodes", flag, clusters: listNodes(config) };
  const inFolder = names.includes("REDLOCK_DATA_DIR")
    ? await findFolderTarget(flag, url, { ...effective, dataDir: config.dataDir })
    : null;
  return inFolder ?? (config.isPublicUrlSet ? compare(config.publicUrl) : null);
}

/** A folder's embedded nodes and saved connections. With only a database: the configured nodes, or the console that used it. */
async function findFolderTarget(flag: string, url: string, config: Config): Promise<NamedTarget | null> {
  const embedded = await embeddedNodesIn(join(config.dataDir, "cluster"));
  const clusters = [...embedded, ...listNodes({ ...config, nodes: null, clusters: null })];
  const path = join(config.dataDir, "console.db");
  const hasDatabase = existsSync(path);
  if (clusters.length === 0 && hasDatabase) clusters.push(...listNodes(config));
  if (clusters.length > 0) return { kind: "nodes", flag, clusters };
  const owner = hasDatabase ? await readLastConsole(path) : null;
  if (owner === null || isConsoleAt(owner, new URL(url))) return null;
  return { kind: "conflict", text: describeConflict(url, flag, `the console on ${owner}`) };
}

/** @param owner `host:port` */
function isConsoleAt(owner: string, url: URL): boolean {
  const host = isLoopback(url.hostname) ? hostname() : url.hostname;
  return owner.toLowerCase() === `${host.toLowerCase()}:${url.port || 80}`;
}

function listNodes(config: Config): NodeLists {
  return clusterConfigsOf(config).flatMap(({ nodes }) => (nodes === null ? [] : [nodes]));
}

/** @returns a sentence that names both targets, or null if the console has the named nodes */
export async function compareNodes(named: NamedNodes, url: string, { nodes }: Cluster): Promise<string | null> {
  const reported = nodes.map(formatPlace);
  const clusters = await Promise.all(named.clusters.map((urls) => Promise.all(urls.map(findPlace))));
  if (clusters.some((places) => places.every((place) => reported.includes(place)))) return null;
  return describeConflict(`${url}, which uses ${reported.join(", ")}`, named.flag, clusters.flat().join(", "));
}

function describeConflict(asked: string, flag: string, named: string): string {
  return `REDLOCK_CONSOLE_URL names ${asked}, but ${flag} names ${named}.`;
}

async function findPlace(url: string): Promise<string> {
  const node = readNodeUrl(url);
  if ("problem" in node) return "an invalid URL";
  const { place, database } = node;
  if ("sentinels" in place) return askSentinels(url, place.name);
  if ("path" in place) return formatPlace({ address: place.path, database });
  return formatPlace({ address: `${isIPv6(place.host) ? `[${place.host}]` : place.host}:${place.port}`, database });
}

/** Two systems often give their masters the same name, so only the address tells them apart. */
async function askSentinels(url: string, name: string): Promise<string> {
  const [master] = createMasters([url]) as [MasterNode];
  const deadline = performance.now() + SENTINEL_TIMEOUT_MS;
  while (master.address === name && performance.now() < deadline) await sleep(SENTINEL_STEP_MS);
  const place = master.address === name ? `${name}, whose Sentinels name no address` : formatPlace(master);
  await master.close();
  return place;
}

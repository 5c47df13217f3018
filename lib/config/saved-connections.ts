// The connections that were saved in the browser, in the data folder.

import { createHash, randomUUID } from "node:crypto";
import { closeSync, existsSync, mkdirSync, openSync, readdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import * as z from "zod";
import { connectionIdSchema } from "@/lib/contract";
import { describeFileError, readNodeUrl, readTextFile } from "@/lib/engine/node-url";
import { optionsIn, withOptions } from "./common-files";

export const CONNECTIONS_FILE = "connections.json";
const TLS_FOLDER = "connections-tls";

const savedSchema = z.object({
  id: connectionIdSchema,
  /** URLs, with their passwords. */
  nodes: z.array(z.string().refine((url) => !("problem" in readNodeUrl(url)))).min(1),
  keyPatterns: z.array(z.string()).readonly().nullable(),
  readOnly: z.boolean(),
  /** Overrides REDLOCK_IDENTIFY_HOLDERS. */
  identifyHolders: z.boolean().optional(),
  /** Absent means off, whatever REDLOCK_SHOW_VALUES says. */
  showValues: z.boolean().optional(),
  /** PEM texts; empty where there is none. */
  tls: z.object({ cacert: z.string(), cert: z.string(), key: z.string() }),
});
export type SavedConnection = z.infer<typeof savedSchema>;

const fileSchema = z.object({ version: z.literal(1), connections: z.array(savedSchema) });

/** @throws Error with a sentence for the operator, which repeats nothing of the file */
export function readSavedConnections(dataDir: string): readonly SavedConnection[] {
  const path = join(/* turbopackIgnore: true */ dataDir, CONNECTIONS_FILE);
  if (!existsSync(path)) return [];
  try {
    return fileSchema.parse(JSON.parse(readTextFile(path))).connections;
  } catch (error) {
    const why = "syscall" in (error as Error) ? describeFileError(error) : "damaged, or written by a newer version";
    throw new Error(
      `${path} cannot be read (${why}). Repair it, or use the version that wrote it. If you move it away, enter each connection again under its old name, or its locks go unwatched.`,
    );
  }
}

export function listHosts({ nodes }: SavedConnection): readonly { readonly host: string; readonly port: number }[] {
  return nodes.map(readNodeUrl).flatMap((node) => {
    if ("problem" in node || "path" in node.place) return [];
    return "sentinels" in node.place ? node.place.sentinels : node.place;
  });
}

export function isTlsUrl(url: string): boolean {
  return /^(rediss|sentinels):/i.test(url);
}

/**
 * The engine and redis-cli take certificates only as files.
 *
 * @param onCreated called for the folder and each new file, before it is written to
 * @returns the connection's URLs with those files
 */
export function writeTlsFiles(
  dataDir: string,
  { nodes, tls }: SavedConnection,
  onCreated?: (path: string) => void,
): readonly string[] {
  const folder = resolve(/* turbopackIgnore: true */ dataDir, TLS_FOLDER);
  const write = (pem: string): string | null => {
    if (pem === "") return null;
    const path = join(/* turbopackIgnore: true */ folder, nameFile(pem));
    if (existsSync(path)) return path;
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    onCreated?.(folder);
    const temporary = `${path}.${randomUUID()}.tmp`;
    const file = openSync(temporary, "wx", 0o600);
    try {
      onCreated?.(temporary);
      writeFileSync(file, `${pem}\n`, { flush: true });
    } finally {
      closeSync(file);
    }
    renameSync(temporary, path);
    return path;
  };
  const options = optionsIn({ cacert: write(tls.cacert), cert: write(tls.cert), key: write(tls.key) });
  return nodes.map((url) => (isTlsUrl(url) ? withOptions(url, options) : url));
}

export function removeUnusedTlsFiles(dataDir: string, connections: readonly SavedConnection[]): void {
  const folder = join(/* turbopackIgnore: true */ dataDir, TLS_FOLDER);
  const used = new Set(connections.flatMap(({ tls }) => Object.values(tls).map(nameFile)));
  for (const name of existsSync(folder) ? readdirSync(folder) : [])
    if (!used.has(name)) rmSync(join(/* turbopackIgnore: true */ folder, name), { force: true });
}

function nameFile(pem: string): string {
  return `${createHash("sha256").update(pem).digest("hex").slice(0, 16)}.pem`;
}

import { existsSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { canInstallWithApt, installWithApt } from "./system-packages.mjs";

/** Where Debian has the programs, one folder per version. */
const DEBIAN = "/usr/lib/postgresql";

/**
 * Installs PostgreSQL for the database tests, where that is possible. Elsewhere they are skipped.
 *
 * @returns {Promise<void>}
 */
export async function ensurePostgres() {
  if (postgresPrograms() !== null) return;
  const failure = canInstallWithApt() ? await installWithApt("PostgreSQL", [["postgresql"]]) : null;
  if (failure !== null) console.error(failure);
  if (postgresPrograms() === null) console.error("Warning: PostgreSQL is not installed, so its tests are skipped.");
}

/** @returns {string | null} the folder of `initdb` and `postgres`; null where PostgreSQL is not installed */
export function postgresPrograms() {
  const versions = existsSync(DEBIAN) ? readdirSync(DEBIAN).map((version) => join(DEBIAN, version, "bin")) : [];
  const folders = [...versions, ...(process.env.PATH ?? "").split(":")];
  return folders.find((folder) => existsSync(join(folder, "initdb"))) ?? null;
}

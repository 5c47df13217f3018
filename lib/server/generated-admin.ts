// The login of a console that other machines can reach, and whose settings have none.

import { createHash, randomBytes } from "node:crypto";
import { mkdir, readFile, writeFile } from "node:fs/promises";
import { resolve } from "node:path";
import { type AccessSettings, hashPassword, SALT_BYTES } from "@/lib/access";
import { explainMissingLogin, isInImage } from "@/lib/config";
import { formatCommand, messageOf } from "@/lib/contract";
import { errorCode } from "@/lib/database";
import { BootError, type Config } from "./env";
import { log } from "./telemetry/log";

export type User = AccessSettings["users"][number];

const PASSWORD_BYTES = 18;
/** Every generated password has this length. A shorter one is left from a failed write. */
const PASSWORD_LENGTH = (PASSWORD_BYTES * 4) / 3;

/**
 * Reads the admin's password from the data folder, where the first start creates it. Logs how to read it.
 *
 * @throws BootError
 */
export async function loadGeneratedAdmin({ dataDir, exposure }: Config): Promise<User> {
  const path = resolve(/* turbopackIgnore: true */ dataDir, "admin-password");
  const password = await readOrCreatePassword(dataDir, path).catch((error) => {
    throw new BootError(`${explainMissingLogin(exposure)} An admin's password cannot be kept: ${messageOf(error)}`);
  });
  if (password.length < PASSWORD_LENGTH)
    throw new BootError(`${path} has no complete password. Delete the file, and the next start creates a new one.`);
  const command = formatCommand(isInImage() ? "docker exec console cat" : "cat", [path], null);
  log("warn", `The settings have no login, so log in as admin. To read the password, run: ${command}`);
  // Sessions end when a user's hash changes, so a restart must arrive at the same one.
  const salt = createHash("sha256").update(password).digest().subarray(0, SALT_BYTES);
  return { name: "admin", role: "admin", patterns: null, clusters: null, password: await hashPassword(password, salt) };
}

async function readOrCreatePassword(folder: string, path: string): Promise<string> {
  await mkdir(folder, { recursive: true, mode: 0o700 });
  try {
    await writeFile(path, `${randomBytes(PASSWORD_BYTES).toString("base64url")}\n`, { flag: "wx", mode: 0o600 });
  } catch (error) {
    if (errorCode(error) !== "EEXIST") throw error;
  }
  return (await readFile(/* turbopackIgnore: true */ path, "utf8")).trim();
}

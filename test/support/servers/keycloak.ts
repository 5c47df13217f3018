import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ensurePrograms } from "@/lib/setup/programs/ensure.mjs";
import { cacheFolder, requireProgram } from "@/lib/setup/programs/find.mjs";
import { until } from "../until";
import { freePort } from "./redis-server";

const VERSION = "26.4.7";
const STEP_MS_MAX = 400_000;

/** @returns the distribution's archive, which Maven downloads once */
async function download(): Promise<string> {
  const folder = join(cacheFolder(), "keycloak");
  const archive = join(folder, `keycloak-quarkus-dist-${VERSION}.tar.gz`);
  if (existsSync(archive)) return archive;
  await ensurePrograms(["maven"]);
  const artifact = `-Dartifact=org.keycloak:keycloak-quarkus-dist:${VERSION}:tar.gz`;
  const words = ["-B", "-q", "dependency:copy", artifact, `-DoutputDirectory=${folder}`];
  execFileSync(requireProgram("maven"), words, { cwd: tmpdir(), timeout: STEP_MS_MAX });
  return archive;
}

/** Keycloak in development mode. @param realm in the format of its exports @returns the issuer */
export async function startKeycloak(realm: object, defer: (stop: () => Promise<void>) => void): Promise<string> {
  await ensurePrograms(["java-frameworks"]);
  const archive = await download();
  const folder = mkdtempSync(join(tmpdir(), "redlock-keycloak-"));
  execFileSync("tar", ["-xzf", archive, "-C", folder, "--strip-components=1"]);
  mkdirSync(join(folder, "data/import"), { recursive: true });
  writeFileSync(
    join(folder, "data/import/company-realm.json"),
    JSON.stringify({ ...realm, realm: "company", enabled: true }),
  );
  const port = await freePort();
  const child = spawn(
    join(folder, "bin/kc.sh"),
    ["start-dev", "--import-realm", "--http-host=127.0.0.1", `--http-port=${port}`],
    {
      env: { ...process.env, JAVA: requireProgram("java-frameworks"), JAVA_OPTS_APPEND: "-XX:TieredStopAtLevel=1" },
      // The script starts Java as a child of its own, so the whole group is ended.
      detached: true,
    },
  );
  const closed = once(child, "close");
  defer(async () => {
    if (child.pid !== undefined && child.exitCode === null) process.kill(-child.pid, "SIGKILL");
    await closed;
    rmSync(folder, { recursive: true, force: true });
  });
  let log = "";
  for (const stream of [child.stdout, child.stderr])
    stream.on("data", (text) => {
      log += text;
    });
  await until(() => log.includes("Listening on") || child.exitCode !== null, "Keycloak", STEP_MS_MAX);
  if (child.exitCode !== null) throw new Error(`Keycloak did not start:\n${log}`);
  return `http://127.0.0.1:${port}/realms/company`;
}

import { devNull } from "node:os";
import { pathForTests } from "../../lib/setup/programs/find.mjs";

/** Keeps the settings in the developer's shell and `.env` files out of the tests, which would otherwise act on the servers named there. */
export function isolateFromSettings() {
  for (const name of Object.keys(process.env)) if (/^(REDLOCK_.*|HOST|PORT)$/i.test(name)) delete process.env[name];
  Object.assign(process.env, { NEXT_TELEMETRY_DISABLED: "1", REDLOCK_ENV_FILE: devNull });
  // Tests and the commands from the manual call downloaded programs by name.
  process.env.PATH = pathForTests();
}

/** @param {NodeJS.ProcessEnv} saved an earlier copy of `process.env` */
export function restoreEnvironment(saved) {
  for (const name of Object.keys(process.env)) if (!(name in saved)) delete process.env[name];
  Object.assign(process.env, saved);
}

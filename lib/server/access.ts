import { join } from "node:path";
import { Access, type AccessSettings } from "@/lib/access";
import { readSettings } from "@/lib/config";
import { Sessions } from "@/lib/database";
import type { Config } from "./env";
import type { User } from "./generated-admin";
import { createOutboundFetch } from "./outbound-fetch";
import type { OpenRecord } from "./record";
import { log } from "./telemetry/log";

/** A file is empty or missing for a moment while it is rewritten. After this many milliseconds, it is meant to allow nobody. */
const EMPTY_FILE_MS = 5000;

type Source = NonNullable<Config["unreadable"]>[number];

/**
 * The login of a console. Its settings are read again while it runs.
 *
 * @param generatedAdmin can log in until the settings have a login
 */
export function accessOf(
  config: Config,
  [record]: readonly OpenRecord[],
  wallClock: () => number,
  generatedAdmin: User | null = null,
): Access {
  if (record === undefined) throw new RangeError("The configuration has no cluster.");
  let settings: AccessSettings = config;
  let admin = generatedAdmin;
  let reported = "";
  let emptySince = new Map<Source, number>();
  // Those of the start were printed then.
  let knownWarnings = readSettings().warnings;
  const reread = (): AccessSettings => {
    const { config: next, errors, warnings } = readSettings();
    const now = wallClock();
    emptySince = new Map(next.emptyFiles?.map((source) => [source, emptySince.get(source) ?? now]));
    const kept = (next.unreadable ?? []).filter(
      (source) => Math.abs(now - (emptySince.get(source) ?? now)) < EMPTY_FILE_MS,
    );
    const found = [...errors, ...kept].join("\n");
    if (found !== reported && found !== "") {
      const fields = { errors, keptUnchanged: kept };
      log("error", "The settings have errors. Valid users, tokens and roles still take effect.", fields);
    }
    reported = found;
    for (const warning of warnings) if (!knownWarnings.includes(warning)) log("warn", warning);
    knownWarnings = warnings;
    settings = mergeSettings(settings, next, kept);
    if (next.hasLogin) admin = null;
    return admin === null ? settings : { ...settings, users: [admin] };
  };
  return new Access({
    hasLogin: config.hasLogin || generatedAdmin !== null,
    readSettings: reread,
    fetch: createOutboundFetch(config),
    sessions: new Sessions(record.store),
    now: wallClock,
    onStoreFailure: (error) =>
      log("warn", "The database is unavailable. Logins apply to this console only; logouts are retried.", {}, error),
    logoutFolder: {
      path: join(config.dataDir, "pending-logouts"),
      onFailure: (error) => log("error", "Pending logouts may not survive a restart.", {}, error),
    },
  });
}

/** Each source takes effect on its own, so an error in one cannot delay a revocation in another. */
function mergeSettings(previous: AccessSettings, next: Config, kept: readonly Source[]): AccessSettings {
  const pick = (source: Source): AccessSettings => (kept.includes(source) ? previous : next);
  const { provider } = pick("provider");
  return {
    users: pick("users").users,
    tokens: pick("tokens").tokens,
    provider: provider && { ...provider, roles: pick("roles").provider?.roles ?? [] },
  };
}

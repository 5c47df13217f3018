// The names of the settings, and the errors for similar names.

const PREFIX = "REDLOCK";

/**
 * Every setting. `value` names its value in the help, and is missing for yes or no. `secret`: may contain a password, so it can also be given as
 * `NAME_FILE` and is masked in output. `ofCluster`: each entry of REDLOCK_CLUSTERS can have its own.
 *
 * @type {Readonly<Record<string, { about?: string, value?: string, secret?: true, ofCluster?: true }>>}
 */
export const NAMES = {
  REDLOCK_NODES: { value: "URLS", about: "the masters, with commas between them", secret: true, ofCluster: true },
  REDLOCK_PASSWORD_FILE: {
    value: "FILE",
    about: "password of the masters; read again for each connection",
    ofCluster: true,
  },
  REDLOCK_TLS_CA: { value: "FILE", about: "certificates that a master with TLS may be signed by", ofCluster: true },
  REDLOCK_TLS_CERT: { value: "FILE", about: "client certificate for masters with TLS", ofCluster: true },
  REDLOCK_TLS_KEY: { value: "FILE", about: "private key of the client certificate", ofCluster: true },
  REDLOCK_CLUSTERS: { value: "JSON|FILE", about: "several clusters, each with its own settings", secret: true },
  PORT: { value: "NUMBER", about: "port of the console; 0 for any free one" },
  HOST: { value: "ADDRESS", about: "address of the console" },
  REDLOCK_KEY_PATTERNS: { value: "PATTERNS", about: "Redis patterns of the keys that may be locks", ofCluster: true },
  REDLOCK_LAYOUTS: { value: "JSON|FILE", about: "lock format of your own clients", ofCluster: true },
  REDLOCK_READ_ONLY: { about: "refuse every change", ofCluster: true },
  REDLOCK_LAB: { about: "Quorum Lab; --no-lab switches it off" },
  REDLOCK_GUARD: { value: "MODE", about: "restart guard: full, connection or off", ofCluster: true },
  REDLOCK_MAX_TTL_MS: { value: "MS", about: "longest ttl in use", ofCluster: true },
  REDLOCK_CLOCK_ERROR_MS: { value: "MS", about: "how far the clock of a node may be wrong", ofCluster: true },
  REDLOCK_NODE_TIMEOUT_MS: { value: "MS", about: "time limit of a vote", ofCluster: true },
  REDLOCK_ENVIRONMENT: {
    value: "NAME",
    about: "name in the header; `production` asks for more confirmation",
    ofCluster: true,
  },
  REDLOCK_ALLOW_INSECURE: { about: "allow a --host that other machines can reach" },
  REDLOCK_ALLOWED_HOSTS: { value: "NAMES", about: "host names under which a proxy forwards requests" },
  REDLOCK_BASE_PATH: { value: "PATH", about: "path below which a proxy offers the console, such as /locks-console" },
  REDLOCK_TRUSTED_PROXIES: { value: "ADDRESSES", about: "proxies whose X-Forwarded headers count; networks too" },
  REDLOCK_DATA_DIR: { value: "FOLDER", about: "record of actions, and data of the local servers" },
  REDLOCK_LOG_LEVEL: { value: "LEVEL", about: "debug, info, warn or error" },
  REDLOCK_LOG_FORMAT: { value: "FORMAT", about: "json or pretty" },
  REDLOCK_ENV_FILE: { value: "FILE", about: "file to read instead of the `.env` files" },
  REDLOCK_DATABASE_URL: { value: "URL", about: "PostgreSQL database in place of a file", secret: true },
  REDLOCK_RETENTION: { value: "TIME", about: "how long measurements are kept, such as 7d" },
  REDLOCK_STORE_MAX_MB: { value: "MB", about: "limit of the size of the store" },
  REDLOCK_PUBLIC_URL: { value: "URL", about: "address at which people open the console, for links in messages" },
  REDLOCK_ALERTS: { value: "JSON|FILE", about: "webhooks that are told of problems", secret: true },
  REDLOCK_USERS: { value: "JSON|FILE", about: "who may log in, and with which role", secret: true },
  REDLOCK_TOKENS: { value: "JSON|FILE", about: "tokens of scripts, and their roles", secret: true },
  REDLOCK_TOKEN: { value: "TOKEN", about: "who you are, for the commands", secret: true },
  REDLOCK_METRICS_OPEN: { about: "let everybody read /metrics" },
  REDLOCK_OIDC_ISSUER: { value: "URL", about: "provider of single sign-on" },
  REDLOCK_OIDC_CLIENT_ID: { value: "ID", about: "name of the console at the provider" },
  REDLOCK_OIDC_CLIENT_SECRET: { value: "SECRET", about: "its secret there", secret: true },
  REDLOCK_OIDC_ROLES: { value: "JSON|FILE", about: "the role of each group of the provider" },
  REDLOCK_OIDC_GROUPS_CLAIM: { value: "NAME", about: "claim with the groups; by default groups and roles" },
};

/** @param {string} name of a variable, in any letter case @returns {boolean} whether it is a setting of the console */
export function isSetting(name) {
  return name.toUpperCase().startsWith(PREFIX) || name === "HOST" || name === "PORT";
}

/**
 * Sentences about names in `env` that no setting has.
 *
 * @param {Record<string, string | undefined>} env
 * @returns {string[]}
 */
export function unknownNames(env) {
  return Object.entries(env)
    .filter(
      ([name, value]) => name.startsWith(PREFIX) && value !== undefined && value !== "" && baseName(name) === null,
    )
    .map(
      ([name]) =>
        `${name} is not a setting of this console and has no effect; the nearest name is ${nearest(name, Object.keys(NAMES))}.`,
    );
}

/** The setting for a variable's name: the same name, or that without `_FILE` for a secret; null for an unknown name. */
function baseName(name) {
  if (Object.hasOwn(NAMES, name)) return name;
  const base = name.endsWith("_FILE") ? name.slice(0, -"_FILE".length) : null;
  return base !== null && Object.hasOwn(NAMES, base) && NAMES[base].secret ? base : null;
}

/**
 * The most similar of `names`.
 *
 * @param {string} name
 * @param {readonly string[]} names
 * @returns {string}
 */
export function nearest(name, names) {
  const ranked = names.map((known) => ({ known, distance: editDistance(name, known) }));
  ranked.sort((a, b) => a.distance - b.distance);
  return ranked[0].known;
}

/** Levenshtein distance. */
function editDistance(from, to) {
  let row = Array.from({ length: to.length + 1 }, (_, column) => column);
  for (let line = 1; line <= from.length; line += 1) {
    const next = [line];
    for (let column = 1; column <= to.length; column += 1) {
      const replaced = row[column - 1] + (from[line - 1] === to[column - 1] ? 0 : 1);
      next.push(Math.min(replaced, row[column] + 1, next[column - 1] + 1));
    }
    row = next;
  }
  return row[to.length];
}

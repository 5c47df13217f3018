// Every setting: variable, schema, default and help. The Config type, the flags, the output of `config` and the
// table in docs/configuration.md derive from these rows.

import type { Person } from "@/lib/contract";
import { maskUrl } from "@/lib/engine/node-url";
import { groupRoles, tokens, users } from "./access";
import { webhooks } from "./alerts";
import { layouts } from "./layouts";
import { parseNodes } from "./node-urls";
import { optional, type Setting, setting } from "./setting";
import * as schema from "./values";

/** Each entry of REDLOCK_CLUSTERS can have its own, under these keys. */
export const CLUSTER_SETTINGS = {
  nodes: optional("REDLOCK_NODES", parseNodes, {
    value: "URLS",
    help: "comma-separated URLs of the nodes",
    defaultText: "embedded cluster of 5",
    secret: true,
    show: (urls) => urls.map(maskUrl).join(" "),
  }),
  passwordFile: optional("REDLOCK_PASSWORD_FILE", schema.text, {
    value: "FILE",
    help: "file with the password for nodes whose URLs have none; reread for each connection",
    show: maskUnlessPath,
  }),
  tlsCa: optional("REDLOCK_TLS_CA", schema.text, {
    value: "FILE",
    help: "CA certificates (PEM) for nodes with TLS",
    defaultText: "CAs of Node.js",
  }),
  tlsCert: optional("REDLOCK_TLS_CERT", schema.text, {
    value: "FILE",
    help: "client certificate (PEM) for nodes with TLS",
  }),
  tlsKey: optional("REDLOCK_TLS_KEY", schema.text, {
    value: "FILE",
    help: "private key (PEM) of the client certificate",
    show: maskUnlessPath,
  }),
  keyPatterns: optional("REDLOCK_KEY_PATTERNS", schema.patterns, {
    value: "PATTERNS",
    help: "Redis glob patterns of the keys to read; every match is a confirmed lock, unless the pattern is a catch-all such as *",
    defaultText: "read all keys, and list those that look like locks",
  }),
  layouts: setting("REDLOCK_LAYOUTS", layouts, [], {
    value: "JSON|FILE",
    help: "lock formats of libraries that the console does not know",
    defaultText: "built-in layouts",
    show: (list) => list.map(({ id, pattern }) => `${id} for ${pattern}`).join(", "),
  }),
  nodeTimeoutMs: optional("REDLOCK_NODE_TIMEOUT_MS", schema.duration(1, 10_000), {
    value: "MS",
    help: "time to wait for a node's reply to a lock request; if unset, it varies from 50 to 1000 ms",
    defaultText: "adapts to each node's round-trip time",
  }),
  idleCheckMs: setting("REDLOCK_IDLE_CHECK_MS", schema.duration(1000, 3_600_000), 10_000, {
    value: "MS",
    help: "time between two checks of a node while no page is open and no lock is held",
  }),
  maxTtlMs: setting("REDLOCK_MAX_TTL_MS", schema.duration(10, schema.DAY_MS), 60_000, {
    value: "MS",
    help: "longest TTL that your applications use; the full restart guard keeps a restarted node from voting for this long; if you set it, the console refuses requests for longer TTLs",
  }),
  clockErrorMs: setting("REDLOCK_CLOCK_ERROR_MS", schema.duration(0, 60_000), 0, {
    value: "MS",
    help: "maximum clock error of a node; a lock's validity is shortened by twice this value",
  }),
  guard: optional("REDLOCK_GUARD", schema.oneOf("auto", "full", "connection", "off"), {
    value: "MODE",
    help: "mode of the restart guard for the locks that the console and run acquire: auto, full (a node that may have lost keys has no vote at all), connection (as full, but checked once per connection; unsafe behind a proxy) or off",
    defaultText: "auto; full on the embedded cluster",
  }),
  readOnly: setting("REDLOCK_READ_ONLY", schema.boolean, false, {
    help: "reject changes, except by commands that only use the database",
  }),
  identifyHolders: setting("REDLOCK_IDENTIFY_HOLDERS", schema.boolean, false, {
    help: "find the connection of each holder with a continuous MONITOR",
  }),
  showValues: optional("REDLOCK_SHOW_VALUES", schema.boolean, {
    help: "let admins read the values of keys; a connection saved in the browser has its own option for this",
    defaultText: "0; 1 on the embedded cluster",
  }),
  environment: optional("REDLOCK_ENVIRONMENT", schema.environmentName, {
    value: "NAME",
    help: "environment name shown in the page header; `production` requires extra confirmation in dialogs",
  }),
};

export const CONSOLE_SETTINGS = {
  clusters: optional("REDLOCK_CLUSTERS", schema.text, {
    value: "JSON|FILE",
    help: "several clusters, each with its own settings",
    secret: true,
  }),
  host: setting("HOST", schema.host, "127.0.0.1", { value: "ADDRESS", help: "address to listen on" }),
  port: setting("PORT", schema.integer(0, 65_535), 3000, {
    value: "NUMBER",
    help: "port to listen on; 0 for any free one",
  }),
  lab: setting("REDLOCK_LAB", schema.boolean, true, { help: "enable the Quorum Lab; --no-lab disables it" }),
  allowInsecure: setting("REDLOCK_ALLOW_INSECURE", schema.boolean, false, {
    help: "allow access from other machines or through a proxy without a login",
  }),
  users: setting("REDLOCK_USERS", users, [], {
    value: "JSON|FILE",
    help: "users and their roles",
    secret: true,
    show: showRoles,
  }),
  tokens: setting("REDLOCK_TOKENS", tokens, [], {
    value: "JSON|FILE",
    help: "API tokens and their roles",
    secret: true,
    show: showRoles,
  }),
  consoleUrl: optional("REDLOCK_CONSOLE_URL", schema.publicUrl, {
    value: "URL",
    help: "URL of the running console that commands send their requests to, including any base path",
    defaultText: "commands connect directly",
  }),
  token: optional("REDLOCK_TOKEN", schema.text, {
    value: "TOKEN",
    help: "your API token, for the command line",
    secret: true,
  }),
  metricsOpen: setting("REDLOCK_METRICS_OPEN", schema.boolean, false, { help: "serve /metrics without a login" }),
  allowedHosts: setting("REDLOCK_ALLOWED_HOSTS", schema.hostNames, [], {
    value: "NAMES",
    help: "host names accepted from a reverse proxy",
    defaultText: "local host names",
  }),
  basePath: setting("REDLOCK_BASE_PATH", schema.basePath, "", {
    value: "PATH",
    help: "path prefix behind a proxy, such as /locks-console",
    show: (path) => path || "/",
  }),
  publicUrl: optional("REDLOCK_PUBLIC_URL", schema.publicUrl, {
    value: "URL",
    help: "URL at which users open the console, including any base path; used for alert links and single sign-on",
    defaultText: "`http://HOST:PORT`",
  }),
  trustedProxies: setting("REDLOCK_TRUSTED_PROXIES", schema.networks, [], {
    value: "ADDRESSES",
    help: "addresses and networks whose X-Forwarded-For, -Proto and -Host headers are trusted",
  }),
  dataDir: setting("REDLOCK_DATA_DIR", schema.folder, "./data", {
    value: "FOLDER",
    help: "folder for the database and the embedded cluster",
    defaultText: "`./data` in a checkout",
  }),
  databaseUrl: optional("REDLOCK_DATABASE_URL", schema.databaseUrl, {
    value: "URL",
    help: "postgres:// URL of a database to use instead of SQLite",
    defaultText: "a file in REDLOCK_DATA_DIR",
    secret: true,
    show: maskUrl,
  }),
  retentionMs: setting("REDLOCK_RETENTION", schema.duration(60_000, 3650 * schema.DAY_MS), 7 * schema.DAY_MS, {
    value: "TIME",
    help: "retention period of node and lock history",
    show: (ms) => `${ms / schema.DAY_MS}d`,
  }),
  storeMaxMb: optional("REDLOCK_STORE_MAX_MB", schema.integer(10, 1_000_000), {
    value: "MB",
    help: "maximum size of the database",
    defaultText: "no limit in PostgreSQL; 500 in SQLite, not counting the audit log",
  }),
  alerts: setting("REDLOCK_ALERTS", webhooks, [], {
    value: "JSON|FILE",
    help: "webhooks for alerts",
    secret: true,
    show: (list) => list.map(({ name }) => name).join(", "),
  }),
  httpProxy: optional("HTTP_PROXY", schema.text, {
    value: "URL",
    help: "proxy for http:// webhooks, single sign-on and --url",
    shared: true,
    secret: true,
  }),
  httpsProxy: optional("HTTPS_PROXY", schema.text, {
    value: "URL",
    help: "proxy for https:// webhooks, single sign-on and --url",
    defaultText: "HTTP_PROXY",
    shared: true,
    secret: true,
  }),
  noProxy: optional("NO_PROXY", schema.text, {
    value: "HOSTS",
    help: "hosts and domains reached without the proxy",
    shared: true,
  }),
  logLevel: setting("REDLOCK_LOG_LEVEL", schema.oneOf("debug", "info", "warn", "error"), "info", {
    value: "LEVEL",
    help: "debug, info, warn or error",
  }),
  logFormat: optional("REDLOCK_LOG_FORMAT", schema.oneOf("pretty", "json"), {
    value: "FORMAT",
    help: "json or pretty",
    defaultText: "json; pretty on a terminal",
  }),
  envFile: optional("REDLOCK_ENV_FILE", schema.text, {
    value: "FILE",
    help: "file to read instead of the `.env` files",
  }),
};

export const OIDC_SETTINGS = {
  issuer: optional("REDLOCK_OIDC_ISSUER", schema.text, {
    value: "URL",
    help: "OpenID Connect provider for single sign-on",
  }),
  clientId: optional("REDLOCK_OIDC_CLIENT_ID", schema.text, { value: "ID", help: "client ID at the provider" }),
  clientSecret: optional("REDLOCK_OIDC_CLIENT_SECRET", schema.text, {
    value: "SECRET",
    help: "client secret at the provider",
    secret: true,
  }),
  roles: setting("REDLOCK_OIDC_ROLES", groupRoles, [], {
    value: "JSON|FILE",
    help: "roles by group, email address or domain",
    show: (list) =>
      showRoles(list.map(({ group, match, ...rights }) => ({ name: match ? `${match} ${group}` : group, ...rights }))),
  }),
  // Microsoft Entra puts the roles of an application in `roles`.
  groupClaims: setting(
    "REDLOCK_OIDC_GROUPS_CLAIM",
    schema.text.transform((claim) => [claim]),
    ["groups", "roles"],
    { value: "NAME", help: "name or dotted path of the groups claim", defaultText: "`groups` and `roles`" },
  ),
};

export const SETTINGS: readonly Setting[] = Object.values({
  ...CLUSTER_SETTINGS,
  ...CONSOLE_SETTINGS,
  ...OIDC_SETTINGS,
});

function showRoles(grants: readonly Pick<Person, "name" | "role" | "patterns" | "clusters">[]): string {
  return grants
    .map(({ name, role, patterns, clusters }) => {
      const limit = clusters === null ? "" : `; clusters: ${clusters.join(" ")}`;
      return `${name} (${[role, ...(patterns ?? [])].join(" ")}${limit})`;
    })
    .join(", ");
}

/** Anything else may be the secret itself, given by mistake. */
function maskUnlessPath(text: string): string {
  return /^([./~]|[a-z]:\\)/i.test(text) ? text : "***";
}

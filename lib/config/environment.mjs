// Reads and checks the settings. The launcher needs this before any package is installed, and the server uses the same file through lib/server/env.ts.

import { isIP } from "node:net";
import { readBasePath } from "../server/http/base-path.mjs";
import { readProxies } from "../server/http/proxies.mjs";
import { consoleUrl } from "../setup/port.mjs";
import { readAlerts } from "./alerts.mjs";
import { clusterLines, readClusterSettings } from "./cluster-settings.mjs";
import { namedClusterLines, readClusters } from "./clusters.mjs";
import { readNumber } from "./duration.mjs";
import { unknownNames } from "./environment-names.mjs";
import { isLoopback } from "./loopback.mjs";
import { maskUrl } from "./node-url.mjs";
import { readPeople } from "./people.mjs";
import { listItems } from "./quotes.mjs";
import { inHome, readTextFile } from "./text-file.mjs";
import { readerOf, readFlag, readTimeMs, readWhole, readWord, uncommented } from "./typed-values.mjs";

const DAY_MS = 24 * 60 * 60 * 1000;
const RETENTION_MS_MAX = 3650 * DAY_MS;
const STORE_MB_MAX = 1_000_000;
const LOG_LEVELS = ["debug", "info", "warn", "error"];
const LOG_FORMATS = ["pretty", "json"];

/**
 * Reads the whole configuration. Never throws: all errors are returned as sentences.
 *
 * @param {Record<string, string | undefined>} env
 * @param {{ isTerminal?: boolean, readFile?: (path: string) => string }} [options] `isTerminal`: logs are written to a terminal
 * @returns {import("./environment.d.mts").EnvironmentResult}
 */
export function readEnvironment(env, options = {}) {
  const { isTerminal = false, readFile = readTextFile } = options;
  const warnings = unknownNames(env);
  const errors = [];
  const read = readerOf(env, readFile, errors);

  const allowInsecure = readFlag("REDLOCK_ALLOW_INSECURE", read, errors);
  const people = readPeople(read, readFile, errors);
  const host = readHost(read, allowInsecure || people.hasLogin, errors);
  const port = readWhole("PORT", { fallback: 3000, min: 0, max: 65_535, parse: readNumber }, read, errors);
  const basePath = readBasePath(read("REDLOCK_BASE_PATH"), errors);
  const databaseUrl = readDatabaseUrl(read("REDLOCK_DATABASE_URL"), errors);
  const config = {
    ...readClusterSettings(read, readFile, errors),
    clusters: readClusters(env, read, readFile, errors),
    host,
    port,
    lab: readFlag("REDLOCK_LAB", read, errors, true),
    allowInsecure,
    ...people,
    metricsOpen: readFlag("REDLOCK_METRICS_OPEN", read, errors),
    allowedHosts: readHosts(read("REDLOCK_ALLOWED_HOSTS"), errors),
    basePath,
    isPublicUrlSet: read("REDLOCK_PUBLIC_URL") !== null,
    publicUrl: readPublicUrl(read("REDLOCK_PUBLIC_URL"), { host, port, basePath }, errors),
    trustedProxies: readProxies(read("REDLOCK_TRUSTED_PROXIES"), errors),
    dataDir: readFolder("REDLOCK_DATA_DIR", "./data", read, errors),
    databaseUrl,
    retentionMs: readTimeMs(
      "REDLOCK_RETENTION",
      { fallback: 7 * DAY_MS, min: 60_000, max: RETENTION_MS_MAX },
      read,
      errors,
    ),
    storeMaxMb: readWhole(
      "REDLOCK_STORE_MAX_MB",
      // Several consoles may share a PostgreSQL database, so none of them deletes actions there unless it was told to.
      { fallback: databaseUrl === null ? 500 : null, min: 10, max: STORE_MB_MAX, parse: readNumber },
      read,
      errors,
    ),
    alerts: readAlerts(read("REDLOCK_ALERTS"), readFile, errors),
    logLevel: readWord("REDLOCK_LOG_LEVEL", LOG_LEVELS, "info", read, errors),
    logFormat: readWord("REDLOCK_LOG_FORMAT", LOG_FORMATS, isTerminal ? "pretty" : "json", read, errors),
  };
  return { config, warnings, errors };
}

/**
 * The effective configuration as `NAME=value` lines that may be shown: passwords in URLs are masked.
 *
 * @param {import("./environment.d.mts").EnvironmentResult} result
 * @returns {string[]}
 */
export function maskedLines({ config }) {
  return [
    ...(config.clusters === null ? clusterLines(config) : config.clusters.flatMap(namedClusterLines)),
    `HOST=${config.host}`,
    `PORT=${config.port}`,
    `REDLOCK_LAB=${config.lab ? 1 : 0}`,
    `REDLOCK_ALLOW_INSECURE=${config.allowInsecure ? 1 : 0}`,
    `REDLOCK_USERS=${namesOf(config.users)}`,
    `REDLOCK_TOKENS=${namesOf(config.tokens)}`,
    `REDLOCK_TOKEN=${config.token === null ? "(none)" : "***"}`,
    `REDLOCK_OIDC_ISSUER=${config.provider?.issuer ?? "(none)"}`,
    `REDLOCK_OIDC_ROLES=${config.provider?.roles.map(({ group, role }) => `${group} (${role})`).join(", ") ?? "(none)"}`,
    `REDLOCK_METRICS_OPEN=${config.metricsOpen ? 1 : 0}`,
    `REDLOCK_ALLOWED_HOSTS=${config.allowedHosts.join(" ") || "(this machine's own names)"}`,
    `REDLOCK_BASE_PATH=${config.basePath || "/"}`,
    `REDLOCK_PUBLIC_URL=${config.publicUrl}`,
    `REDLOCK_TRUSTED_PROXIES=${config.trustedProxies.join(" ") || "(none)"}`,
    `REDLOCK_DATA_DIR=${config.dataDir}`,
    `REDLOCK_DATABASE_URL=${config.databaseUrl === null ? "(a file in REDLOCK_DATA_DIR)" : maskUrl(config.databaseUrl)}`,
    `REDLOCK_RETENTION=${config.retentionMs / DAY_MS}d`,
    `REDLOCK_STORE_MAX_MB=${config.storeMaxMb ?? "(no limit)"}`,
    `REDLOCK_ALERTS=${config.alerts.map(({ name }) => name).join(", ") || "(none)"}`,
    `REDLOCK_LOG_LEVEL=${config.logLevel}`,
    `REDLOCK_LOG_FORMAT=${config.logFormat}`,
  ];
}

function namesOf(people) {
  return people.map(({ name, role }) => `${name} (${role})`).join(", ") || "(none)";
}

/** @param {boolean} isOpen other machines may reach the console */
function readHost(read, isOpen, errors) {
  const host = uncommented(read("HOST") ?? "127.0.0.1");
  if (!isHost(host)) errors.push(`HOST is ${host}: write a name or an address, without scheme and port.`);
  else if (!isLoopback(host) && !isOpen) {
    errors.push(
      `HOST is ${host}, which other machines can reach, and no login is configured: set REDLOCK_USERS, REDLOCK_TOKENS or REDLOCK_OIDC_ISSUER, or ` +
        "REDLOCK_ALLOW_INSECURE=1 if everybody who reaches it may release locks, or leave HOST at 127.0.0.1.",
    );
  }
  return host;
}

function isHost(text) {
  return isIP(text.replace(/^\[|\]$/g, "")) !== 0 || /^[a-z0-9_-]+(\.[a-z0-9_-]+)*\.?$/i.test(text);
}

function readHosts(text, errors) {
  const hosts = listItems((text ?? "").toLowerCase());
  for (const host of hosts) {
    if (/^[a-z0-9-]+(\.[a-z0-9-]+)*$/.test(host)) continue;
    errors.push(`REDLOCK_ALLOWED_HOSTS has "${host}": write names as in locks.example.com, without scheme and port.`);
  }
  return hosts;
}

/**
 * The address at which people open the console, for links in messages.
 *
 * @param {string | null} text REDLOCK_PUBLIC_URL
 * @param {{ host: string, port: number, basePath: string }} place where the console answers, for when it is not set
 * @param {string[]} errors gets a sentence when it is wrong
 * @returns {string} without a slash at the end
 */
function readPublicUrl(text, { basePath, ...place }, errors) {
  if (text === null) return consoleUrl(place) + basePath;
  if (/^https?:\/\/[^/?#@]+(\/[^?#]*)?$/i.test(text) && URL.canParse(text)) return text.replace(/\/+$/, "");
  errors.push("REDLOCK_PUBLIC_URL must be the address at which people open the console: https://locks.example.com");
  return "";
}

function readDatabaseUrl(text, errors) {
  if (text === null) return null;
  if (/^postgres(ql)?:\/\//i.test(text) && URL.canParse(text)) return text;
  errors.push("REDLOCK_DATABASE_URL must be the URL of a PostgreSQL database: postgres://user:password@host:5432/name");
  return null;
}

function readFolder(name, fallback, read, errors) {
  const folder = inHome(read(name) ?? fallback);
  if (/^(~|\$|%\w+%)/.test(folder))
    errors.push(`${name} is ${folder}: write the folder itself, or ~/ for your home folder.`);
  return folder;
}

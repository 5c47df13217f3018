// REDLOCK_USERS, REDLOCK_TOKENS and REDLOCK_OIDC_*: who may use the console.
//
// [{ "name": "ann", "role": "operator", "password": "scrypt:…", "patterns": ["orders:*"], "clusters": ["prod"] }]
// [{ "name": "deploy", "role": "operator", "sha256": "9f86d08…" }]
// REDLOCK_OIDC_ROLES: { "sre": "admin", "orders": { "role": "operator", "patterns": ["orders:*"] }, "*": "viewer" }

import { isPasswordHash } from "../setup/password.mjs";
import { isObject, readEntries, readJson } from "./json-list.mjs";
import { isLoopback } from "./loopback.mjs";

const PEOPLE_MAX = 10_000;
const NAME_MAX = 100;
const ROLES = ["viewer", "operator", "admin"];
const LIMITS_MAX = 1000;
const PREFIX = "REDLOCK_OIDC_";
const PARTS = ["ISSUER", "CLIENT_ID", "CLIENT_SECRET", "ROLES", "GROUPS_CLAIM"];
/** Without REDLOCK_OIDC_GROUPS_CLAIM. Microsoft Entra has the roles of an application in the second one. */
const GROUP_CLAIMS = ["groups", "roles"];

/**
 * @param {(name: string) => string | null} read reads a setting
 * @param {(path: string) => string} readFile
 * @param {string[]} errors a sentence is added for each mistake
 * @returns {Pick<import("./environment.d.mts").EnvironmentConfig, "hasLogin" | "users" | "tokens" | "token" | "provider" | "unreadable">}
 */
export function readPeople(read, readFile, errors) {
  /** @type {Set<"users" | "tokens" | "roles" | "provider">} */
  const unreadable = new Set();
  /** Reads a list, and notes when it fails as a whole rather than in single entries. */
  const readList = (source, name, readEntry) => {
    const errorsBefore = errors.length;
    const text = read(name);
    let hasEntries = false;
    const entries = readEntries(name, text, options, (entry, wrong) => {
      hasEntries = true;
      return readEntry(entry, wrong);
    });
    if (errors.length > errorsBefore && !hasEntries) unreadable.add(source);
    return { isSet: text !== null, entries };
  };
  const provider = readProvider(read, readFile, errors, unreadable);
  const options = { readFile, errors, entriesMax: PEOPLE_MAX, isSecret: true, id: "name" };
  const users = readList("users", "REDLOCK_USERS", ({ password, ...entry }, wrong) => {
    if (!isPasswordHash(password)) wrong.push("password must be a hash, as `npm run -s password` prints it.");
    return { ...readPerson(entry, "password", wrong), password };
  });
  const tokens = readList("tokens", "REDLOCK_TOKENS", ({ sha256, ...entry }, wrong) => {
    const digest = String(sha256).toLowerCase();
    if (!/^[0-9a-f]{64}$/.test(digest))
      wrong.push("sha256 must be the SHA-256 digest of the token, in 64 hexadecimal digits.");
    return { ...readPerson(entry, "sha256", wrong), sha256: digest };
  });
  return {
    token: read("REDLOCK_TOKEN"),
    hasLogin: users.isSet || tokens.isSet || provider !== null,
    provider,
    users: users.entries,
    tokens: tokens.entries,
    ...(unreadable.size > 0 && { unreadable: [...unreadable] }),
  };
}

/** @param secret name of the field that proves who it is */
function readPerson({ name, ...rights }, secret, wrong) {
  if (typeof name !== "string" || !/^[^\p{Cc}]+$/u.test(name) || name.length > NAME_MAX)
    wrong.push(`name must be a text of at most ${NAME_MAX} characters.`);
  return { name, ...readRights(rights, ["name", secret], wrong) };
}

/** @returns {import("@/lib/access").ProviderSettings | null} null without single sign-on */
function readProvider(read, readFile, errors, unreadable) {
  const errorsBefore = errors.length;
  const [issuer, clientId, clientSecret, roles, claim] = PARTS.map((part) => read(PREFIX + part));
  const given = PARTS.filter((part) => read(PREFIX + part) !== null);
  if (given.length === 0) return null;
  for (const [part, value] of Object.entries({ ISSUER: issuer, CLIENT_ID: clientId, ROLES: roles })) {
    if (value === null) errors.push(`${PREFIX}${part} is missing: ${PREFIX}${given[0]} needs it for single sign-on.`);
  }
  if (issuer !== null && !isSafe(issuer))
    errors.push(`${PREFIX}ISSUER must be the address of the provider, with https: https://login.example.com`);
  if (errors.length > errorsBefore) unreadable.add("provider");
  return {
    issuer: issuer ?? "",
    clientId: clientId ?? "",
    clientSecret,
    groupClaims: claim === null ? GROUP_CLAIMS : [claim],
    roles: roles === null ? [] : readRoles(roles, readFile, errors, unreadable),
  };
}

/** A person who can change the answers of the provider can log in under any name. */
function isSafe(issuer) {
  if (!URL.canParse(issuer)) return false;
  const { protocol, hostname } = new URL(issuer);
  return protocol === "https:" || (protocol === "http:" && isLoopback(hostname));
}

function readRoles(text, readFile, errors, unreadable) {
  const addError = (sentence) => errors.push(`${PREFIX}ROLES: ${sentence}`);
  const { parsed, problem } = readJson(text, readFile);
  if (!isObject(parsed)) unreadable.add("roles");
  if (problem !== undefined) addError(problem);
  else if (!isObject(parsed) || Object.keys(parsed).length === 0)
    addError('it must name the role of each group: { "sre": "admin", "*": "viewer" }.');
  else {
    const roles = Object.entries(parsed).flatMap(([group, value]) => {
      const wrong = [];
      const rights = readRights(typeof value === "string" ? { role: value } : Object(value), [], wrong);
      for (const sentence of wrong) addError(`${group}: ${sentence}`);
      return wrong.length === 0 ? [{ group, ...rights }] : [];
    });
    // Members of a group with an invalid entry must not fall back to `*`, which may allow more.
    return roles.length === Object.keys(parsed).length ? roles : roles.filter(({ group }) => group !== "*");
  }
  return [];
}

/**
 * What an entry allows.
 *
 * @param {object} entry
 * @param {readonly string[]} others fields that the entry has besides, for the error
 * @param {string[]} wrong a sentence is added for each mistake
 * @returns {import("@/lib/api/contract").Rights}
 */
function readRights({ role, patterns, clusters, ...unknown }, others, wrong) {
  const [name] = Object.keys(unknown);
  if (name !== undefined)
    wrong.push(`${name} is not known here; these are: ${[...others, "role", "patterns", "clusters"].join(", ")}.`);
  if (!ROLES.includes(role)) wrong.push(`role must be one of ${ROLES.join(", ")}.`);
  return {
    role,
    patterns: readLimit("patterns", patterns, wrong),
    clusters: readLimit("clusters", clusters, wrong),
  };
}

/** @returns {string[] | null} null without a limit */
function readLimit(part, values, wrong) {
  if (values === undefined) return null;
  const isList = Array.isArray(values) && values.length > 0 && values.length <= LIMITS_MAX;
  if (isList && values.every((value) => typeof value === "string" && value !== "")) return values;
  wrong.push(`${part} must be a list of texts. Leave it out for all ${part === "clusters" ? "clusters" : "names"}.`);
  return null;
}

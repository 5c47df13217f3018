// Converts between the connection form and a saved connection. Passwords go in, and never come out.

import { createPrivateKey, X509Certificate } from "node:crypto";
import { AppError, type CertificatePin, type Connection, type ConnectionBody } from "@/lib/contract";
import { type NodeUrl, readNodeUrl } from "@/lib/engine/node-url";
import { withOptions } from "./common-files";
import { parseNodes } from "./node-urls";
import { listItems } from "./quotes";
import { isTlsUrl, type SavedConnection } from "./saved-connections";

const NODES_MAX = 15;

interface Login {
  readonly username: string;
  readonly password: string;
  readonly sentinelPassword: string;
}

/** @param before the connection that it replaces @throws AppError invalid_request */
export function readConnectionForm(form: ConnectionBody, before?: SavedConnection): SavedConnection {
  const hasPassword = Boolean(form.password ?? before?.nodes.some((url) => readLogin(url).password !== ""));
  const urls = applyPins(readAddresses(form.nodes, hasPassword), form.pins ?? []);
  const cacert = form.tlsCa ?? before?.tls.cacert ?? "";
  // Another CA may vouch for another server at the same address.
  const trusted = cacert === before?.tls.cacert ? before.nodes : [];
  const findSaved = (url: string): string | undefined => trusted.find((old) => identify(old) === identify(url));
  const savedUsers = before?.nodes.map((url) => readLogin(url).username) ?? [];
  const nodes = urls.map((url) => {
    const [own, saved] = [readLogin(url), readLogin(findSaved(url) ?? url)];
    const password = own.password || (form.password ?? saved.password);
    // The form shows a saved user in its address, unless that user has no password.
    const isPrefilled = own.password === "" && savedUsers.includes(own.username);
    const hiddenUser = password + saved.password === "" ? saved.username : "";
    return replaceLogin(url, {
      username: (isPrefilled && form.username) || own.username || (form.username ?? hiddenUser),
      password,
      sentinelPassword: own.sentinelPassword || saved.sentinelPassword,
    });
  });
  const cert = form.tlsCert ?? before?.tls.cert ?? "";
  const key = form.tlsKey ?? (before && cert !== "" && urls.every(findSaved) ? before.tls.key : "");
  const tls = { cacert, cert, key };
  if (cacert + cert + key !== "" && !nodes.some(isTlsUrl))
    refuse("nodes", "A certificate needs TLS: start the address with rediss://.");
  checkTls(tls);
  const patterns = typeof form.keyPatterns === "string" ? listItems(form.keyPatterns) : form.keyPatterns;
  const keyPatterns = patterns.length === 0 ? null : [...new Set(patterns)];
  // An admin agreed to receive the commands of particular servers, over one connection.
  const keepsChoice =
    before?.identifyHolders === false ||
    (before?.id === form.id && urls.every((url) => before.nodes.map(identify).includes(identify(url))));
  const identifyHolders = form.identifyHolders ?? (keepsChoice ? before?.identifyHolders : undefined);
  const next = { id: form.id, nodes, keyPatterns, readOnly: form.readOnly, identifyHolders, tls };
  const keepsValues = before?.showValues === true && !readsMore(next, before);
  if (form.showValues === true && !keepsValues) {
    // Otherwise any admin could read secrets with credentials that were saved only to monitor locks.
    const usesSavedPassword = urls.some(
      (url) => readLogin(url).password === "" && readLogin(findSaved(url) ?? url).password !== "",
    );
    if (form.password === undefined && usesSavedPassword) refuse("password", describeReentry("password"));
    if (form.tlsKey === undefined && key !== "") refuse("tlsKey", describeReentry("client key"));
  }
  return (form.showValues ?? keepsValues) ? { ...next, showValues: true } : next;
}

/** Whether a connection may reach a key that it did not reach before. */
function readsMore(next: SavedConnection, before: SavedConnection): boolean {
  const listAccess = ({ nodes }: SavedConnection): string[] =>
    nodes.map((url) => JSON.stringify([identify(url), listDatabases([url]), readLogin(url).username]));
  // Without patterns of its own, a connection has those of the console, which may be narrower than any.
  const listPatterns = ({ keyPatterns }: SavedConnection): readonly (string | null)[] => keyPatterns ?? [null];
  return (
    next.id !== before.id ||
    listAccess(next).some((access) => !listAccess(before).includes(access)) ||
    listPatterns(next).some((pattern) => !listPatterns(before).includes(pattern))
  );
}

function describeReentry(secret: string): string {
  return `To show values, or to show those of other keys, enter the ${secret} again. Or turn off Show values.`;
}

export function describeConnection(connection: SavedConnection): Connection {
  const { id, nodes, keyPatterns, readOnly, identifyHolders, showValues, tls } = connection;
  const hideWith = (placeholder: string): string[] =>
    nodes.map((url) => {
      const { username, password, sentinelPassword } = readLogin(url);
      // A username without a password may be a misplaced password.
      const login = { username: password && username, password: password && placeholder };
      return replaceLogin(url, { ...login, sentinelPassword: sentinelPassword && placeholder });
    });
  const patterns = (keyPatterns ?? [])
    .map((pattern) => (/[\s,;"']/.test(pattern) ? inDoubleQuotes(pattern) : pattern))
    .join(" ");
  const settings = {
    REDLOCK_NODES: hideWith("PASSWORD").join(","),
    REDLOCK_KEY_PATTERNS: patterns,
    REDLOCK_READ_ONLY: readOnly ? "1" : "",
    REDLOCK_IDENTIFY_HOLDERS: identifyHolders ? "1" : "",
    REDLOCK_SHOW_VALUES: showValues ? "1" : "",
    REDLOCK_TLS_CA: tls.cacert && "/path/to/ca.pem",
    REDLOCK_TLS_CERT: tls.cert && "/path/to/cert.pem",
    REDLOCK_TLS_KEY: tls.key && "/path/to/key.pem",
  };
  return {
    id,
    nodes: hideWith("").join("\n"),
    keyPatterns: patterns,
    readOnly,
    identifyHolders,
    ...(showValues && { showValues }),
    hasPassword: nodes.some((url) => readLogin(url).password !== ""),
    tlsCa: tls.cacert,
    tlsCert: tls.cert,
    settings: Object.entries(settings).flatMap(([name, value]) =>
      value === "" ? [] : `${name}=${value.includes("'") ? inDoubleQuotes(value) : `'${value}'`}`,
    ),
  };
}

/** Where each URL keeps its locks, regardless of label, login and TLS. Sorted. */
export function listDatabases(urls: readonly string[]): string[] {
  const fields = ["place", "host", "port", "path", "sentinels", "name", "database"];
  return urls.map((url) => JSON.stringify(readUrl(url), fields)).sort();
}

/** The URL of another database on the same server. */
export function withDatabase(url: string, database: number): string {
  const { place } = readUrl(url);
  const [, base = "", query, label] = /^([^?#]*)([^#]*)(.*)$/s.exec(url) ?? [];
  const options = (query ?? "")
    .slice(1)
    .split("&")
    .filter((option) => option !== "" && !option.startsWith("db="));
  if ("path" in place) return withOptions(`${base}${label}`, [...options, `db=${database}`]);
  const server = base
    .split("/")
    .slice(0, "sentinels" in place ? 4 : 3)
    .join("/");
  return withOptions(`${server}/${database}${label}`, options);
}

/** A URL with `USER` and `PASSWORD` in place of its secrets. A username without a password may be a misplaced password. */
export function hideLogin(url: string): string {
  const { username, password, sentinelPassword } = readLogin(url);
  return replaceLogin(url, {
    username: username && (password ? username : "USER"),
    password: password && "PASSWORD",
    sentinelPassword: sentinelPassword && "SENTINEL_PASSWORD",
  });
}

function inDoubleQuotes(text: string): string {
  return `"${text.replaceAll('"', '\\"')}"`;
}

function readAddresses(text: string, hasPassword: boolean): readonly string[] {
  const errors: string[] = [];
  const urls = parseNodes(text, { errors, hasPassword });
  if (errors[0] !== undefined) refuse("nodes", errors[0].replace("REDLOCK_NODES", "Addresses"));
  if (urls.length > NODES_MAX) refuse("nodes", `A connection can have up to ${NODES_MAX} addresses.`);
  if (urls.some((url) => "path" in readUrl(url).place))
    refuse(
      "nodes",
      "A Unix socket needs a setting: start the console with its path in --nodes or REDLOCK_NODES. This form cannot name a file or socket.",
    );
  if (urls.some((url) => readUrl(url).files.sentinel_password_file !== undefined))
    refuse("nodes", "An address cannot name a file. Use ?sentinel_password=PASSWORD here, or use REDLOCK_NODES.");
  if (urls.some((url) => Object.keys(readUrl(url).files).length > 0))
    refuse("nodes", "An address cannot name a file or socket. Paste passwords and certificates, or use REDLOCK_NODES.");
  return urls;
}

function applyPins(urls: readonly string[], pins: readonly CertificatePin[]): string[] {
  const unused = new Set(pins);
  const pinned = urls.map((url) => {
    const { place } = readUrl(url);
    const pin = pins.find(({ host, port }) => "host" in place && place.host === host && place.port === port);
    if (pin === undefined || !isTlsUrl(url)) return url;
    unused.delete(pin);
    const [, base, query, label] = /^([^?#]*)([^#]*)(.*)$/s.exec(url) ?? [];
    const options = new URLSearchParams(query);
    options.set("fingerprint", pin.fingerprint.replaceAll(":", ""));
    return `${base}?${options}${label}`;
  });
  if (unused.size > 0) refuse("pins", "Each pin needs its own rediss:// address with the same host and port.");
  return pinned;
}

function checkTls({ cacert, cert, key }: SavedConnection["tls"]): void {
  const check = (field: string, isValid: () => unknown, problem: string): void => {
    try {
      if (isValid()) return;
    } catch {
      // OpenSSL's message says less than `problem`.
    }
    refuse(field, problem);
  };
  // Certificates are shown again, so a key must not be among them.
  const isCertificate = (pem: string) => () => pem === "" || (!pem.includes("PRIVATE KEY") && new X509Certificate(pem));
  const form = "Paste its text from -----BEGIN CERTIFICATE----- to the last END line, without a private key.";
  check("tlsCa", isCertificate(cacert), `The CA certificate is not valid PEM. ${form}`);
  check("tlsCert", isCertificate(cert), `The client certificate is not valid PEM. ${form}`);
  check(
    "tlsKey",
    () => cert + key === "" || new X509Certificate(cert).checkPrivateKey(createPrivateKey(key)),
    "Paste the client certificate together with its private key, in PEM format and without a passphrase.",
  );
}

/** Equal for two URLs that reach the same server and verify it in the same way. */
function identify(url: string): string {
  const { place, servername, fingerprint } = readUrl(url);
  return JSON.stringify([place, servername, fingerprint], (name, value) => (name === "password" ? undefined : value));
}

function readLogin(url: string): Login {
  const { username, password, place } = readUrl(url);
  return { username, password, sentinelPassword: "sentinels" in place ? place.password : "" };
}

function replaceLogin(url: string, { username, password, sentinelPassword }: Login): string {
  const [, scheme, place, query, label] = /^([\w+]+:\/\/)(?:.*@)?([^?#]*)([^#]*)(.*)$/s.exec(url) ?? [];
  const options = new URLSearchParams(query);
  options.delete("sentinel_password");
  if (sentinelPassword !== "") options.set("sentinel_password", sentinelPassword);
  // Through UTF-8, because a lone surrogate cannot be encoded.
  const encode = (text: string): string => encodeURIComponent(Buffer.from(text).toString());
  const login = encode(username) + (password && `:${encode(password)}`);
  return withOptions(`${scheme}${login && `${login}@`}${place}${label}`, options.size === 0 ? [] : [String(options)]);
}

function readUrl(url: string): NodeUrl {
  const node = readNodeUrl(url);
  return "problem" in node ? refuse("nodes", `Addresses: ${node.problem}`) : node;
}

function refuse(field: string, rule: string): never {
  throw new AppError("invalid_request", rule, { details: [{ field, value: null, rule }] });
}

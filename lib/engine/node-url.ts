// Reads the URL of one master, both for the settings and for lib/engine/redis, so that both accept the same URLs.
// An entry point of its own, which does not load ioredis.

import type { NodeFiles } from "./node-files";

export * from "./node-files";

const SCHEMES = ["redis:", "rediss:", "redis+unix:", "sentinel:", "sentinels:"];
const SCHEMES_LATER = ["redis+cluster:", "rediss+cluster:"];
/** Options that name files. */
const FILES = ["cacert", "cert", "key", "password_file", "sentinel_password_file"];
const OPTIONS = ["db", ...FILES, "servername", "fingerprint", "sentinel_user", "sentinel_password"];
const DATABASE_MAX = 2 ** 31 - 1;
const HOST = /^(\[[\da-f:.]+\]|[\p{L}\p{N}._-]+)$/iu;
/** User and password end at the first of these characters, and the rest would be read as a database, options or a label. */
const UNESCAPED = /^((?:redis|sentinel)s?:\/\/[^/?#]*|redis\+unix:\/\/[^/?#@]*:[^/?#@]*)[/?#].*@/is;
const SENTINELS = /^(sentinels?:\/\/(?:[^@/?#]*@)?)([^@/?#]+)\/([^/?#]+)(.*)$/is;
const SENTINEL_FORM = "use sentinel://host:26379,host2:26379/NAME#label, where NAME is the Sentinel master name.";
const ESCAPES = "in a username or password, encode % as %25, # as %23, / as %2F, ? as %3F and @ as %40.";

interface Host {
  readonly host: string;
  readonly port: number;
  readonly isTls: boolean;
}

/** Sentinels, their name for the master, and the login for them. */
interface Group {
  readonly sentinels: readonly Host[];
  readonly name: string;
  readonly isTls: boolean;
  readonly username: string;
  readonly password: string;
}

/** What identifies a TLS server whose certificate lacks the host name. With a fingerprint, the CA is checked only if one is given. */
export interface ServerIdentity {
  readonly servername?: string;
  /** SHA-256 of the certificate, in upper-case hexadecimal without colons. */
  readonly fingerprint?: string;
}

export interface NodeUrl extends ServerIdentity {
  readonly place: Host | Group | { readonly path: string };
  readonly database: number;
  readonly username: string;
  readonly password: string;
  readonly label: string;
  readonly files: NodeFiles;
}

interface Problem {
  readonly problem: string;
}

interface GroupUrl {
  readonly hosts: readonly string[];
  readonly name: string;
  /** Has only the first host, and not the name. */
  readonly url: string;
}

/**
 * Reads `redis://user:password@host:port/database#label`, `rediss://…?cacert=FILE&cert=FILE&key=FILE#label` for TLS,
 * `redis+unix://user:password@/path/to/socket?db=database#label`, or `sentinel://` and `sentinels://` for a master whose address Sentinels know.
 *
 * @returns its decoded parts; or the error, as a sentence without the password
 */
export function readNodeUrl(text: string): NodeUrl | Problem {
  const later = SCHEMES_LATER.find((scheme) => text.toLowerCase().startsWith(scheme));
  if (later !== undefined)
    return { problem: `${later}// is not supported; use redis:// or rediss:// with the address of one member.` };
  if (!isDecodable(text)) return { problem: `a % must be followed by two hexadecimal digits; ${ESCAPES}` };
  if (UNESCAPED.test(text)) return { problem: `the password appears to contain an unescaped character; ${ESCAPES}` };
  const group = /^sentinels?:/i.test(text) ? splitGroup(text) : null;
  if (group !== null && "problem" in group) return group;
  // A URL may not have a user without a host, and a socket has no host.
  const written = group?.url ?? text.replace(/^(redis\+unix:\/\/[^/]*@)\//i, "$1localhost/");
  if (!/^[\w+]+:\//.test(written.trim()) || !URL.canParse(written))
    return { problem: "it is not a URL; use redis://host:port#label." };
  const url = new URL(written);
  if (!SCHEMES.includes(url.protocol))
    return {
      problem: `${url.protocol}// is not a supported scheme; use redis://, rediss:// or sentinel://.`,
    };
  const place = url.protocol === "redis+unix:" ? socketOf(url) : group === null ? hostOf(url) : groupOf(url, group);
  if ("problem" in place) return place;
  const database = databaseOf(url, "path" in place ? "" : url.pathname.replace(/^\/|\/$/g, ""));
  if ("problem" in database) return database;
  const files: NodeFiles = Object.fromEntries([...url.searchParams].filter(([name]) => FILES.includes(name)));
  if (!("isTls" in place && place.isTls) && ["cacert", "cert", "key"].some((name) => name in files))
    return { problem: "cacert, cert and key require rediss:// or sentinels://." };
  const identity = readServerIdentity(url, "isTls" in place && place.isTls);
  if ("problem" in identity) return identity;
  if (group === null && [...url.searchParams.keys()].some((name) => name.startsWith("sentinel_")))
    return { problem: "sentinel_ options require sentinel://." };
  if (url.password !== "" && files.password_file !== undefined)
    return { problem: "set either a password or password_file, not both." };
  const [username = "", password = "", label = ""] = [url.username, url.password, url.hash.slice(1)].map(
    decodeURIComponent,
  );
  return { place, ...database, username, password, label, files, ...identity };
}

function readServerIdentity({ searchParams }: URL, isTls: boolean): ServerIdentity | Problem {
  const servername = searchParams.get("servername") ?? undefined;
  const fingerprint = searchParams.get("fingerprint")?.replaceAll(":", "").toUpperCase();
  if (servername === undefined && fingerprint === undefined) return {};
  if (!isTls) return { problem: "servername and fingerprint require rediss:// or sentinels://." };
  if (servername !== undefined && !/^[\w.-]+$/.test(servername))
    return { problem: "servername must be a name in the server's certificate, such as redis.internal." };
  if (fingerprint !== undefined && !/^[\dA-F]{64}$/.test(fingerprint))
    return { problem: "fingerprint must be the SHA-256 of the server's certificate: 64 hexadecimal digits." };
  return { servername, fingerprint };
}

/** Splits `sentinel://user:password@host:26379,host2:26379/mymaster/database?options#label`, which no URL parser accepts. */
function splitGroup(text: string): GroupUrl | Problem {
  const [, start, list = "", name = "", rest] = SENTINELS.exec(text) ?? [];
  const hosts = list.split(",").map((host) => host.trim());
  if (name === "" || hosts.includes("")) return { problem: SENTINEL_FORM };
  return { hosts, name: decodeURIComponent(name), url: `${start}${hosts[0]}${rest}` };
}

function groupOf({ protocol, searchParams }: URL, { hosts, name }: GroupUrl): Group | Problem {
  const scheme = protocol === "sentinels:" ? "rediss:" : "redis:";
  const urls = hosts.map((host) => `${scheme}//${host}`);
  if (!urls.every((url) => URL.canParse(url)))
    return { problem: "list the Sentinels as host:port, separated by commas." };
  const sentinels: Host[] = [];
  for (const url of urls) {
    const host = hostOf(new URL(url), 26_379);
    if ("problem" in host) return host;
    sentinels.push(host);
  }
  const username = searchParams.get("sentinel_user") ?? "";
  const password = searchParams.get("sentinel_password") ?? "";
  return { sentinels, name, isTls: protocol === "sentinels:", username, password };
}

function hostOf({ protocol, hostname, port }: URL, defaultPort = 6379): Host | Problem {
  const host = decodeURIComponent(hostname);
  if (host === "") return { problem: "the host is missing; use redis://host:port#label." };
  if (!HOST.test(host))
    return { problem: "each URL must have one hostname or address; prefix each host with redis://." };
  if (port === "0") return { problem: "port 0 is invalid." };
  return { host: host.replace(/^\[|\]$/g, ""), port: Number(port || defaultPort), isTls: protocol === "rediss:" };
}

function socketOf({ hostname, pathname }: URL): { path: string } | Problem {
  const isPath = pathname.length > 1 && ["", "localhost"].includes(hostname);
  return isPath
    ? { path: decodeURIComponent(pathname) }
    : { problem: "use the socket's absolute path: redis+unix:///path/to/socket." };
}

function databaseOf({ searchParams }: URL, path: string): { database: number } | Problem {
  if ([...searchParams.keys()].some((name) => !OPTIONS.includes(name)))
    return {
      problem: `supported query options are ${OPTIONS.join(", ")}; for a password, use redis://:password@host:port.`,
    };
  const database = path === "" ? (searchParams.get("db") ?? "0") : path;
  if (/^\d+$/.test(database) && Number(database) <= DATABASE_MAX) return { database: Number(database) };
  return { problem: "the path must be empty or a database number, as in redis://host:port/3." };
}

function isDecodable(text: string): boolean {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false; // A lone percent sign, or bytes that are not UTF-8.
  }
}

/** A URL, also an invalid one, without any part that may be a password. In doubt a part is replaced. */
export function maskUrl(url: string): string {
  if (!/^[a-z][a-z0-9+.-]*:\/|^[\w.-]+:\d+$|^[^\s=]*@[\w.-]+(:\d+)?$/i.test(url)) return "***";
  return (
    url
      // First, since its value may contain an @.
      .replace(/(?<=[?&,;\s]\w*password=).*/is, "***")
      // Up to the last @, since a password may contain one that is not escaped.
      .replace(/^([a-z][a-z0-9+.-]*:\/\/)?.*@/is, "$1***@")
      // Without a host, the password is in place of the port: `redis://user:password`, `redis://:12#34`.
      .replace(/^([a-z][a-z0-9+.-]*:\/\/):.*/is, "$1:***")
      .replace(
        /^(?!sentinels?:\/\/(?:\*\*\*@)?[\w.-]+(?::\d+)?(?:,[\w.-]+(?::\d+)?)*\/)([a-z][a-z0-9+.-]*:\/\/[^:/?#[]*):(?!\d*([/?#]|$)).*/is,
        "$1:***",
      )
      // Everything from another option on is replaced, since it may be `?password=`.
      .replace(
        /([?&])(?!db=|servername=|fingerprint=|sentinel_user=|(?:cacert|cert|key|(?:sentinel_)?password_file)=[./~])([^=&#]+=)?[^#].*/is,
        "$1$2***",
      )
  );
}

// Reads the URL of one master, both for the settings and for lib/engine/redis, so that both accept the same URLs.

const SCHEMES = ["redis:", "rediss:", "redis+unix:", "sentinel:", "sentinels:"];
const SCHEMES_LATER = ["redis+cluster:", "rediss+cluster:"];
/** Options that name files. */
const FILES = ["cacert", "cert", "key", "password_file", "sentinel_password_file"];
const OPTIONS = ["db", ...FILES, "sentinel_user", "sentinel_password"];
const DATABASE_MAX = 2 ** 31 - 1;
const HOST = /^(\[[\da-f:.]+\]|[\p{L}\p{N}._-]+)$/iu;
/** User and password end at the first of these characters, and the rest would be read as a database, options or a label. */
const UNESCAPED = /^((?:redis|sentinel)s?:\/\/[^/?#]*|redis\+unix:\/\/[^/?#@]*:[^/?#@]*)[/?#].*@/is;
const SENTINELS = /^(sentinels?:\/\/(?:[^@/?#]*@)?)([^@/?#]+)\/([^/?#]+)(.*)$/is;
const SENTINEL_FORM =
  "write sentinel://host:26379,host2:26379/NAME#label, with the name that the Sentinels have for the master.";
const ESCAPES = "in a user or password, write % as %25, # as %23, / as %2F, ? as %3F and @ as %40.";

/**
 * @typedef {{ host: string, port: number, isTls: boolean }} Host
 * @typedef {{ sentinels: Host[], name: string, isTls: boolean, username: string, password: string }} Group Sentinels, their name for the master, and the login for them
 * @typedef {Host | Group | { path: string }} Place
 * @typedef {{ cacert?: string, cert?: string, key?: string, password_file?: string, sentinel_password_file?: string }} NodeFiles the first three for TLS, named as the options of redis-cli
 * @typedef {{ place: Place, database: number, username: string, password: string, label: string, files: NodeFiles }} NodeUrl
 */

/**
 * Reads `redis://user:password@host:port/database#label`, `rediss://…?cacert=FILE&cert=FILE&key=FILE#label` for TLS,
 * `redis+unix://user:password@/path/to/socket?db=database#label`, or `sentinel://` and `sentinels://` for a master whose address Sentinels know.
 *
 * @param {string} text
 * @returns {NodeUrl | { problem: string }} its decoded parts; or the error, as a sentence without the password
 */
export function readNodeUrl(text) {
  const later = SCHEMES_LATER.find((scheme) => text.toLowerCase().startsWith(scheme));
  if (later !== undefined) return { problem: `${later}// is not available yet; name the masters themselves.` };
  if (!isDecodable(text)) return { problem: `a % must be followed by two hexadecimal digits; ${ESCAPES}` };
  if (UNESCAPED.test(text)) return { problem: `a password seems to end too early; ${ESCAPES}` };
  const group = /^sentinels?:/i.test(text) ? splitGroup(text) : null;
  if (group !== null && "problem" in group) return group;
  // A URL may not have a user without a host, and a socket has no host.
  const written = group?.url ?? text.replace(/^(redis\+unix:\/\/[^/]*@)\//i, "$1localhost/");
  if (!URL.canParse(written)) return { problem: "it is not a URL; write redis://host:port#label." };
  const url = new URL(written);
  if (!SCHEMES.includes(url.protocol))
    return {
      problem: `${url.protocol}// is not a scheme this console can dial; use redis://, rediss:// or sentinel://.`,
    };
  const place = url.protocol === "redis+unix:" ? socketOf(url) : group === null ? hostOf(url) : groupOf(url, group);
  if ("problem" in place) return place;
  const database = databaseOf(url, "path" in place ? "" : url.pathname.replace(/^\/|\/$/g, ""));
  if ("problem" in database) return database;
  const files = Object.fromEntries([...url.searchParams].filter(([name]) => FILES.includes(name)));
  if (!place.isTls && ["cacert", "cert", "key"].some((name) => name in files))
    return { problem: "cacert, cert and key are for rediss:// and sentinels://." };
  if (group === null && [...url.searchParams.keys()].some((name) => name.startsWith("sentinel_")))
    return { problem: "options that begin with sentinel_ are for sentinel://." };
  if (url.password !== "" && files.password_file !== undefined)
    return { problem: "it has a password and a password_file: keep one of them." };
  const [username, password, label] = [url.username, url.password, url.hash.slice(1)].map(decodeURIComponent);
  return { place, ...database, username, password, label, files };
}

/**
 * Splits `sentinel://user:password@host:26379,host2:26379/mymaster/database?options#label`, which no URL parser accepts.
 *
 * @param {string} text
 * @returns {{ hosts: string[], name: string, url: string } | { problem: string }} `url` has only the first host, and not the name
 */
function splitGroup(text) {
  const [, start, list = "", name = "", rest] = SENTINELS.exec(text) ?? [];
  const hosts = list.split(",").map((host) => host.trim());
  if (name === "" || hosts.includes("")) return { problem: SENTINEL_FORM };
  return { hosts, name: decodeURIComponent(name), url: `${start}${hosts[0]}${rest}` };
}

function groupOf({ protocol, searchParams }, { hosts, name }) {
  const scheme = protocol === "sentinels:" ? "rediss:" : "redis:";
  const urls = hosts.map((host) => `${scheme}//${host}`);
  if (!urls.every((url) => URL.canParse(url)))
    return { problem: "write each Sentinel as host:port, with commas between them." };
  const sentinels = urls.map((url) => hostOf(new URL(url), 26_379));
  const [username, password] = ["sentinel_user", "sentinel_password"].map((option) => searchParams.get(option) ?? "");
  const wrong = sentinels.find((host) => "problem" in host);
  return wrong ?? { sentinels, name, isTls: protocol === "sentinels:", username, password };
}

function hostOf({ protocol, hostname, port }, defaultPort = 6379) {
  const host = decodeURIComponent(hostname);
  if (host === "") return { problem: "it names no host; write redis://host:port#label." };
  if (!HOST.test(host))
    return { problem: "a URL names one host, by its name or address; write redis:// in front of each." };
  if (port === "0") return { problem: "port 0 cannot be dialled." };
  return { host: host.replace(/^\[|\]$/g, ""), port: Number(port || defaultPort), isTls: protocol === "rediss:" };
}

function socketOf({ hostname, pathname }) {
  const isPath = pathname.length > 1 && ["", "localhost"].includes(hostname);
  return isPath
    ? { path: decodeURIComponent(pathname) }
    : { problem: "write the socket's full path, as redis+unix:///path/to/socket." };
}

function databaseOf({ searchParams }, path) {
  if ([...searchParams.keys()].some((name) => !OPTIONS.includes(name)))
    return {
      problem: `the options behind a ? are ${OPTIONS.join(", ")}; a password is written redis://:password@host:port.`,
    };
  const database = path === "" ? (searchParams.get("db") ?? "0") : path;
  if (/^\d+$/.test(database) && Number(database) <= DATABASE_MAX) return { database: Number(database) };
  return { problem: "behind the port stands the number of a database, as in redis://host:port/3, or nothing." };
}

function isDecodable(text) {
  try {
    decodeURIComponent(text);
    return true;
  } catch {
    return false; // A lone percent sign, or bytes that are not UTF-8.
  }
}

/**
 * A URL, also an invalid one, without any part that may be a password. In doubt a part is replaced.
 *
 * @param {string} url
 * @returns {string}
 */
export function maskUrl(url) {
  return (
    url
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
        /([?&])(?!db=|sentinel_user=|(?:cacert|cert|key|(?:sentinel_)?password_file)=[./~])([^=&#]+=)?[^#].*/is,
        "$1$2***",
      )
  );
}

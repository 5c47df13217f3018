// Turns the addresses that providers show for copying into URLs: a host, the path of a socket, lines of a `.env` file, a redis-cli line, or a connection string of StackExchange.Redis.

import { parseArgs } from "node:util";
import { ALWAYS_VERIFIED, normalizeUrl } from "./other-client-urls";
import { listItems, QUOTED } from "./quotes";
import { hasRedisVariables, type RedisVariables, readRedisVariables } from "./redis-variables";

const HOST = "(?:\\[[\\da-fA-F:.]+\\]|[\\w.-]+)";
const ENDPOINT = new RegExp(`^${HOST}(:\\d+)?$`);
/** Any other word without a port may be a password, which must not be shown or sent to DNS. */
const BARE_HOST = /^(localhost|redis|valkey|([a-z\d-]+\.)+[a-z]{2,}|\d{1,3}(\.\d{1,3}){3}|\[[\da-f]*:[\da-f:.]+\])$/;
const VARIABLE = /^[ \t]*(?:export +)?[A-Z\d_]*(?:URL|URI|DSN|HOST|NODES) *(?:=|: ) */gm;
const BARE_ADDRESS = new RegExp(`^${HOST}:\\d+(/\\d+)?(#[\\w.-]+)?$`);
/** It needs a folder or an extension, because a password may begin with a slash too. */
const SOCKET_PATH = /^\/[\p{L}\d_-]*[/.][\p{L}\d_./@ -]+(\?[^\s#]+)?(#[\w.-]+)?$/u;
const CLI = "(?:\\$ +)?(?:REDISCLI_AUTH=\\S+ +)?(?:[\\w./-]*/)?(?:redis6?|valkey|keydb)-cli(?:\\.exe)?(?=\\s|$)";
const CONNECTION_STRING = new RegExp(`^(?:${HOST}(?::\\d+)?\\s*[,;]\\s*)+\\w+\\s*=`);
const NEXT_ENTRY = new RegExp(
  `(?<![,;]\\s*)\\n|(?:[,;]|&&)\\s*(?=${CLI})|(?<==[^,]*)[\\s,;]+(?=${HOST}:\\d+[,;]\\s*\\w+=)`,
);
const ONLY_QUOTED = new RegExp(`^\\[?\\s*(?:${QUOTED}[\\s,;]*)+\\]?$`);
const SHELL_PART = /'([^']*)'|"((?:\\.|[^"\\])*)"|\\(.)/gs;
const SHELL_WORD = new RegExp(`(?:${SHELL_PART.source}|\\S)+`, "gs");

const CLI_VALUES = ["h", "p", "a", "n", "u", "s", "user", "pass", "sni", "cacert", "cert", "key"];
const CLI_SWITCHES = ["tls", "c", "2", "3", "no-auth-warning", "raw"];

/** Options of a connection string that do not change where or as whom it connects. */
const TUNING =
  /^(abortconnect|allowadmin|channelprefix|checkcertificaterevocation|config\w+|connectretry|\w*timeout|highintegrity|keepalive|name|protocol|resolvedns|setlib|sslprotocols|tiebreaker|version|writebuffer)$/;
const CONNECTING = ["user", "password", "ssl", "sslhost", "defaultdatabase", "servicename"];

/** StackExchange.Redis defaults to TLS for Azure Managed Redis on any port, and for Azure Cache for Redis on its TLS port. The others have only TLS. */
const TLS_ENDPOINTS = [
  /\.(redis\.(azure\.net|chinacloudapi\.cn|usgovcloudapi\.net|sovcloud-api\.(de|fr))|redisenterprise\.cache\.azure\.net)\.?(:|$)/i,
  /\.redis\.cache\.(windows\.net|chinacloudapi\.cn|usgovcloudapi\.net|cloudapi\.de|sovcloud-api\.(de|fr))\.?:6380\b/i,
  /\.serverless\.\w+\.cache\.amazonaws\.com(:|$)/i,
  /^(?!fly-)[\w-]+\.upstash\.io:6379\b/i,
];

/** ElastiCache and MemoryDB allow a password only with TLS. */
const AWS_ENDPOINT = /\.(cache|memorydb\.[\w-]+)\.amazonaws\.com(\.cn)?\.?(:|$)/i;

/** The hosts whose default port is not 6379. */
const DEFAULT_PORTS: readonly (readonly [host: RegExp, port: number])[] = [
  [/\.redis\.cache\.windows\.net$/, 6380],
  [/\.(redis|redisenterprise\.cache)\.azure\.net$/, 10_000],
];

type Options = Readonly<Record<string, string | undefined>>;

/** `problem` repeats nothing of the text. */
type Converted = { readonly urls: string } | { readonly problem: string };

/**
 * @param hasPassword one is given apart from the text
 * @returns the text with URLs in place of the other forms; anything else is left as it is
 */
export function convertPastedNodes(pasted: string, hasPassword: boolean): Converted {
  if (hasRedisVariables(pasted)) {
    const variables = readRedisVariables(pasted);
    return "problem" in variables ? variables : convertVariables(variables, hasPassword);
  }
  const text = pasted.replace(VARIABLE, "");
  const items = ONLY_QUOTED.test(text) ? listItems(text) : [text.replace(/\\\r?\n/g, " ")];
  const urls: string[] = [];
  for (const entry of items.flatMap((item) => item.split(NEXT_ENTRY))) {
    const converted = convertEntry(entry.trim(), hasPassword);
    if ("problem" in converted) return converted;
    urls.push(converted.urls);
  }
  return { urls: urls.join("\n") };
}

/** For text that is not parsed as an address, but may be one. */
export function mayHoldPassword(text: string): boolean {
  return /:.*@|(pass(word)?|pwd|auth)\s*=|\s(-a|--pass)/is.test(text);
}

function convertEntry(entry: string, hasPassword: boolean): Converted {
  if (new RegExp(`^${CLI}`).test(entry)) return convertCliLine(entry, hasPassword);
  if (CONNECTION_STRING.test(entry)) return convertConnectionString(entry, hasPassword);
  const items = listItems(entry);
  const words = items.every((item) => BARE_HOST.test(item)) ? items.map(addDefaultPort) : items;
  const isSocket = (word: string): boolean => SOCKET_PATH.test(word);
  // Other text is not split here, since a password or a Sentinel URL may contain commas.
  const isList =
    BARE_ADDRESS.test(words[0] ?? "") ||
    isSocket(words[0] ?? "") ||
    (words.some(isSocket) && words.every((word) => word.includes("://") || (isSocket(word) && !word.includes("@"))));
  if (!isList) return { urls: entry };
  const toUrl = (word: string): string => {
    if (isSocket(word)) return `redis+unix://${word.replace(/[ @]/g, encodeURIComponent)}`;
    return BARE_ADDRESS.test(word) ? `${defaultsToTls(word, hasPassword) ? "rediss" : "redis"}://${word}` : word;
  };
  return { urls: words.map(toUrl).join(" ") };
}

function addDefaultPort(host: string): string {
  return `${host}:${DEFAULT_PORTS.find(([pattern]) => pattern.test(host))?.[1] ?? 6379}`;
}

function defaultsToTls(endpoint: string, hasPassword: boolean): boolean {
  return TLS_ENDPOINTS.some((pattern) => pattern.test(endpoint)) || (hasPassword && AWS_ENDPOINT.test(endpoint));
}

function convertVariables(
  { address, isTls, username, password, database }: RedisVariables,
  hasPassword: boolean,
): Converted {
  const endpoint = /:\d+$/.test(address) ? address : addDefaultPort(address);
  const scheme = (isTls ?? defaultsToTls(endpoint, hasPassword || Boolean(password))) ? "rediss" : "redis";
  const url = address.startsWith("/") ? `redis+unix://${encodeURI(address)}` : `${scheme}://${endpoint}`;
  return { urls: completeUrl(url, username, password, { db: database }) };
}

function convertCliLine(line: string, hasPassword: boolean): Converted {
  const words = (line.replace(/^\$ +/, "").match(SHELL_WORD) ?? []).map((word) =>
    word.replace(SHELL_PART, (_, single, double, escaped) => single ?? escaped ?? double.replace(/\\([$`"\\])/g, "$1")),
  );
  const inherited = /^REDISCLI_AUTH=(.*)$/s.exec(words[0] ?? "")?.[1];
  const { values, positionals } = parseArgs({
    args: words.slice(inherited === undefined ? 1 : 2),
    options: Object.fromEntries(CLI_VALUES.map((name) => [name, { type: "string" } as const])),
    strict: false,
  });
  if (values.insecure) return { problem: ALWAYS_VERIFIED };
  const isKnown = ([name, value]: [string, unknown]): boolean =>
    (typeof value === "string" ? CLI_VALUES : CLI_SWITCHES).includes(name);
  if (!Object.entries(values).every(isKnown) || !/^(ping|info)?$/i.test(positionals.join(" "))) {
    return {
      problem:
        "a redis-cli line may have only -h, -p, -s, -u, -n, -a, --user, --pass, --sni, --cacert, --cert and --key with their values, -c and --tls. " +
        "Quote a password with spaces, and put each node on its own line.",
    };
  }
  const {
    h = "127.0.0.1",
    p = "6379",
    u,
    s,
    n,
    user,
    a = inherited,
    pass = a,
    sni,
    cacert,
    cert,
    key,
  } = values as Options;
  const address = `${h.includes(":") && !h.startsWith("[") ? `[${h}]` : h}:${p}`;
  if (!ENDPOINT.test(address)) return { problem: "in a redis-cli line, -h takes a host and -p a port number." };
  let url = normalizeUrl(u ?? (s === undefined ? `redis://${address}` : `redis+unix://${encodeURI(s)}`));
  // For redis-cli, a login without a colon is the password.
  url = url.replace(/^(\w+:\/\/)(?=[^:@/]+@)/, "$1:");
  if (values.tls || ((pass || hasPassword) && AWS_ENDPOINT.test(address))) url = url.replace(/^redis:/i, "rediss:");
  return { urls: completeUrl(url, user, pass, { db: n, servername: sni, cacert, cert, key }) };
}

function convertConnectionString(text: string, hasPassword: boolean): Converted {
  const parts = text.split(text.includes(",") ? "," : ";").flatMap((part) => part.trim() || []);
  const endpoints = parts.splice(
    0,
    parts.findIndex((part) => !ENDPOINT.test(part)),
  );
  const options: Options = Object.fromEntries(
    parts
      .map((part) => /^(\w+)\s*=\s*(.*)$/s.exec(part) ?? [])
      .map(([, name = "", value]) => [name.toLowerCase(), value]),
  );
  const {
    user,
    password,
    ssl = String(endpoints.some((endpoint) => defaultsToTls(endpoint, hasPassword || Boolean(password)))),
    sslhost,
    defaultdatabase,
    servicename,
  } = options;
  if (!Object.keys(options).every((name) => CONNECTING.includes(name) || TUNING.test(name)))
    return { problem: "the connection string has an unknown option; use host:port,password=PASSWORD,ssl=True." };
  if (!/^(true|false)$/i.test(ssl)) return { problem: "in a connection string, ssl must be True or False." };
  const isTls = /true/i.test(ssl);
  const scheme = `${servicename ? "sentinel" : "redis"}${isTls ? "s" : ""}`;
  const places = servicename
    ? [`${endpoints.join()}/${encodeURIComponent(servicename)}`]
    : endpoints.map((endpoint) =>
        isTls && !/:\d+$/.test(endpoint) ? `${endpoint}:${AWS_ENDPOINT.test(endpoint) ? 6379 : 6380}` : endpoint,
      );
  const query = { db: defaultdatabase, servername: isTls ? sslhost : undefined };
  return { urls: places.map((place) => completeUrl(`${scheme}://${place}`, user, password, query)).join(" ") };
}

function completeUrl(url: string, user: string | undefined, password: string | undefined, options: Options): string {
  const [, scheme = "", ownUser = "", ownPassword = "", rest = ""] =
    /^([\w+]+:\/\/)?(?:([^:]*):(.*)@)?(.*)$/s.exec(url) ?? [];
  const login = `${user ? encode(user) : ownUser}:${password ? encode(password) : ownPassword}@`;
  const query = Object.entries(options).flatMap(([name, value]) =>
    value ? `${name}=${encode(value).replaceAll("%2F", "/")}` : [],
  );
  return `${scheme}${login === ":@" ? "" : login}${rest}${query.length > 0 ? "?" : ""}${query.join("&")}`;
}

/** Also the single quote, which would be taken for the list's own. */
function encode(text: string): string {
  return encodeURIComponent(text).replaceAll("'", "%27");
}

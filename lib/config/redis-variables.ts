// Reads REDIS_HOST and the variables beside it, as Laravel and others keep them in a `.env` file.

import { isTuningOption, KEY_PREFIX_REFUSED, readTlsOption } from "./other-client-urls";

const NAME = "(?:export +|- +)?([A-Za-z_]\\w*) *(?:=|:(?= |$))";
const NEXT_VARIABLE = "(?:export +)?REDIS_[A-Z_]+ *(?:=|: )";
const ONE_PER_LINE = "put each variable on its own line as NAME=value, and quote a value with spaces.";
const CONNECTING = ["HOST", "PORT", "USERNAME", "PASSWORD", "DB", "SCHEME"];
const ALIASES: Readonly<Record<string, string>> = {
  USER: "USERNAME",
  PASS: "PASSWORD",
  DATABASE: "DB",
  TLS: "SCHEME",
  SSL: "SCHEME",
};
/** Laravel keeps its locks on the default connection, not in the cache's database. The console detects a Redis Cluster by itself. */
const UNRELATED = /^(CLIENT|CLUSTER|QUEUE\w*|CACHE_DB|CACHE_CONNECTION)=|^CACHE_LOCK_CONNECTION=default$/;

/** By name, without `REDIS_`. */
type Values = Readonly<Record<string, string | undefined>>;

/** Repeats no value of the text. */
interface Problem {
  readonly problem: string;
}

export interface RedisVariables {
  /** A host with or without a port, or the path of a socket. */
  readonly address: string;
  /** Undefined if no variable says. */
  readonly isTls: boolean | undefined;
  readonly username: string | undefined;
  readonly password: string | undefined;
  readonly database: string | undefined;
}

/** Whether the text spreads one server over several variables. Variables that each hold a whole address are a list of nodes. */
export function hasRedisVariables(text: string): boolean {
  return /REDIS_HOST *[=:]/.test(text) && /REDIS_(?!\w*(HOST|URL|URI|DSN|NODES)\b)\w+ *[=:]/.test(text);
}

export function readRedisVariables(text: string): RedisVariables | Problem {
  const assignments = splitAssignments(text.trim().replace(/\r\n?/g, "\n"));
  if (assignments === null) return { problem: ONE_PER_LINE };
  const values: Record<string, string> = {};
  for (const [variable, written] of assignments) {
    const value = unquote(written);
    if (!/^REDIS|REDIS.*(HOST|URL|DB)$/.test(variable) || /^(|null|\(null\))$/i.test(value)) continue;
    const suffix = variable.replace(/^REDIS_/, "");
    const name = ALIASES[suffix] ?? suffix;
    if (UNRELATED.test(`${name}=${value}`) || isTuningOption(name, value)) continue;
    if (name === "PREFIX") return { problem: KEY_PREFIX_REFUSED };
    if (name === "URL") return { problem: "give either REDIS_URL or REDIS_HOST. Laravel prefers REDIS_URL." };
    if (!CONNECTING.includes(name))
      return {
        problem: `${describeUnknown(variable)} may change the server or its security. Remove it if it does not. Otherwise use a URL, or only REDIS_${CONNECTING.join(", REDIS_")}.`,
      };
    if (value === written && /^["']|\s/.test(value)) return { problem: ONE_PER_LINE };
    if (!written.startsWith("'") && /(?<!\\)\$\{\w/.test(written))
      return { problem: `REDIS_${name} refers to another variable. Write the value itself.` };
    if ((values[name] ?? value) !== value)
      return { problem: `REDIS_${name} has two different values. For several nodes, use one URL each.` };
    values[name] = value;
  }
  return readServer(values);
}

/** In a one-line input, what looks like the next variable may be the end of a password. Only a name of plain words is repeated. */
function describeUnknown(variable: string): string {
  return /^[A-Z]{1,20}\d?(_([A-Z]{1,20}\d?|\d)){1,6}$/.test(variable)
    ? `${variable} is unknown, and`
    : "an unknown REDIS_ variable";
}

/** @returns names, and values with their quotes; null if the text has anything else but comments */
function splitAssignments(text: string): [name: string, value: string][] | null {
  // A one-line input drops the line ends, or turns them into spaces. The end of a comment is then unknown.
  const isOneLine = !text.includes("\n");
  const comment = isOneLine ? `#(?!.*${NEXT_VARIABLE}).*` : "#.*";
  const end = `[ \\t]*$|[ \\t]+#${isOneLine ? `|[ \\t]*${NEXT_VARIABLE}|[ \\t]+[A-Z_]+=` : ""}`;
  const value = `[ \\t]*(?:"(?:\\\\.|[^"\\\\])*"|'[^']*')|.*?`;
  const matches = [...text.matchAll(new RegExp(`\\s*(?:${comment}|${NAME}(${value})(?=${end}))`, "gmy"))];
  if (matches.map(([whole]) => whole).join("") !== text) return null;
  return matches.flatMap(([, name, written = ""]) => (name === undefined ? [] : [[name, written.trim()]]));
}

function unquote(written: string): string {
  if (/^".*"$/s.test(written)) return written.slice(1, -1).replace(/\\(["\\$])/g, "$1");
  return /^('.*'|“.*”|‘.*’)$/s.test(written) ? written.slice(1, -1) : written;
}

function readServer({ HOST = "", PORT, SCHEME, USERNAME, PASSWORD, DB }: Values): RedisVariables | Problem {
  if (DB !== undefined && !/^\d+$/.test(DB)) return { problem: "REDIS_DB must be a database number." };
  const login = { username: USERNAME, password: PASSWORD, database: DB };
  if (HOST.startsWith("/") && (SCHEME ?? "unix") === "unix") return { ...login, address: HOST, isTls: false };
  const bracketed = HOST.replace(/^[\da-f]*:[\da-f]*:[\da-f:.]+$/i, "[$&]");
  const [, scheme, host, port = PORT] = /^(?:(\w+):\/\/)?(\[[\da-f:.]+\]|[\w.-]+)(?::(\d+))?$/i.exec(bracketed) ?? [];
  if (host === undefined) return { problem: "REDIS_HOST must be one host name or address, with tls:// for TLS." };
  if (PORT !== undefined && (!/^\d+$/.test(PORT) || port !== PORT))
    return { problem: "REDIS_PORT must be a port number, and agree with any port in REDIS_HOST." };
  const choices = [scheme, SCHEME].filter((each) => each !== undefined).map(readTlsOption);
  if (choices.includes(undefined) || new Set(choices).size > 1)
    return { problem: "the scheme must be tcp or tls, and the same in REDIS_HOST and REDIS_SCHEME." };
  return { ...login, address: port === undefined ? host : `${host}:${port}`, isTls: choices[0] };
}

// REDLOCK_NODES: a list of URLs, one per independent master, each with a `#label`.

import { type NodeUrl, readNodeUrl } from "@/lib/engine/node-url";
import { findOptionProblem, normalizeUrl } from "./other-client-urls";
import { convertPastedNodes } from "./pasted-nodes";
import { bareText, QUOTED } from "./quotes";
import type { ReadContext } from "./setting";

/** Takes the place of a refused entry, which the list of settings would otherwise show. */
const HIDDEN = "***";
const LABEL = /^[A-Za-z0-9][A-Za-z0-9_.-]{0,31}$/;
/** An entry of a list without a scheme of its own: host, port, database, label. */
const HOST = /^(\[[\da-f:.]+\]|[^\s:/?#@[\]]+)(:\d+)?(\/\d+|\/?\?db=\d+)?\/?(#[^\s#]*)?$/i;

/**
 * The URLs in `text`. Errors are added to `errors`. They repeat nothing of it: any part of a text that is not understood may be a password.
 *
 * @param text separated by commas, semicolons, spaces or line ends
 */
export function parseNodes(
  text: string,
  { errors, hasPassword = false }: Pick<ReadContext, "errors" | "hasPassword">,
): readonly string[] {
  const converted = convertPastedNodes(text, hasPassword);
  if ("problem" in converted) {
    errors.push(`REDLOCK_NODES: ${converted.problem}`);
    return [];
  }
  const list = converted.urls.replace(new RegExp(QUOTED, "g"), bareText).replace(/^\[(.*)\]$/s, "$1");
  // Only a separator before a scheme is certain, since Sentinel URLs and passwords may contain commas.
  const urls = list
    .split(/[\s,;]+(?=[a-z][a-z0-9+.-]*:\/\/)/i)
    .map((url) => url.replace(/^[\s,;]+|[\s,;]+$/g, ""))
    .filter((url) => url !== "")
    .map(normalizeUrl)
    .flatMap(urlsIn);
  if (urls.length === 0) errors.push("REDLOCK_NODES lists no nodes: use redis://host:port#label, or unset it.");
  const [labels, places] = [new Set<string>(), new Set<string>()];
  return urls.map((url, index) => {
    const problem = problemOf(url, labels, places);
    if (problem !== null) errors.push(`REDLOCK_NODES, entry ${index + 1}: ${problem}`);
    return problem === null ? url : HIDDEN;
  });
}

/**
 * `redis://a,b,c` as one URL for each host. It is not split, and so refused, if only some of them have a port, database or password, which may be
 * meant for all of them.
 */
function urlsIn(url: string): string[] {
  const [, scheme = "", rest = ""] = /^(rediss?:\/\/)(.*)$/is.exec(url) ?? [];
  const hosts = rest.split(/\s*[,;]\s*/);
  const parts = hosts.map((host) => HOST.exec(host));
  const isUniform = (part: number) => new Set(parts.map((match) => match?.[part] === undefined)).size === 1;
  const isList = parts.every((match) => match !== null) && isUniform(2) && isUniform(3);
  return isList ? hosts.map((host) => scheme + host) : [url];
}

function problemOf(url: string, labels: Set<string>, places: Set<string>): string | null {
  if (/\s#/.test(url))
    return "a # after a space starts a comment; use redis://host:port#label, and put comments on separate lines.";
  if (!/^[a-z][a-z0-9+.-]*:\//i.test(url))
    return "must start with redis:// or rediss://, as in redis://host:port#label, or be host:port, the absolute path of a socket, a redis-cli line or a connection string.";
  if (/\s/.test(url)) {
    const rule = "separate nodes with commas or spaces, and start each with redis:// or rediss://.";
    return url.includes("@") ? `${rule} In a password, encode a space as %20.` : rule;
  }
  if (isSeveral(url)) {
    return (
      "each node needs a full URL with its own password, port and database: redis://:password@host:port/database#label. " +
      "In a password, encode a comma as %2C and a semicolon as %3B."
    );
  }
  const optionProblem = findOptionProblem(url);
  if (optionProblem !== null) return optionProblem;
  const read = readNodeUrl(url);
  if ("problem" in read) return read.problem;
  const { place, label, database } = read;
  // A resolver reads 6380 as the address 0.0.24.236, which would then be sent the password.
  const servers = "sentinels" in place ? place.sentinels : "host" in place ? [place] : [];
  if (servers.some(({ host }) => /^[1-9]\d*$/.test(host)))
    return "a number alone is not a host. Put a colon before the port, as in redis://host:port.";
  const query = new URLSearchParams(/^[^?#]*\?([^#]*)/.exec(url)?.[1]);
  if (query.getAll("db").some((db) => Number(db) !== database))
    return `it selects database ${database}, and another one with db=. Keep only the one that your clients use.`;
  const repeated = [...query.keys()].find((name) => new Set(query.getAll(name)).size > 1);
  if (repeated !== undefined) return `the option ${repeated} has two different values. Keep one.`;
  if (label !== "") {
    if (!LABEL.test(label)) return "a label has up to 32 letters, digits, dots, dashes or underscores.";
    if (labels.has(label)) return "its label is used twice.";
    labels.add(label);
  }
  // With two votes for one master, a single crash could cost the majority.
  const keys = keysOf(place);
  if (keys.some((key) => places.has(key))) return "the same node is listed twice, so it would vote twice.";
  for (const key of keys) places.add(key);
  return null;
}

/** Two places with a common key are the same master. */
function keysOf(place: NodeUrl["place"]): string[] {
  if ("path" in place) return [place.path];
  const nameOf = ({ host, port }: { host: string; port: number }) => `${host.toLowerCase()}:${port}`;
  return "sentinels" in place ? place.sentinels.map((host) => `${nameOf(host)}/${place.name}`) : [nameOf(place)];
}

/** Whether it may name several masters. `redis://:pass,word@host` does not, since no host begins with a colon. */
function isSeveral(url: string): boolean {
  const [, first = "", more] = /^rediss?:\/\/([^,;]*)[,;](.*)$/is.exec(url) ?? [];
  if (more === undefined) return false;
  return !more.includes("@") || first.includes("@") || HOST.test(first);
}

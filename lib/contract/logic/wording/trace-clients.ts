// What a trace shows about the holders and waiters of one key.

import { countOf } from "../../helpers/words";
import { NO_COMMANDS, type Trace } from "../../schemas/holders/trace";

const ADDRESSES_MAX = 10;
const NOTHING_RAN =
  "These scripts ran no command on the key: the server does not have them, or they ended before their first one.";
const NOT_SHOWN = "A trace cannot see a command that the server rejects before running it.";
const PORT = /:[1-9]\d*$/;

/** A phrase for the number of refused connections. Zero does not show that nobody waits. */
export function describeRefused(connections: number): string {
  return connections === 0
    ? "no refusal was seen, but clients may be waiting without sending commands"
    : `${countOf(connections, "connection")} refused`;
}

/** What a trace saw if no connection used its key. The names of `similarKeys` are to follow it. */
export function describeEmptyTrace({
  commands: rows = [],
  otherTraffic,
  rising = [],
}: Partial<Pick<Trace, "commands" | "otherTraffic" | "rising">>): string {
  if (rows.length > 0) return NOTHING_RAN;
  if (otherTraffic === undefined) return NO_COMMANDS;
  const { commands, similarKeys, hasKey } = otherTraffic;
  const others = `Other keys ${commands === 0 ? "in this database got none either" : `got ${countOf(commands, "command")}`}`;
  if (similarKeys.length > 0) return `${NO_COMMANDS} ${others}, including these that contain its name:`;
  const rejected = rising.some(({ counter }) => counter !== "evicted_keys") ? ` ${NOT_SHOWN}` : "";
  if (hasKey !== false) return `${NO_COMMANDS} ${others}.${rejected}`;
  const absent = `${NO_COMMANDS} It does not exist on this node. ${others}.${rejected}`;
  if (commands === 0) return absent;
  return `${absent} If the application took the lock in this time, it may lock in another database, on another server, or only in its own memory.`;
}

/**
 * How to find the process behind the connections that acquired or renewed a hold; null without any.
 * It has addresses, so keep it from viewers and the audit log.
 */
export function describeHolderSearch(
  clients: readonly Pick<Trace["clients"][number], "address" | "role">[],
): string | null {
  // A Unix socket has no port.
  const addresses = clients.flatMap(({ role, address }) => (role === "holder" && PORT.test(address) ? address : []));
  if (addresses.length === 0) return null;
  const shown = addresses.slice(0, ADDRESSES_MAX);
  const command = `ss -tnp '${shown.map((address) => `sport = ${PORT.exec(address)?.[0]}`).join(" or ")}'`;
  if (addresses.length === 1) return `To find the process behind ${shown[0]}, run on its host: ${command}`;
  const more = addresses.length > shown.length ? ` and ${addresses.length - shown.length} more` : "";
  return [
    `${addresses.length} connections act as the holder: ${shown.join(", ")}${more}.`,
    "They may be the connection pool of one process.",
    "Separate processes are two leaders or holders at once, unless the lock is shared.",
    `Compare their PIDs, unless they belong to a proxy. On their hosts, run: ${command}`,
  ].join(" ");
}

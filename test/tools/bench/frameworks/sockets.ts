// Which process has a TCP socket. It reads /proc, and finds nothing on a system without it.

import { readdirSync, readFileSync, readlinkSync } from "node:fs";

export interface SocketOwner {
  readonly pid: number;
  readonly group: number;
}

/** @returns by local `host:port`, the sockets of the children of this process, and of their process groups */
export function findSocketOwners(): Map<string, SocketOwner> {
  const addresses = new Map(["tcp", "tcp6"].flatMap(listSockets));
  const processes = attempt(() => readdirSync("/proc"), []).flatMap((name) => {
    const stat = /^\d+$/.test(name) ? attempt(() => readFileSync(`/proc/${name}/stat`, "utf8"), "") : "";
    const [, , parent, group] = stat.slice(stat.lastIndexOf(")")).split(" ").map(Number);
    return group === undefined ? [] : { pid: Number(name), parent, group };
  });
  const children = new Set(processes.filter(({ parent }) => parent === process.pid).map(({ pid }) => pid));
  const owners = new Map<string, SocketOwner>();
  for (const { pid, group } of processes.filter(({ pid, group }) => children.has(pid) || children.has(group)))
    for (const file of attempt(() => readdirSync(`/proc/${pid}/fd`), [])) {
      const address = addresses.get(attempt(() => readlinkSync(`/proc/${pid}/fd/${file}`), ""));
      // A forked child also has the sockets of its parent.
      if (address !== undefined && !owners.has(address)) owners.set(address, { pid, group });
    }
  return owners;
}

/** Java's sockets are IPv6, with the IPv4 address in their last four bytes. */
function listSockets(table: string): [link: string, address: string][] {
  const lines = attempt(() => readFileSync(`/proc/net/${table}`, "utf8"), "").split("\n");
  return lines.slice(1, -1).map((line) => {
    const fields = line.trim().split(/\s+/);
    const [host = "", port = ""] = fields[1]?.split(":") ?? [];
    return [
      `socket:[${fields[9]}]`,
      `${Buffer.from(host.slice(-8), "hex").reverse().join(".")}:${Number.parseInt(port, 16)}`,
    ];
  });
}

/** A process or a file may be gone by the time it is read. */
function attempt<Result>(read: () => Result, otherwise: Result): Result {
  try {
    return read();
  } catch {
    return otherwise;
  }
}

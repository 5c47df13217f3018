// A process that connects to an address of the loopback interface also has that address as its source, unless it is in 127.0.0.0/8.

import { execFileSync } from "node:child_process";
import { networkInterfaces } from "node:os";
import type { Addresses } from "../../../support/frameworks/replayed-server";

export interface Network {
  readonly serverArgs: readonly string[];
  /** @returns the address at which one more process reaches the servers */
  addHost(): string;
}

const NO_NAMESPACE = `--addresses own adds IP addresses, so it needs Linux and a network namespace that has only a loopback interface. After one run that downloads the programs, use:
  unshare -rn sh -c 'ip link set lo up && npm run bench -- frameworks --addresses own'`;

/** @throws if this machine cannot provide such addresses */
export function prepareAddresses(addresses: Addresses): Network {
  if (addresses === "shared") return { serverArgs: [], addHost: () => "127.0.0.1" };
  if (process.platform !== "linux" || Object.keys(networkInterfaces()).join() !== "lo") throw new Error(NO_NAMESPACE);
  let count = 0;
  return {
    serverArgs: ["--bind", "0.0.0.0", "--protected-mode", "no"],
    addHost() {
      count += 1;
      const host = `10.77.0.${count}`;
      try {
        execFileSync("ip", ["address", "replace", `${host}/32`, "dev", "lo"]);
      } catch (cause) {
        throw new Error(NO_NAMESPACE, { cause });
      }
      return host;
    },
  };
}

// Which of the servers that Sentinels list get a connection, and so the password.

import { expect, onTestFinished, test, vi } from "vitest";
import { systemClock } from "@/lib/engine/redis";
import { parseNodeUrl } from "@/lib/engine/redis/connection/node-url";
import type { ClientFactory, Sentinels } from "@/lib/engine/redis/node-api";
import { ListedConnection } from "@/lib/masters/replication/listed-connection";
import { ListedServers } from "@/lib/masters/replication/listed-servers";
import { parseServerInfo } from "@/lib/masters/replication/server-info";
import { ServerLog } from "@/lib/masters/replication/server-log";

const [PRIMARY, LISTED] = ["10.0.0.1:6379", "10.0.0.2:6379"];
const DOWN = { flags: "s_down,slave" };
const LONG_DOWN = { ...DOWN, "s-down-time": "601000" };
const AS_PRIMARY = [LISTED, "run_id:r\r\nrole:master"] as const;

interface Case {
  /** How many of the three Sentinels list it. */
  readonly listedBy?: number;
  /** The time until a second round, which decides. */
  readonly laterMs?: number;
  readonly entry?: object;
  readonly options?: object;
  /** The console's earlier reading of the node: the address and the INFO. */
  readonly before?: readonly [string, string];
}

async function mayConnect({ entry, options, before, listedBy = 3, laterMs }: Case): Promise<boolean> {
  const read = vi.spyOn(ListedConnection.prototype, "read").mockResolvedValue();
  onTestFinished(() => read.mockRestore());
  const replies: Record<string, unknown> = {
    MASTER: ["ip", "10.0.0.1", "port", "6379", "role-reported-time", "5"],
    REPLICAS: [Object.entries({ ip: "10.0.0.2", port: "6379", runid: "r", flags: "slave", ...entry }).flat()],
  };
  const send = async (_: string, word: string) => ({ kind: "answer", value: replies[word] });
  const listAgreeing = () =>
    [0, 1, 2].map((index) => ({
      address: `10.0.1.${index}:26379`,
      send: (command: string, word: string) => send(command, word === "REPLICAS" && index >= listedBy ? "" : word),
      isForeignLoopback: () => false,
    }));
  const isMajority = (addresses: string[]) => addresses.length >= 2;
  let address = "";
  const primary = new ServerLog({ beginReading: () => () => undefined }, () => address);
  for (const [at, text] of [...(before ? [before] : []), [PRIMARY, "run_id:p\r\nrole:master"] as const]) {
    address = at;
    primary.add(parseServerInfo(`\n${text}\r\n`, 0, 0));
  }
  const servers = new ListedServers({
    sentinels: { name: "main", address: PRIMARY, listAgreeing, isMajority } as unknown as Sentinels,
    createClient: (() => ({ options: { password: "secret", ...options } })) as unknown as ClientFactory,
    primary,
    readPrimary: async () => undefined,
  });
  await servers.refresh(false);
  if (laterMs !== undefined) {
    read.mockClear();
    const now = vi.spyOn(systemClock, "now").mockReturnValue((systemClock.now() + laterMs) as never);
    await servers.refresh(false);
    now.mockRestore();
  }
  await servers.close();
  expect(read).toHaveBeenCalledOnce();
  return read.mock.calls[0]?.[0] === null;
}

const tlsOptions = (query: string) => parseNodeUrl(`sentinels://10.0.1.0:26379/main?${query}`).connect;

test.for<[string, Case, boolean]>([
  ["the Sentinels reach it", {}, true],
  ["it is down", { entry: DOWN }, false],
  ["it is disconnected", { entry: { flags: "slave,disconnected" } }, false],
  ["a failover has cleared its flags, and it has not answered since", { entry: { runid: "" } }, false],
  ["it is down, and TLS verifies it", { entry: DOWN, options: { tls: {} } }, true],
  ["it is down, and was read as the primary", { entry: DOWN, before: [LISTED, "run_id:r\r\nrole:master"] }, true],
  ["it was the primary, and has been down for ten minutes", { entry: LONG_DOWN, before: AS_PRIMARY }, false],
  [
    "it was the primary, and is silent for nine minutes",
    { entry: { runid: "" }, before: AS_PRIMARY, laterMs: 540_000 },
    true,
  ],
  [
    "it was the primary, and is silent for ten minutes",
    { entry: { runid: "" }, before: AS_PRIMARY, laterMs: 601_000 },
    false,
  ],
  ["it has been down for ten minutes, with TLS", { entry: LONG_DOWN, options: { tls: {} } }, false],
  [
    "it has been down for ten minutes, with a servername",
    { entry: LONG_DOWN, options: tlsOptions("servername=redis.internal") },
    true,
  ],
  [
    "it has been down for ten minutes, with a pin",
    { entry: LONG_DOWN, options: tlsOptions(`fingerprint=${"AB".repeat(32)}`) },
    true,
  ],
  ["two of three Sentinels list it", { listedBy: 2 }, true],
  ["one of three Sentinels lists it", { listedBy: 1 }, false],
  ["one of three Sentinels lists it, with TLS", { listedBy: 1, options: { tls: {} } }, false],
  [
    "it is down, and only INFO named it as the primary",
    { entry: DOWN, before: [PRIMARY, "run_id:p\r\nrole:slave\r\nmaster_host:10.0.0.2\r\nmaster_port:6379"] },
    false,
  ],
])("a listed server's password if %s", async ([, input, expected]) => {
  expect(await mayConnect(input)).toBe(expected);
});

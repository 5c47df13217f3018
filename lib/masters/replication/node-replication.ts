import { systemClock } from "@/lib/engine/redis";
import type { ClientFactory, Connection, Sentinels } from "@/lib/engine/redis/node-api";
import type { Members } from "../cluster/members";
import { OwnConnections } from "../own-connections";
import { ListedServers } from "./listed-servers";
import type { GroupReading, KeyOnServer, Replication } from "./readings";
import { parseServerInfo } from "./server-info";
import type { ServerLog } from "./server-log";
import { listShardGroups } from "./shard-groups";

interface Setup {
  readonly log: ServerLog;
  readonly reads: Connection;
  readonly createClient: ClientFactory;
  readonly sentinels: Sentinels | undefined;
  findAddress(): string;
  findMembers(): Members | undefined;
}

/** Reads the servers behind one node. Only behind Sentinels does that need further connections. */
export class NodeReplication implements Replication {
  readonly #setup: Setup;
  readonly #listed: ListedServers | undefined;

  constructor(setup: Setup) {
    const { sentinels, log } = setup;
    this.#setup = setup;
    const createClient = new OwnConnections().adopt(setup.createClient);
    this.#listed =
      sentinels && new ListedServers({ sentinels, createClient, primary: log, readPrimary: () => this.#readPrimary() });
  }

  list(): readonly GroupReading[] {
    const { log, reads, findAddress, findMembers } = this.#setup;
    const members = findMembers();
    if (members !== undefined) return listShardGroups(members);
    const address = findAddress();
    const info = !reads.isDown && log.address === address ? log.info : null;
    const problem = reads.isDown ? reads.reason : "no reply to INFO";
    const { offsets, onlineAt, failover } = log;
    const isStopped = reads.isDown && reads.cause.code === "not_listening";
    const primary = { address, info, problem: info === null ? problem : null, isStopped };
    return [{ primary, offsets, onlineAt, failover, others: [], ...this.#listed?.list() }];
  }

  async refresh(needsErrors = false, isUrgent = false): Promise<void> {
    await this.#listed?.refresh(needsErrors, isUrgent);
  }

  async readKey(address: string, resource: string): Promise<KeyOnServer | null> {
    return (await this.#listed?.readKey(address, resource)) ?? null;
  }

  setInterval(intervalMs: number | null): void {
    this.#listed?.setInterval(intervalMs);
  }

  async close(): Promise<void> {
    await this.#listed?.close();
  }

  async #readPrimary(): Promise<void> {
    const { log, reads } = this.#setup;
    if (!reads.isUsable) return;
    const sentAt = systemClock.now();
    const reply = await reads.send("INFO");
    if (reply.kind === "answer") log.add(parseServerInfo(String(reply.value), sentAt, systemClock.now()));
  }
}

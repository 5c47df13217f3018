import { findLatestStart, systemClock } from "@/lib/engine/redis";
import type { InfoWatch } from "@/lib/engine/redis/node-api";
import type { Failover, OffsetSample, PrimaryPast, ServerInfo } from "./readings";
import { isPromotedFrom, parseServerInfo } from "./server-info";

/** With a probe each second, the samples date a replica that is up to ten minutes behind. */
const OFFSETS_MAX = 600;
const REPLICAS_MAX = 64;

/** Keeps what the probes of one address show about replication. It sends nothing itself. */
export class ServerLog implements InfoWatch, PrimaryPast {
  info: ServerInfo | null = null;
  offsets: OffsetSample[] = [];
  readonly onlineAt = new Map<string, number>();
  failover: Failover | null = null;
  /** The address of the last reading. Sentinels can change it. */
  address = "";
  readonly #next: InfoWatch;
  readonly #findAddress: () => string;

  constructor(next: InfoWatch, findAddress: () => string) {
    this.#next = next;
    this.#findAddress = findAddress;
  }

  beginReading(isHandshake: boolean): (text: string) => void {
    const passOn = this.#next.beginReading(isHandshake);
    const sentAt = systemClock.now();
    return (text) => {
      this.add(parseServerInfo(text, sentAt, systemClock.now()));
      passOn(text);
    };
  }

  add(info: ServerInfo): void {
    const [before, address] = [this.info, this.#findAddress()];
    if (before !== null && info.sentAt < before.sentAt) return;
    if (before !== null && info.role === "primary") this.#noteFailover(before, info, address);
    if (before?.runId !== info.runId || before.role !== info.role || (info.offset ?? 0) < (before.offset ?? 0))
      this.offsets = [];
    this.info = info;
    this.address = address;
    // A server without replicas needs no samples.
    if (info.offset !== null && (info.replicas?.length || this.offsets.length > 0)) {
      this.offsets.push({ at: info.receivedAt, offset: info.offset });
      if (this.offsets.length > OFFSETS_MAX) this.offsets.shift();
    }
    for (const replica of info.replicas ?? []) {
      // A replica that is called online has offset 0 until it has loaded its copy.
      if (!replica.isOnline || (replica.offset === 0 && info.offset)) continue;
      this.onlineAt.delete(replica.address);
      this.onlineAt.set(replica.address, info.receivedAt);
    }
    for (const oldest of [...this.onlineAt.keys()].slice(0, -REPLICAS_MAX)) this.onlineAt.delete(oldest);
  }

  /** A server that has restarted from its snapshot also has the earlier ID as its former one, but a shorter uptime. */
  #noteFailover(before: ServerInfo, info: ServerInfo, address: string): void {
    const wasRunning = findLatestStart(info.uptimeMs, info.receivedAt) < before.sentAt;
    const isOtherServer = info.runId !== before.runId && wasRunning && isPromotedFrom(info, before);
    const wasReplica = before.role === "replica" && info.runId === before.runId;
    // Sentinels can switch between a server's name and its IP address.
    const hasMoved = address !== this.address && (info.runId === null || info.runId !== before.runId);
    if (hasMoved) this.failover = { at: info.receivedAt, from: this.address, fromRunId: before.runId };
    else if (wasReplica || isOtherServer) this.failover = { at: info.receivedAt, from: before.link?.primary ?? null };
    else return;
    // One of the former primary's replicas is this server.
    this.onlineAt.clear();
  }
}

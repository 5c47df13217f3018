// Asks the Sentinels which servers belong to a primary, and since when it is the primary.

import { systemClock } from "@/lib/engine/redis";
import { addressOf, readSentinelField, type Sentinels, withinLimit } from "@/lib/engine/redis/node-api";
import { isRefusal } from "../refusal";
import type { Listing, SentinelView } from "./readings";
import { parseServerInfo } from "./server-info";

/** A refused command is tried again after this time: each refusal is an entry in the ACL log. */
const REFUSED_AGAIN_MS = 60_000;
const REPLY_MS = 400;

export interface ListedServer extends Listing {
  readonly host: string;
  readonly port: number;
  readonly address: string;
  /** Some Sentinel cannot reach it, so another service may have its address by now. */
  readonly isInDoubt: boolean;
  /** A majority of all Sentinels list it. */
  readonly hasMajority: boolean;
  /** A Sentinel on another machine names a loopback address, which means another server here. */
  readonly isForeignLoopback: boolean;
}

export interface SentinelLists {
  readonly servers: readonly ListedServer[];
  readonly views: readonly SentinelView[];
}

/** What one Sentinel says about a server. */
type Entry = Omit<ListedServer, "hasMajority">;

type Sentinel = ReturnType<Sentinels["listAgreeing"]>[number];

export class SentinelListReader {
  readonly #sentinels: Sentinels;
  readonly #refusedUntil = new Map<string, number>();

  constructor(sentinels: Sentinels) {
    this.#sentinels = sentinels;
  }

  async read(): Promise<SentinelLists> {
    const { name, address: primary } = this.#sentinels;
    const answers = await Promise.all(
      this.#sentinels.listAgreeing().map(async (sentinel) => {
        const [master, replicas, peers, info] = await Promise.all([
          this.#ask(sentinel, "SENTINEL", "MASTER", name),
          this.#ask(sentinel, "SENTINEL", "REPLICAS", name),
          this.#ask(sentinel, "SENTINEL", "SENTINELS", name),
          this.#ask(sentinel, "INFO", "server"),
        ]);
        const entries = Array.isArray(replicas) ? replicas.flatMap((entry) => toListedServer(entry, sentinel)) : [];
        return { sentinel: sentinel.address, entries, views: toView(master, peers, info, primary) };
      }),
    );
    const servers = new Map<string, Entry>();
    for (const entry of answers.flatMap(({ entries }) => entries))
      if (entry.address !== primary) servers.set(entry.address, merge(entry, servers.get(entry.address) ?? entry));
    const listed = [...servers.values()].map((server) => {
      const listing = answers.filter(({ entries }) => entries.some(({ address }) => address === server.address));
      return { ...server, hasMajority: this.#sentinels.isMajority(listing.map(({ sentinel }) => sentinel)) };
    });
    return { servers: listed, views: answers.flatMap(({ views }) => views) };
  }

  /** @returns null without an answer */
  async #ask({ address, send }: Sentinel, command: string, ...words: readonly string[]): Promise<unknown> {
    const id = `${address} ${words[0]}`;
    for (const [each, until] of this.#refusedUntil) if (until < systemClock.now()) this.#refusedUntil.delete(each);
    if (this.#refusedUntil.has(id)) return null;
    const reply = await withinLimit(send(command, ...words), REPLY_MS);
    if (isRefusal(reply)) this.#refusedUntil.set(id, systemClock.now() + REFUSED_AGAIN_MS);
    return reply.kind === "answer" ? reply.value : null;
  }
}

function toListedServer(entry: unknown, sentinel: Sentinel): Entry[] {
  const [host, port] = [readSentinelField(entry, "ip"), Number(readSentinelField(entry, "port"))];
  if (!host || !(port > 0)) return [];
  const flags = readSentinelField(entry, "flags")?.split(",") ?? [];
  const hasFailed = flags.includes("s_down");
  return [
    {
      host,
      port,
      address: addressOf(host, port),
      hasFailed,
      downMs: Number(readSentinelField(entry, "s-down-time") ?? 0),
      isNeverPromoted: readSentinelField(entry, "slave-priority") === "0",
      // A failover or a Sentinel's restart clears the flags of a dead entry for a while, but also its run ID.
      isInDoubt: hasFailed || flags.includes("disconnected") || !readSentinelField(entry, "runid"),
      isForeignLoopback: sentinel.isForeignLoopback(host),
    },
  ];
}

/** A server has failed only if every Sentinel says so. One is enough for a doubt. */
function merge(one: Entry, other: Entry): Entry {
  return {
    ...one,
    hasFailed: one.hasFailed && other.hasFailed,
    downMs: Math.min(one.downMs, other.downMs),
    isNeverPromoted: one.isNeverPromoted || other.isNeverPromoted,
    isInDoubt: one.isInDoubt || other.isInDoubt,
    isForeignLoopback: one.isForeignLoopback || other.isForeignLoopback,
  };
}

function toView(master: unknown, peers: unknown, info: unknown, primary: string): SentinelView[] {
  const field = (name: string): string => readSentinelField(master, name) ?? "";
  if (addressOf(field("ip"), Number(field("port"))) !== primary || field("role-reported-time") === "") return [];
  const now = systemClock.now();
  const { uptimeMs } = parseServerInfo(String(info), now, now);
  const roleSince = now - Number(field("role-reported-time"));
  const startedAt = uptimeMs === null ? null : now - uptimeMs;
  const configEpoch = Number(field("config-epoch"));
  return [{ configEpoch, quorum: Number(field("quorum")), peers: countPeers(peers), roleSince, startedAt }];
}

/** @param others the reply to SENTINEL SENTINELS, which leaves out the Sentinel that was asked */
function countPeers(others: unknown): SentinelView["peers"] {
  if (!Array.isArray(others)) return undefined;
  const reached = others.filter((each) => !/s_down|disconnected/.test(readSentinelField(each, "flags") ?? ""));
  return { known: others.length + 1, reached: reached.length + 1 };
}

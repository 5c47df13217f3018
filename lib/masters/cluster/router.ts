import { Cluster, type Redis, type RedisOptions } from "ioredis";
import { type Argument, type Reply, replyFromError, type Send, withinLimit } from "@/lib/engine/redis/node-api";
import type { Members } from "./members";
import { hashSlot } from "./topology";

const CONNECT_MS = 1000;
/** A silent connection is closed after this time, which settles its commands. */
const SOCKET_TIMEOUT_MS = 5000;
export const REDIRECTION = /^(?:MOVED|ASK|TRYAGAIN) /;

/** Sends commands to a cluster as if it were one server, through ioredis's Cluster client. */
export class Router {
  readonly #members: Members;
  readonly #options: RedisOptions;
  #client: Cluster | null = null;
  #connecting: Promise<unknown> = Promise.resolve();
  #layout = "";

  constructor(members: Members, options: RedisOptions) {
    this.#members = members;
    this.#options = options;
    members.onUpdate(() => this.#update());
  }

  /** For scripts, PUBLISH, PUBSUB NUMSUB, and commands whose first argument is their key. */
  readonly send: Send = async (command, ...args) => {
    await this.#members.ready;
    const name = command.toUpperCase();
    if (name === "PUBSUB") return this.#countSubscribers(args.slice(1));
    if (name === "PUBLISH") return this.#publish(args);
    const slot = hashSlot(args[name.startsWith("EVAL") ? 2 : 0] ?? "");
    const owner = this.#members.findOwner(slot);
    if (owner === undefined) return { kind: "not_sent", reason: `no primary is known for hash slot ${slot}` };
    if (owner.outage !== null) return { kind: "not_sent", reason: `shard ${owner.address}: ${owner.outage}` };
    const client = this.#client;
    const { host, port } = owner.info;
    if (client?.status === "ready" && client.slots[slot]?.[0] === `${host}:${port}`)
      return this.#call(client, command, args);
    // ioredis is still connecting, or would send the command to a primary that was replaced.
    return this.followRedirections(owner.locks.send)(command, ...args);
  };

  /** Sends to one member, and leaves a command whose key has moved to ioredis. A redirected command was not executed. */
  followRedirections(send: Send): Send {
    return async (command, ...args) => {
      const reply = await send(command, ...args);
      if (reply.kind !== "error" || !REDIRECTION.test(reply.reason)) return reply;
      const target = this.#members.findTarget(reply.reason);
      if (target?.info.primaryId) this.#members.redirectsToReplicas += 1;
      if (target?.outage) return reply;
      await this.#connecting;
      return this.#client?.status === "ready" ? this.#call(this.#client, command, args) : reply;
    };
  }

  close(): void {
    this.#client?.disconnect();
  }

  async #call(client: Cluster, command: string, args: readonly Argument[]): Promise<Reply> {
    // The command keeps its case: given `hgetall` in lower case, ioredis would turn the reply into an object.
    const reply = await client
      .callBuffer(command, ...args)
      .then((value): Reply => ({ kind: "answer", value }), replyFromError);
    // The console's own errors are counted for all members together, so any member can report this one.
    if (reply.kind === "error") this.#members.all[0]?.reads.noteServerError(reply.reason.split(" ", 1)[0] ?? "");
    return reply;
  }

  #update(): void {
    const { reachable } = this.#members;
    if (reachable.length === 0) return;
    const layout = reachable.map(({ info }) => `${info.address} ${info.ranges}`).join();
    // A single member redirects nothing, and may announce no address, which ioredis needs.
    if (this.#members.all.length > 1 && (this.#client === null || this.#client.status === "end")) this.#connect();
    else if (this.#client?.status !== "ready") return;
    else if (layout !== this.#layout) this.#client.refreshSlotsCache();
    this.#layout = layout;
  }

  #connect(): void {
    const client = new Cluster(
      this.#members.reachable.map(({ info: { host, port } }) => ({ host, port })),
      {
        redisOptions: { ...this.#options, socketTimeout: SOCKET_TIMEOUT_MS },
        lazyConnect: true,
        enableReadyCheck: false,
        // A command whose reply was lost may have been executed, so it is not sent again.
        retryDelayOnFailover: 0,
        retryDelayOnClusterDown: 0,
        // The next client starts from the members known then.
        clusterRetryStrategy: () => null,
        // Certificates name hosts, not their addresses.
        dnsLookup: (host, done) => done(null, host),
      },
    );
    // The members' own connections report failures.
    const ignore = (): void => {};
    client.on("error", ignore);
    client.on("+node", (node: Redis) => {
      // ioredis does not handle the rejection of its ASKING, which would end the process.
      Reflect.set(node, "asking", () => node.call("asking").catch(ignore));
    });
    // So that a vote does not spend its timeout on connecting.
    client.on("refresh", () => {
      for (const node of client.nodes("master")) if (node.status === "wait") node.connect().catch(ignore);
    });
    this.#client = client;
    this.#connecting = withinLimit(client.connect().catch(ignore), CONNECT_MS);
  }

  /**
   * Sums PUBSUB NUMSUB over all reachable members. Each counts only its own subscribers, and clients also subscribe on
   * replicas.
   */
  async #countSubscribers(channels: readonly Argument[]): Promise<Reply> {
    const replies = await Promise.all(
      this.#members.reachable.map(({ reads }) => reads.send("PUBSUB", "NUMSUB", ...channels)),
    );
    const counts: unknown[][] = [];
    for (const reply of replies) {
      if (reply.kind !== "answer") return reply;
      counts.push([reply.value].flat());
    }
    if (counts.length === 0) return { kind: "not_sent", reason: "no member of the cluster is reachable" };
    const sum = (index: number): number => counts.reduce((total, words) => total + Number(words[2 * index + 1]), 0);
    return { kind: "answer", value: channels.flatMap((channel, index) => [channel, sum(index)]) };
  }

  /**
   * Publishes on one member, and returns the number of subscribers in the whole cluster. The message reaches all
   * members, but the reply of PUBLISH counts the receivers on one only.
   */
  async #publish(args: readonly Argument[]): Promise<Reply> {
    const counted = await this.#countSubscribers(args.slice(0, 1));
    const [member] = this.#members.reachable;
    if (member === undefined) return { kind: "not_sent", reason: "no member of the cluster is reachable" };
    const reply = await member.reads.send("PUBLISH", ...args);
    return reply.kind === "answer" && counted.kind === "answer"
      ? { kind: "answer", value: [counted.value].flat()[1] }
      : reply;
  }
}

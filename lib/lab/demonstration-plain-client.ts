import { randomBytes } from "node:crypto";
// biome-ignore lint/style/noRestrictedImports: this client stands for an application that does not use the engine.
import { Redis } from "ioredis";
import { quorumOf } from "@/lib/engine/core";

const RELEASE = 'if redis.call("get", KEYS[1]) == ARGV[1] then return redis.call("del", KEYS[1]) else return 0 end';

/** Locks with plain SET NX and reports nothing about itself, so only *Identify holders* finds its connection. */
export class PlainClient {
  readonly #nodes: readonly Redis[];
  /** The resource of each token in use. */
  readonly #held = new Map<string, string>();
  #isStopped = false;

  constructor(urls: readonly string[], connectionName: string) {
    const options = {
      connectionName,
      commandTimeout: 1000,
      enableOfflineQueue: false,
      autoResendUnfulfilledCommands: false,
    };
    // A stopped node only costs its vote.
    this.#nodes = urls.map((url) => new Redis(`redis://${new URL(url).host}`, options).on("error", () => {}));
  }

  /** Skips the work without a quorum. */
  async using(resource: string, ttlMs: number, work: () => Promise<void>): Promise<void> {
    if (this.#isStopped) return;
    const token = randomBytes(16).toString("hex");
    this.#held.set(token, resource);
    const votes = await Promise.all(
      this.#nodes.map((node) => node.set(resource, token, "PX", ttlMs, "NX").catch(() => null)),
    );
    if (votes.filter((vote) => vote === "OK").length >= quorumOf(votes.length)) await work();
    await this.#release(resource, token);
  }

  async shutdown(): Promise<void> {
    this.#isStopped = true;
    await Promise.all([...this.#held].map(([token, resource]) => this.#release(resource, token)));
  }

  async #release(resource: string, token: string): Promise<void> {
    await Promise.allSettled(this.#nodes.map((node) => node.eval(RELEASE, 1, resource, token)));
    this.#held.delete(token);
  }
}

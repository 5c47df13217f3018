import type { Socket } from "node:net";
import { Flow } from "@/lib/embedded/flow";
import { type Direction, Link as EmbeddedLink, type Pair } from "@/lib/embedded/link";
import { SeededRandom } from "@/lib/engine/testing";

/** The link of embedded nodes, with the faults that only tests inject. */
export class Link extends EmbeddedLink {
  /** Connections accepted so far, including closed ones. */
  connections = 0;
  readonly #held = new Set<Direction>();
  readonly #lost = new Set<Direction>();
  /** Held on one connection only. */
  #heldOn = { requests: new WeakSet<Pair>(), replies: new WeakSet<Pair>() };
  readonly #withLostBytes = new WeakSet<Pair>();
  readonly #random = new SeededRandom(1);
  #holdsAfterReply = false;
  #delay = { ms: 0, jitterMs: 0 };
  #pendingReset: { readonly direction: Direction; bytesLeft: number } | null = null;
  #rewriteReply = (bytes: Buffer): Buffer => bytes;

  /** @param port by default, the operating system chooses one, which another socket can take while the link is closed */
  static async start(target: number, port = 0): Promise<Link> {
    const link = new Link(port, target);
    await link.listen();
    return link;
  }

  get url(): string {
    return `redis://127.0.0.1:${this.port}`;
  }

  /** Holds bytes until `heal`, on new connections too. */
  hold(direction: Direction | "both"): void {
    for (const each of directions(direction)) this.#held.add(each);
  }

  /** Holds bytes until `heal`; new connections are not affected. */
  holdExisting(direction: Direction): void {
    for (const pair of this.pairs) this.#heldOn[direction].add(pair);
  }

  /** Each connection passes its next reply, then holds the requests that follow. */
  holdRequestsAfterReply(): void {
    this.#holdsAfterReply = true;
  }

  heldBytes(): number {
    return [...this.pairs].flatMap((pair) => pair.flows).reduce((sum, flow) => sum + flow.waitingBytes, 0);
  }

  /** Discards bytes while the sockets stay open. `heal` resets the connections that lost some: TCP never continues after a gap. */
  hole(direction: Direction | "both"): void {
    for (const each of directions(direction)) this.#lost.add(each);
  }

  /** Delays each piece in both directions by `ms`, plus or minus up to `jitterMs`. */
  delay(ms: number, jitterMs = 0): void {
    this.delayRequests(0);
    this.#delay = { ms, jitterMs };
  }

  /** Replaces text in each piece of a reply. */
  replace(pattern: RegExp, text: string): void {
    this.#rewriteReply = (bytes) => Buffer.from(bytes.toString("latin1").replace(pattern, text), "latin1");
  }

  /** Resets all connections at both ends. */
  reset(): void {
    for (const pair of this.pairs) this.end(pair, "resetAndDestroy");
  }

  /** Resets all connections once this many more bytes have passed. */
  resetAfter(direction: Direction, bytes: number): void {
    this.#pendingReset = { direction, bytesLeft: bytes };
  }

  get isResetPending(): boolean {
    return this.#pendingReset !== null;
  }

  /** New connections reach another server, while the open ones stay, as when a name has moved. */
  redirect(port: number): void {
    this.target = port;
  }

  /** Another server takes over the address, as after a failover. */
  retarget(port: number): void {
    this.target = port;
    this.reset();
  }

  /** Closes the client side of all connections. Held requests still reach the node after `heal`. */
  cutClients(): void {
    this.#holdsAfterReply = false;
    for (const pair of this.pairs) pair.client.destroy();
  }

  /** Ends every hold, hole and delay, and delivers what was held. */
  heal(): void {
    this.delay(0);
    this.#held.clear();
    this.#lost.clear();
    this.#holdsAfterReply = false;
    this.#heldOn = { requests: new WeakSet(), replies: new WeakSet() };
    for (const pair of this.pairs) if (this.#withLostBytes.has(pair)) this.end(pair, "resetAndDestroy");
    this.setMode("open");
    this.holdReplies(false);
  }

  protected override accept(client: Socket): void {
    this.connections += 1;
    super.accept(client);
  }

  protected override forward(pair: Pair, direction: Direction, from: Socket, to: Socket): Flow {
    const isReply = direction === "replies";
    const valve = this.createValve(direction);
    const flow = new Flow(from, to, {
      isHeld: () => valve.isHeld() || this.#held.has(direction) || this.#heldOn[direction].has(pair),
      delayMs: () => valve.delayMs() + this.#delay.ms + (2 * this.#random.fraction() - 1) * this.#delay.jitterMs,
      drops: () => {
        if (this.#lost.has(direction)) this.#withLostBytes.add(pair);
        return this.#lost.has(direction);
      },
      rewrite: (bytes) => {
        const reset = this.#pendingReset;
        const passing = reset?.direction === direction ? bytes.subarray(0, reset.bytesLeft) : bytes;
        return isReply ? this.#rewriteReply(valve.rewrite?.(passing) ?? passing) : passing;
      },
    });
    // Runs after the flow has taken the piece.
    from.on("data", (bytes: Buffer) => {
      if (this.#lost.has(direction)) return;
      if (isReply && this.#holdsAfterReply) this.#heldOn.requests.add(pair);
      if (this.#pendingReset?.direction !== direction) return;
      this.#pendingReset.bytesLeft -= bytes.length;
      if (this.#pendingReset.bytesLeft >= 0) return;
      this.#pendingReset = null;
      this.reset();
    });
    return flow;
  }
}

function directions(direction: Direction | "both"): readonly Direction[] {
  return direction === "both" ? ["requests", "replies"] : [direction];
}

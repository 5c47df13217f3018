import type {
  AcquireRequest,
  AcquireVote,
  Clock,
  ExtendRequest,
  ExtendVote,
  Fault,
  FenceReading,
  HealRequest,
  HealVote,
  LockNode,
  NodeId,
  RaiseFenceRequest,
  RaiseFenceVote,
  ReleaseRequest,
  ReleaseVote,
  RestoreFenceRequest,
  RestoreFenceVote,
} from "@/lib/engine/core";
import { SimulatedHandOver } from "./simulated-hand-over";
import type { SimulatedServer } from "./simulated-server";
import type { SimulatedStore } from "./simulated-store";
import type { SimulatedClock } from "./test-clock";

const CLOSED: Fault = { kind: "unreachable", reason: "connection closed" };
const CANCELLED: Fault = { kind: "error", reason: "canceled before its script was sent" };

type Cancellable = Partial<Pick<AcquireRequest, "isCancelled">>;

interface Entry {
  /** Executes the request on the server and stores its vote. */
  readonly execute: (store: SimulatedStore) => void;
  /** Resolves the promise with the stored vote, or with a fault. */
  readonly settle: (fault?: Fault) => void;
  readonly isCancelled: () => boolean;
  isSettled: boolean;
}

interface Link {
  readonly network: SimulatedClock;
  readonly clientClock: Clock;
  readonly roundTripMs: number;
}

/** One client's connection to a simulated server. Like TCP it keeps the order in both directions. */
export class SimulatedNode implements LockNode {
  readonly id: NodeId;
  /** The number of requests sent, by operation. */
  readonly sent = { acquire: 0, extend: 0, heal: 0, release: 0, raiseFence: 0 };
  /** Delivers the notifications that a lock was handed to one of this client's waiters. */
  readonly handOver: SimulatedHandOver;
  readonly #server: SimulatedServer;
  readonly #link: Link;
  /** Milliseconds added each way. */
  #extraMs = 0;
  #lastArrivalAt = 0;
  #lastAnswerAt = 0;
  /** Sent, and not settled yet. */
  readonly #outstanding = new Set<Entry>();
  /** Arrived at the server, and not executed yet. */
  #inbox: Entry[] = [];
  /** The server does not know the script of the first request, and waits for it. The others wait too, or a release would overtake its acquire. */
  #isLoading = false;
  /** True once the client has closed the connection permanently. Requests then vote `unreachable`. */
  isClosed = false;
  /** Releases to be sent again when the server is back, and when their keys have expired. */
  #unconfirmed: { readonly request: ReleaseRequest; readonly until: number }[] = [];
  /** What would arrive while the connection is held. */
  #held: (() => void)[] | null = null;

  constructor(server: SimulatedServer, link: Link) {
    this.id = server.id;
    this.#server = server;
    this.#link = link;
    this.handOver = new SimulatedHandOver({
      now: () => server.now(),
      clientClock: link.clientClock,
      delayMs: () => (this.#held === null ? link.roundTripMs / 2 + this.#extraMs : null),
    });
  }

  acquire(request: AcquireRequest): Promise<AcquireVote> {
    this.sent.acquire += 1;
    return this.send((store) => store.acquire(request), request);
  }

  extend(request: ExtendRequest): Promise<ExtendVote> {
    this.sent.extend += 1;
    return this.send((store) => store.extend(request), request);
  }

  heal(request: HealRequest): Promise<HealVote> {
    this.sent.heal += 1;
    return this.send((store) => store.heal(request), request);
  }

  async release(request: ReleaseRequest): Promise<ReleaseVote> {
    this.sent.release += 1;
    const until = this.#link.network.now() + request.keepTryingForMs;
    const vote = await this.send((store) => store.release(request));
    if (vote.kind === "unreachable" && !this.isClosed) this.#sendLater(request, until);
    return vote;
  }

  raiseFence(request: RaiseFenceRequest): Promise<RaiseFenceVote> {
    this.sent.raiseFence += 1;
    return this.send((store) => store.raiseFence(request), request);
  }

  readFence(): Promise<FenceReading> {
    return this.send((store) => store.readFence());
  }

  restoreFence(request: RestoreFenceRequest): Promise<RestoreFenceVote> {
    return this.send((store) => store.restoreFence(request), request);
  }

  /** The time on the client's clock. */
  now(): number {
    return this.#link.clientClock.now();
  }

  /** Sets an extra delay of `ms` in each direction, replacing the previous one. */
  delay(ms: number): void {
    this.#extraMs = ms;
  }

  /** Holds back all traffic in both directions until `deliver`, without either side noticing. `reset` discards it. */
  hold(): void {
    this.#held ??= [];
  }

  /** Ends `hold`: everything arrives now, in order. */
  deliver(): void {
    const held = this.#held ?? [];
    this.#held = null;
    for (const pass of held) pass();
  }

  /** The connection closes and opens again at once. Requests that were executed keep their effect, but their replies are lost. */
  reset(): void {
    this.#inbox = [];
    this.#isLoading = false;
    if (this.#held !== null) this.#held = [];
    this.handOver.reconnected();
    for (const entry of [...this.#outstanding]) {
      // Prevents that it still arrives.
      this.#outstanding.delete(entry);
      // On the client's clock, since its event loop may be paused.
      this.#link.clientClock.schedule(0, () => entry.settle(CLOSED));
    }
  }

  /** Sends the unconfirmed releases again, unless their keys have expired. The server calls it when it restarts. */
  resume(): void {
    const unconfirmed = this.#unconfirmed;
    this.#unconfirmed = [];
    for (const { request, until } of unconfirmed) {
      const leftMs = until - this.#link.network.now();
      if (leftMs > 0) void this.release({ ...request, keepTryingForMs: leftMs });
    }
  }

  /** Executes the requests that have arrived, unless the server is down, hung or waiting for a script. */
  serve(): void {
    while (this.#server.state === "up" && !this.#isLoading) {
      const entry = this.#inbox[0];
      if (entry === undefined) return;
      if (!this.#server.knowsScripts) {
        this.#isLoading = true;
        this.#answer(() => this.#sendScript(entry));
        return;
      }
      this.#inbox.shift();
      this.#execute(entry);
    }
  }

  #sendLater(request: ReleaseRequest, until: number): void {
    this.#unconfirmed.push({ request, until });
    if (this.#server.state !== "down") this.resume();
  }

  /** Runs `execute` on the server, in order with the other requests. */
  send<Vote>(execute: (store: SimulatedStore) => Vote, request: Cancellable = {}): Promise<Vote | Fault> {
    const isDown = this.isClosed || this.#server.state === "down";
    if (isDown) return Promise.resolve({ kind: "unreachable", reason: "connection refused" });
    return new Promise((resolve) => {
      let answer: Vote | Fault = CLOSED;
      const entry: Entry = {
        execute: (store) => {
          answer = execute(store);
        },
        settle: (fault) => {
          this.#outstanding.delete(entry);
          if (entry.isSettled) return;
          entry.isSettled = true;
          resolve(fault ?? answer);
        },
        isCancelled: () => request.isCancelled?.() ?? false,
        isSettled: false,
      };
      this.#outstanding.add(entry);
      this.#travel(() => {
        this.#inbox.push(entry);
        this.serve();
      }, entry);
    });
  }

  /** The second command of a request whose script the server did not know. */
  #sendScript(entry: Entry): void {
    if (!this.#outstanding.has(entry)) return;
    if (entry.isCancelled()) {
      entry.settle(CANCELLED);
      this.#inbox = this.#inbox.filter((other) => other !== entry);
      this.#isLoading = false;
      this.serve();
      return;
    }
    this.#travel(() => this.#loadScript(), entry);
  }

  #loadScript(): void {
    this.#isLoading = false;
    this.#server.learnScripts();
    this.serve();
  }

  #execute(entry: Entry): void {
    entry.execute(this.#server.store);
    this.#answer(() => entry.settle());
  }

  /** To the server, after everything sent earlier. Lost if the connection closes in between. */
  #travel(arrive: () => void, entry: Entry): void {
    const { network, roundTripMs } = this.#link;
    this.#lastArrivalAt = Math.max(this.#lastArrivalAt, network.now() + roundTripMs / 2 + this.#extraMs);
    const pass = (): void => {
      if (this.#held !== null) this.#held.push(pass);
      else if (this.#outstanding.has(entry)) arrive();
    };
    // Quietly: no promise settles when a request arrives at the server.
    network.scheduleQuietly(this.#lastArrivalAt - network.now(), pass);
  }

  /** To the client, on its own clock. */
  #answer(arrive: () => void): void {
    const { clientClock, roundTripMs } = this.#link;
    this.#lastAnswerAt = Math.max(this.#lastAnswerAt, clientClock.now() + roundTripMs / 2 + this.#extraMs);
    const pass = (): void => {
      if (this.#held !== null) this.#held.push(() => clientClock.schedule(0, pass));
      else arrive();
    };
    clientClock.schedule(this.#lastAnswerAt - clientClock.now(), pass);
  }
}

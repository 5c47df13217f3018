// Gives a simulated master the MONITOR, the CLIENT LIST and the subscribers of a recording.

import type { CallListener, ChangeListener, Master, TracedServer, WatchEnd } from "@/lib/masters";
import { READ } from "@/lib/masters/lua/scripts.generated";
import { ClientList } from "@/lib/masters/trace/client-list";
import { CallReader } from "@/lib/trace/parse/calls";
import { CONNECTION_NAME } from "@/lib/trace/parse/own-commands";
import type { Simulation } from "../scorecard/simulation";
import type { ClientConnection, RecordedCall, Words } from "./traced-recording";

/** `own`: each process has its own IP address. `shared`: all have the same. */
export type Addresses = "own" | "shared";

const PROBE_EVERY_MS = 1000;
const FIRST_PORT = 20_000;

/** Times are those of the simulation's wall clock. */
interface Client {
  readonly id: number;
  readonly address: string;
  readonly name: string;
  readonly openedAt: number;
  readonly closedAt: number;
  readonly channels: Set<string>;
  usedAt: number;
  command: string;
}

interface Traffic {
  readonly startedAt: number;
  readonly connections: readonly ClientConnection[];
  readonly addresses: Addresses;
  /** How long a line of MONITOR takes to reach the console. Tracking messages take no time. */
  readonly traceDelayMs: number;
}

export class ReplayedServer {
  readonly #simulation: Simulation;
  readonly #traceDelayMs: number;
  readonly #clients: readonly Client[];
  readonly #console: Client;
  readonly #readers = new Set<CallReader>();

  constructor(simulation: Simulation, { startedAt, connections, addresses, traceDelayMs }: Traffic) {
    this.#simulation = simulation;
    this.#traceDelayMs = traceDelayMs;
    const own = { host: 0, name: CONNECTION_NAME, openedAtMs: -60_000, closedAtMs: null };
    this.#clients = [...connections, own].map(({ host, name, openedAtMs, closedAtMs }, index) => ({
      id: index + 1,
      address: `10.77.0.${addresses === "own" ? host + 1 : 1}:${FIRST_PORT + index}`,
      name,
      openedAt: startedAt + openedAtMs,
      closedAt: startedAt + (closedAtMs ?? Number.POSITIVE_INFINITY),
      channels: new Set(),
      usedAt: startedAt + openedAtMs,
      command: "NULL",
    }));
    this.#console = this.#clients.at(-1) as Client;
    for (const master of simulation.masters) this.#extend(master, `${master.id} ${master.runId}`);
    this.#probe();
  }

  /** By the index of the connection. */
  listAddresses(): string[] {
    return this.#clients.map(({ address }) => address);
  }

  receive([, connection, command, ...inner]: RecordedCall): void {
    const client = this.#clients[connection] as Client;
    const [name, ...args] = command;
    if (name === "subscribe") for (const channel of args) client.channels.add(channel);
    if (name === "unsubscribe")
      for (const channel of args.length > 0 ? args : [...client.channels]) client.channels.delete(channel);
    this.#run(client, command, inner);
  }

  #extend(master: Master, id: string): void {
    const [read, waiters, follow] = [master.read.bind(master), master.waiters.bind(master), master.follow.bind(master)];
    const server: TracedServer = {
      id,
      isDown: false,
      epoch: 0,
      watch: (listener, signal) => this.#watch(listener, signal),
      listClients: async () => this.#listClients(),
      readTimeoutMs: async () => 0,
    };
    Object.assign(master, {
      listTracedServers: () => [server],
      follow: (prefixes, listener) => follow(prefixes, mergeChanges(listener)),
      // A trace also shows the console's own commands, which tell how far it has got.
      read: (...args) => {
        this.#run(this.#console, ["evalsha", READ.sha, "0"], [["time"]]);
        return read(...args);
      },
      waiters: async (source) => {
        const answer = await waiters(source);
        if (answer.kind !== "waiters" || source.kind !== "subscribers") return answer;
        return { ...answer, count: this.#listOpen().filter(({ channels }) => channels.has(source.channel)).length };
      },
    } satisfies Partial<Master>);
  }

  #probe(): void {
    this.#run(this.#console, ["info"]);
    this.#simulation.clock.schedule(PROBE_EVERY_MS, () => this.#probe());
  }

  #run(client: Client, command: Words, inner: readonly Words[] = []): void {
    const { clock } = this.#simulation;
    const at = this.#simulation.wallClock();
    client.usedAt = at;
    client.command = command[0] === "client" ? `client|${command[1]?.toLowerCase()}` : command[0];
    const toLine = (source: string, words: Words) => ({
      head: `+${(at / 1000).toFixed(6)} [0 ${source}] `,
      words,
      bytes: 0,
    });
    for (const reader of this.#readers)
      clock.schedule(this.#traceDelayMs, () => {
        if (!this.#readers.has(reader)) return;
        reader.add(toLine(client.address, command), clock.now());
        for (const words of inner) reader.add(toLine("lua", words), clock.now());
        reader.end();
      });
  }

  #watch(listener: CallListener, signal: AbortSignal): Promise<WatchEnd> {
    const reader = new CallReader(0, (call) => listener.called(call, this.#traceDelayMs));
    reader.ownAddresses = new Set([this.#console.address]);
    this.#readers.add(reader);
    listener.started();
    return new Promise((resolve) =>
      signal.addEventListener("abort", () => {
        this.#readers.delete(reader);
        listener.ended();
        resolve({ kind: "disconnected", reason: "the connection was closed" });
      }),
    );
  }

  #listOpen(): Client[] {
    const now = this.#simulation.wallClock();
    return this.#clients.filter(({ openedAt, closedAt }) => openedAt <= now && now < closedAt);
  }

  #listClients(): ClientList {
    const secondsSince = (at: number): number =>
      Math.floor(this.#simulation.wallClock() / 1000) - Math.floor(at / 1000);
    const lines = this.#listOpen().map(
      ({ id, address, name, openedAt, usedAt, channels, command }) =>
        `id=${id} addr=${address} name=${name} age=${secondsSince(openedAt)} idle=${secondsSince(usedAt)} flags=${channels.size > 0 ? "P" : "N"} db=0 sub=${channels.size} cmd=${command}`,
    );
    return new ClientList(lines.join("\n"));
  }
}

/** A server sends one tracking message for all writes of a script. */
export function mergeChanges(listener: ChangeListener): ChangeListener {
  const keys = new Set<string>();
  const send = (): void => {
    const changed = [...keys];
    keys.clear();
    listener.changed(changed);
  };
  return {
    ...listener,
    changed(changed) {
      if (keys.size === 0) queueMicrotask(send);
      for (const key of changed ?? []) keys.add(key);
    },
  };
}

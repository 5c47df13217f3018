// The connections of one server and their calls, from MONITOR and CLIENT LIST. Times are epoch milliseconds.

import { once } from "node:events";
import { connect } from "node:net";
import { ClientList } from "@/lib/masters/trace/client-list";
import { type Call, CallReader } from "@/lib/trace/parse/calls";
import { MonitorLines } from "@/lib/trace/parse/monitor-lines";
import { READING_SCRIPTS } from "@/lib/trace/parse/own-commands";
import { concernsLock, type Words } from "../../../support/frameworks/traced-recording";
import type { TestServer } from "../../../support/servers/redis-server";
import { sleep } from "../support/bench";
import type { KeyTest } from "./observer";
import type { Processes } from "./processes";
import { findSocketOwners } from "./sockets";

const LIST_EVERY_MS = 100;
/** These change the state of a connection, so each is kept as it was. */
const STATEFUL = /^(multi|exec|discard|hello|client|select|[ps]?(un)?subscribe)$/;
/** Of the other commands that concern no lock, one a second is kept for each connection and name. */
const ORDINARY_EVERY_MS = 1000;

export interface Connection {
  readonly address: string;
  readonly openedAt: number;
  closedAt: number | null;
  name: string;
  /** Null unless it is known to be an application's. */
  processes: Processes | null;
  pid: number | null;
  host: number;
}

export interface KeptCall {
  readonly at: number;
  readonly connection: Connection;
  /** The command, then those that its script ran. */
  readonly commands: readonly [Words, ...Words[]];
}

export class Recorder {
  readonly connections: Connection[] = [];
  readonly calls: KeptCall[] = [];
  readonly #server: TestServer;
  readonly #applications: readonly Processes[];
  readonly #isLock: KeyTest;
  /** By address. A line of MONITOR can arrive after its connection has been found closed. */
  readonly #latest = new Map<string, Connection>();
  readonly #unidentified: Connection[] = [];
  /** By name, the first ordinary command, which stands for all later ones. */
  readonly #examples = new Map<string, KeptCall["commands"]>();
  readonly #keptAt = new Map<string, number>();

  constructor(server: TestServer, applications: readonly Processes[], isLock: KeyTest) {
    this.#server = server;
    this.#applications = applications;
    this.#isLock = isLock;
  }

  /** @returns stops it */
  async start(): Promise<() => void> {
    const lines = new MonitorLines();
    const reader = new CallReader(0, (call) => this.#add(call));
    const socket = connect(this.#server.port, "127.0.0.1");
    // An interrupt ends the server first.
    socket.on("error", () => socket.destroy());
    socket.on("data", (chunk: Buffer) => {
      for (const line of lines.read(chunk)) reader.add(line, performance.now());
    });
    socket.write("MONITOR\r\n");
    await once(socket, "data");
    const follow = async (): Promise<void> => {
      for (; !socket.destroyed; await sleep(LIST_EVERY_MS)) await this.#listClients();
    };
    follow().catch((error) => socket.destroyed || console.error(error));
    return () => socket.destroy();
  }

  #add({ name, args, inner, address, serverAt }: Call): void {
    if (name === "evalsha" && READING_SCRIPTS.has(args[0] ?? "")) return;
    const at = Math.floor(serverAt);
    const connection = this.#findOrOpen(address, at);
    const commands: KeptCall["commands"] = [[name, ...args], ...inner.map((each): Words => [each.name, ...each.args])];
    if (STATEFUL.test(name) || commands.some((words) => words.some((word) => concernsLock(word, this.#isLock)))) {
      this.calls.push({ at, connection, commands });
      return;
    }
    if (at - (this.#keptAt.get(`${address} ${name}`) ?? 0) < ORDINARY_EVERY_MS) return;
    this.#keptAt.set(`${address} ${name}`, at);
    const example = this.#examples.get(name) ?? commands;
    this.#examples.set(name, example);
    this.calls.push({ at, connection, commands: example });
  }

  async #listClients(): Promise<void> {
    const sentAt = Date.now();
    const clients = new ClientList(String(await this.#server.client.client("LIST")));
    for (const address of [...clients.listAddresses(), ...clients.listConsoleAddresses()])
      this.#findOrOpen(address, sentAt).name = clients.find(address)?.name ?? "";
    for (const connection of this.#latest.values())
      if (connection.closedAt === null && connection.openedAt < sentAt && !clients.find(connection.address))
        connection.closedAt = sentAt + 1;
    if (this.#unidentified.length === 0) return;
    const owners = findSocketOwners();
    for (const connection of this.#unidentified.splice(0)) {
      const owner = owners.get(connection.address);
      for (const processes of this.#applications) {
        const found = owner && processes.identify(owner);
        if (found) Object.assign(connection, { ...found, processes });
      }
    }
  }

  #findOrOpen(address: string, at: number): Connection {
    const known = this.#latest.get(address);
    if (known !== undefined && at <= (known.closedAt ?? at)) return known;
    const connection = { address, openedAt: at, closedAt: null, name: "", processes: null, pid: null, host: 0 };
    this.#latest.set(address, connection);
    this.connections.push(connection);
    this.#unidentified.push(connection);
    return connection;
  }
}

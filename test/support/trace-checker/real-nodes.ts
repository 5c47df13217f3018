// Runs the programs' commands on real servers, and records what MONITOR prints for them.

import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import type { TestServer } from "../servers/redis-server";
import { until } from "../until";
import type { Attempt, Reply, Sent, World } from "./clients";
import type { Program } from "./program";

/** The simulation has no commands that set up a connection. */
const SET_UP = /^\S+ \S+ "(SELECT|CLIENT)"/;
const LAST_WORD = "end-of-program";

/** A client's command, with what the server made of it. Times are Unix times in ms. */
export interface RealCommand {
  readonly address: string;
  readonly database: number;
  readonly words: readonly string[];
  readonly attempt: Attempt | null;
  readonly reply: Reply;
  /** The server ran the command between these times. The second is that of its last line. */
  readonly writtenAt: number;
  readonly printedAt: number;
  /** Its line and those of its script, without their times. */
  readonly lines: readonly string[];
}

/** A connection for one command at a time. ioredis cannot choose its local address, and parses MONITOR's lines. */
async function openConnection(socket: Socket) {
  await once(socket, "connect");
  const lines = createInterface({ input: socket, crlfDelay: Number.POSITIVE_INFINITY })[Symbol.asyncIterator]();
  const readLine = async (): Promise<string> => {
    const { done, value } = await lines.next();
    if (done) throw new Error("the connection was closed");
    return value;
  };
  const call = async (...words: string[]): Promise<Reply> => {
    socket.write(`*${words.length}\r\n${words.map((word) => `$${word.length}\r\n${word}\r\n`).join("")}`);
    const line = await readLine();
    if (line.startsWith("-")) throw new Error(line);
    if (line.startsWith("$")) return line === "$-1" ? null : readLine();
    return line.startsWith(":") ? Number(line.slice(1)) : line.slice(1);
  };
  return { address: `${socket.localAddress}:${socket.localPort}`, call, readLine };
}

type Connection = Awaited<ReturnType<typeof openConnection>>;

export class RealNodes implements World {
  /** From a client's call until it had the reply. It includes every stall of a server or of this process. */
  longestRoundTripMs = 0;
  readonly #program: Program;
  readonly #servers: readonly TestServer[];
  readonly #sockets: Socket[] = [];
  readonly #monitors: Connection[] = [];
  readonly #connections = new Map<string, Connection>();
  /** By node. */
  readonly #answered: Omit<RealCommand, "printedAt" | "lines">[][];
  #origin = 0;

  constructor(program: Program, servers: readonly TestServer[]) {
    this.#program = program;
    this.#servers = servers;
    this.#answered = servers.map(() => []);
  }

  async startRecording(): Promise<void> {
    for (const [node, { client }] of this.#servers.entries()) {
      // Protected mode admits only 127.0.0.1. The servers listen on that address alone.
      await client.config("SET", "protected-mode", "no");
      const monitor = await this.#open(node, "127.0.0.1");
      await monitor.call("MONITOR");
      this.#monitors.push(monitor);
    }
  }

  /** Waits until every node has a MONITOR besides that of the recording. */
  async untilTraced(): Promise<void> {
    for (const { client } of this.#servers)
      await until(async () => String(await client.client("LIST")).match(/flags=O/g)?.length === 2, "the trace");
  }

  startClock(): void {
    this.#origin = performance.now();
  }

  now(): number {
    return performance.now() - this.#origin;
  }

  sleep(ms: number): Promise<void> {
    return sleep(Math.max(0, ms));
  }

  async send(node: number, sent: Sent, words: readonly string[]): Promise<Reply> {
    const sentAt = this.now();
    const delayMs = this.#program.delaysMs[node] ?? 0;
    const { database = 0 } = this.#program.clients[sent.client] ?? {};
    const [{ address, call }] = await Promise.all([this.#connect(node, sent), sleep(delayMs)]);
    const writtenAt = Date.now();
    const reply = await call(...words).catch((error: Error) => {
      // The simulation answers the bystander's invalid command with null.
      if (sent.attempt === null && error.message.startsWith("-ERR")) return null;
      throw error;
    });
    this.#answered[node]?.push({ address, database, words, attempt: sent.attempt, reply, writtenAt });
    await sleep(delayMs);
    this.longestRoundTripMs = Math.max(this.longestRoundTripMs, this.now() - sentAt);
    return reply;
  }

  /** Ends the recording of a node. @returns the clients' commands, in the order in which the node ran them */
  async listCommands(node: number): Promise<RealCommand[]> {
    const { readLine } = this.#monitors[node] as Connection;
    await this.#servers[node]?.client.echo(LAST_WORD);
    const printed: { address: string; printedAt: number; lines: string[] }[] = [];
    for (let line = await readLine(); !line.includes(LAST_WORD); line = await readLine()) {
      const [, seconds, text = "", address = ""] = /^\+(\d+\.\d{6}) (\[\d+ (\S+)\] .*)$/.exec(line) ?? [];
      if (seconds === undefined) throw new Error(`not a line of MONITOR: ${line}`);
      const script = address === "lua" ? printed.pop() : undefined;
      const lines = [...(script?.lines ?? []), text];
      printed.push({ address: script?.address ?? address, printedAt: 1000 * Number(seconds), lines });
    }
    const unmatched = [...(this.#answered[node] ?? [])];
    const commands = printed
      .filter(({ address, lines }) => !address.startsWith("127.0.0.1:") && !SET_UP.test(lines[0] ?? ""))
      .map((each) => {
        const index = unmatched.findIndex(({ address }) => address === each.address);
        const [answered] = index < 0 ? [] : unmatched.splice(index, 1);
        if (answered === undefined) throw new Error(`no client sent ${each.lines[0]}`);
        return { ...answered, ...each };
      });
    if (unmatched.length > 0) throw new Error(`MONITOR did not print ${unmatched[0]?.words.join(" ")}`);
    return commands;
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #open(node: number, localAddress: string): Promise<Connection> {
    const { port } = this.#servers[node] as TestServer;
    const socket = connect({ host: "127.0.0.1", port, localAddress, noDelay: true });
    this.#sockets.push(socket);
    return openConnection(socket);
  }

  /** A connection stays open, since the simulation's CLIENT LIST has the name of every connection. */
  async #connect(node: number, sent: Sent): Promise<Connection> {
    const id = `${sent.client} ${sent.connection} ${node}`;
    const known = this.#connections.get(id);
    if (known !== undefined) return known;
    const { host = "127.0.0.99", name = null, database = 0 } = this.#program.clients[sent.client] ?? {};
    const connection = await this.#open(node, host);
    if (name !== null) await connection.call("CLIENT", "SETNAME", name);
    if (database !== 0) await connection.call("SELECT", String(database));
    this.#connections.set(id, connection);
    return connection;
  }
}

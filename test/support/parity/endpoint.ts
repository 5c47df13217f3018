import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { freePort } from "../servers/redis-server";

const CROSSSLOT = `return redis.error_reply("CROSSSLOT Keys in request don't hash to the same slot")`;

/** A provider's address in front of a test server. */
export class Endpoint {
  port = 0;
  /** Where new connections go. Open connections stay with their server. */
  targetPort: number;
  roundTripMs = 0;
  /** Rejects scripts whose keys have different hash tags, as a sharded server does. */
  isSharded = false;
  /** Names of the commands that clients sent. */
  readonly commands: string[] = [];
  readonly connections = new Set<Socket>();
  readonly #server = createServer({ noDelay: true }, (socket) => this.#forward(socket));

  constructor(targetPort: number) {
    this.targetPort = targetPort;
  }

  async listen(): Promise<void> {
    this.port = await freePort();
    await once(this.#server.listen(this.port, "127.0.0.1"), "listening");
  }

  close(): void {
    this.#server.close();
    for (const socket of this.connections) socket.destroy();
  }

  #forward(client: Socket): void {
    const server = connect({ host: "127.0.0.1", port: this.targetPort, noDelay: true });
    const close = (): void => {
      this.connections.delete(client);
      client.destroy();
      server.destroy();
    };
    this.connections.add(client);
    for (const socket of [client, server]) socket.on("error", close).on("close", close);
    server.pipe(client);
    let pending = "";
    client.setEncoding("latin1").on("data", (text: string) => {
      pending += text;
      for (let command = parse(pending); command !== null; command = parse(pending)) {
        pending = pending.slice(command.length);
        this.commands.push(command.args[0] ?? "");
        const args = this.isSharded && crossesSlots(command.args) ? ["EVAL", CROSSSLOT, "0"] : command.args;
        const encoded = `*${args.length}\r\n${args.map((arg) => `$${arg.length}\r\n${arg}\r\n`).join("")}`;
        setTimeout(() => server.write(encoded, "latin1"), this.roundTripMs);
      }
    });
  }
}

/** The first RESP command in `text`, or null while it is incomplete. */
function parse(text: string): { readonly args: string[]; readonly length: number } | null {
  const header = /^\*(\d+)\r\n/.exec(text);
  if (header === null) return null;
  const args: string[] = [];
  let length = header[0].length;
  while (args.length < Number(header[1])) {
    const size = /^\$(\d+)\r\n/.exec(text.slice(length));
    if (size === null) return null;
    const start = length + size[0].length;
    length = start + Number(size[1]) + 2;
    if (length > text.length) return null;
    args.push(text.slice(start, length - 2));
  }
  return { args, length };
}

function crossesSlots([name = "", , count, ...rest]: readonly string[]): boolean {
  if (!/^eval/i.test(name)) return false;
  return new Set(rest.slice(0, Number(count)).map((key) => /\{(.*?)\}/.exec(key)?.[1] || key)).size > 1;
}

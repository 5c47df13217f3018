import { CONNECTION_NAME, copyText } from "@/lib/trace/effect";

/** One line of CLIENT LIST. The server counts both times in whole seconds. */
export interface ListedClient {
  readonly id: string;
  readonly name: string | null;
  readonly library: string | null;
  readonly ageMs: number;
  readonly idleMs: number;
  /** Its last command was PING, which pools send over idle connections. */
  readonly wasPinged: boolean;
}

const NAME_LENGTH_MAX = 200;

/** The reply to CLIENT LIST. A line is parsed only when it is asked for, since there may be tens of thousands. */
export class ClientList {
  /** The size of the reply. */
  readonly bytes: number;
  readonly #clients = new Map<string, string | ListedClient>();
  readonly #consoleAddresses = new Set<string>();

  /** @param ownAddresses of this console's connections, which may have no name */
  constructor(reply: string, ownAddresses: Pick<ReadonlySet<string>, "has"> = new Set()) {
    this.bytes = reply.length;
    for (const line of reply.split("\n")) {
      const address = readField(line, "addr");
      if (address === "") continue;
      this.#clients.set(address, line);
      if (ownAddresses.has(address) || readField(line, "name") === CONNECTION_NAME) this.#consoleAddresses.add(address);
    }
  }

  get size(): number {
    return this.#clients.size;
  }

  /** The addresses of all connections except those of consoles. */
  listAddresses(): Iterable<string> {
    return [...this.#clients.keys()].filter((address) => !this.#consoleAddresses.has(address));
  }

  listConsoleAddresses(): Iterable<string> {
    return this.#consoleAddresses;
  }

  find(address: string): ListedClient | undefined {
    const found = this.#clients.get(address);
    if (typeof found !== "string") return found;
    const client = parseClient(found);
    this.#clients.set(address, client);
    return client;
  }
}

function parseClient(line: string): ListedClient {
  const readText = (name: string): string =>
    copyText(
      readField(line, name)
        .slice(0, NAME_LENGTH_MAX)
        .replace(/[^!-~]/g, "?"),
    );
  const readMs = (name: string): number => 1000 * Number(/^\d{1,12}$/.exec(readField(line, name))?.[0] ?? 0);
  return {
    id: readText("id"),
    name: readText("name") || null,
    library: `${readText("lib-name")} ${readText("lib-ver")}`.trim() || null,
    ageMs: readMs("age"),
    idleMs: readMs("idle"),
    wasPinged: readField(line, "cmd") === "ping",
  };
}

/** The value of `name=` in a line of CLIENT LIST, where no value contains a space; empty if the field is missing. */
function readField(line: string, name: string): string {
  const at = line.startsWith(`${name}=`) ? 0 : line.indexOf(` ${name}=`) + 1 || line.length;
  const end = line.indexOf(" ", at);
  return line.slice(at + name.length + 1, end < 0 ? undefined : end).trimEnd();
}

// Follows a traced key in the server's other databases, where a client with a wrong setting may lock it.

import { CallReader, readDatabase } from "../parse/calls";
import type { MonitorLine } from "../parse/monitor-lines";
import type { LockCommands } from "./lock-commands";
import { printKey, Traffic } from "./traffic";

const DATABASES_MAX = 8;

/** What a trace saw of its key in one database of one server. */
export interface DatabaseCommands {
  /** Null for the configured database. */
  readonly database: number | null;
  readonly commands: Pick<LockCommands, "list" | "omitted" | "start">;
  /** The Unix time on the server's clock from which the commands' times count; null before its first line. */
  readonly origin: number | null;
}

export class OtherDatabases {
  readonly #resource: string;
  readonly #key: string;
  readonly #own: number;
  readonly #followed = new Map<number, { readonly reader: CallReader; readonly traffic: Traffic }>();

  constructor(resource: string, ownDatabase: number) {
    this.#resource = resource;
    this.#key = printKey(resource);
    this.#own = ownDatabase;
  }

  add(line: MonitorLine, receivedAt: number): void {
    const database = line.words.includes(this.#key) ? readDatabase(line) : null;
    const isNew = database !== null && database !== this.#own && !this.#followed.has(database);
    if (isNew && this.#followed.size < DATABASES_MAX) {
      const reader = new CallReader(database, (call) => traffic.add(call));
      reader.followsEveryScript = true;
      const context = { readBefore: () => undefined, showsScripts: () => true };
      const traffic = new Traffic(this.#resource, context);
      this.#followed.set(database, { reader, traffic });
    }
    for (const { reader } of this.#followed.values()) reader.add(line, receivedAt);
  }

  /** @param durationMs given once the trace has ended */
  list(durationMs?: number): DatabaseCommands[] {
    return [...this.#followed].flatMap(([database, { reader, traffic }]) =>
      traffic.list().map(({ trace }) => {
        if (durationMs !== undefined) reader.end();
        const { lockCommands } =
          durationMs === undefined ? trace.listSoFar() : trace.summarize(null, false, durationMs);
        return { database, commands: lockCommands, origin: reader.origin };
      }),
    );
  }
}

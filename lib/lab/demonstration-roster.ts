import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import * as z from "zod";
import type { IsRetired } from "@/lib/contract";

/** A run starts one more process with each crash, so the latest of each name are kept. */
const PER_NAME_MAX = 100;

const entriesSchema = z.array(z.object({ name: z.string(), pid: z.number(), isRetired: z.boolean() }));
type Entries = z.infer<typeof entriesSchema>;

/**
 * Remembers the processes of the demonstration across restarts. Their names are not enough: an application may use the same.
 * A file that cannot be read or written is no error, since the issues of these processes also end by themselves.
 */
export class DemonstrationRoster {
  readonly #path: string;
  #entries: Entries;

  constructor(dataDir: string) {
    this.#path = join(dataDir, "demonstration.json");
    try {
      this.#entries = entriesSchema.parse(JSON.parse(readFileSync(this.#path, "utf8")));
    } catch {
      this.#entries = [];
    }
  }

  /** The latest entry decides, because PIDs repeat in a container. */
  readonly isRetired: IsRetired = (client) =>
    this.#entries.findLast(({ name, pid }) => pid === client?.pid && name === client.name)?.isRetired === true;

  add(name: string, pid: number): void {
    const oldest = this.#entries.filter((entry) => entry.name === name).at(-PER_NAME_MAX);
    this.#save([...this.#entries.filter((entry) => entry !== oldest), { name, pid, isRetired: false }]);
  }

  retireAll(): void {
    if (this.#entries.some(({ isRetired }) => !isRetired))
      this.#save(this.#entries.map((entry) => ({ ...entry, isRetired: true })));
  }

  #save(entries: Entries): void {
    this.#entries = entries;
    try {
      writeFileSync(this.#path, JSON.stringify(entries), { mode: 0o600 });
    } catch {
      // The entries still apply until the console stops.
    }
  }
}

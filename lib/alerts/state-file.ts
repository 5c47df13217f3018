import { randomUUID } from "node:crypto";
import { readFileSync } from "node:fs";
import { mkdir, rename, rm, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import * as z from "zod";
import { readState } from "./state";

const copySchema = z.object({
  /** Missing in files of earlier versions. */
  database: z.string().optional(),
  /** The row as it was last read or written; null if none is known. */
  stored: z.string().nullable(),
  /** The state that continued from `stored` and could not be written. */
  unwritten: z.string().nullable(),
});

export type StateCopy = Readonly<Omit<z.infer<typeof copySchema>, "database">>;

export interface StateFileOptions {
  readonly path: string;
  /** Identifies the database, without credentials. Another database's silences and messages must not apply. */
  readonly database: string;
}

/** A local copy of the alert state, so that a console that restarts without its database knows the silences and what was sent. */
export class StateFile {
  readonly #path: string;
  readonly #database: string;
  readonly #onFailure: (error: unknown) => void;
  #savedContent: string | null = null;
  #isFailing = false;

  constructor({ path, database }: StateFileOptions, onFailure: (error: unknown) => void) {
    this.#path = path;
    this.#database = database;
    this.#onFailure = onFailure;
  }

  /** @returns null if the file is missing, damaged or from another database */
  load(): StateCopy | null {
    try {
      const { database, ...copy } = copySchema.parse(JSON.parse(readFileSync(this.#path, "utf8")));
      if (database !== undefined && database !== this.#database)
        throw new Error(`${this.#path} is ignored and will be replaced: it belongs to the database ${database}.`);
      const content = describeContent(copy);
      // Otherwise the next save adds the database.
      if (database !== undefined) this.#savedContent = content;
      return copy;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ENOENT") this.#onFailure(error);
      return null;
    }
  }

  /** A failure is reported once and not thrown: alerts also work without the file. */
  async save(copy: StateCopy): Promise<void> {
    const content = describeContent(copy);
    if (content === this.#savedContent) return;
    const temporary = `${this.#path}.${randomUUID()}`;
    try {
      await mkdir(dirname(this.#path), { recursive: true });
      await writeFile(temporary, JSON.stringify({ database: this.#database, ...copy }), { mode: 0o600 });
      await rename(temporary, this.#path);
      this.#savedContent = content;
      this.#isFailing = false;
    } catch (error) {
      if (!this.#isFailing) this.#onFailure(error);
      this.#isFailing = true;
      await rm(temporary, { force: true }).catch(() => undefined);
    }
  }
}

/** Leaves out the leader's heartbeat, which alone is not worth a write. @throws if a state is invalid */
function describeContent({ stored, unwritten }: StateCopy): string {
  return JSON.stringify([stored, unwritten].map((text) => (text === null ? null : { ...readState(text), beat: 0 })));
}

import type { AuditEntry } from "@/lib/contract";
import type { Store } from "@/lib/database";
import { entryOf } from "@/lib/database";
import type { Clock } from "@/lib/engine/core";

/** The pause between two polls. */
const PAUSE_MS = 1000;
/** How long a row may still appear below the highest `seq`. PostgreSQL numbers a row before its transaction commits. */
const LATE_MS = 10_000;
/** The most entries that one poll reads. */
const ENTRIES_MAX = 1000;

/**
 * Reports outcomes that others write into the store: consoles that share a database, and the command line.
 *
 * It polls the newest rows every second. PostgreSQL's `LISTEN` would need a connection of its own, and does not work
 * through a connection pool.
 *
 * @param onAction gets each outcome once, with its cluster
 * @param ended stops the polling
 */
export function followActions(
  store: Store,
  clock: Clock,
  onAction: (entry: AuditEntry, cluster: string) => void,
  ended: AbortSignal,
): void {
  const reader = new OutcomePoller(store);
  const readOn = async (): Promise<void> => {
    for (const { entry, cluster } of await reader.read(clock.now())) onAction(entry, cluster);
  };
  const next = (): void => {
    if (!ended.aborted) clock.schedule(PAUSE_MS, begin);
  };
  // A database failure is reported by the next action and by `/readyz`. Polling then continues where it stopped.
  const begin = (): void => void readOn().then(next, next);
  begin();
}

/**
 * Reads each new outcome of other processes once. Its cursor `#from` stays `LATE_MS` behind the highest `seq`, so that
 * rows that commit late are still found.
 */
class OutcomePoller {
  readonly #store: Store;
  /** The highest `seq` at each poll of the last `LATE_MS`, oldest first. */
  readonly #highest: { readonly at: number; readonly seq: number }[] = [];
  /** The `seq` of each entry above `#from` that was reported. */
  readonly #reported = new Set<number>();
  #from: number | null = null;

  constructor(store: Store) {
    this.#store = store;
  }

  /** @param now monotonic milliseconds */
  async read(now: number): Promise<readonly { readonly entry: AuditEntry; readonly cluster: string }[]> {
    const { database, owner } = this.#store;
    const { seq: highest } = await database
      .selectFrom("actions")
      .select(({ fn }) => fn.max("seq").as("seq"))
      .executeTakeFirstOrThrow();
    // Entries that exist at the first poll are not reported: readers get them from the audit log.
    this.#from ??= highest ?? 0;
    if ((highest ?? 0) <= this.#from) return [];
    const rows = await database
      .selectFrom("actions")
      .selectAll()
      .where("seq", ">", this.#from)
      .where("console", "!=", owner.console)
      .where("phase", "=", "outcome")
      .orderBy("seq")
      .limit(ENTRIES_MAX)
      .execute();
    const added = rows.filter(({ seq }) => !this.#reported.has(seq));
    for (const { seq } of added) this.#reported.add(seq);
    const last = rows.length < ENTRIES_MAX ? undefined : rows.at(-1);
    this.#advanceCursor(now, highest ?? 0, last?.seq ?? 0);
    return added.map((row) => ({ entry: entryOf(row), cluster: row.cluster }));
  }

  /**
   * Moves the cursor to the highest `seq` that was seen more than `LATE_MS` ago.
   *
   * @param read the cursor moves at least to this `seq`, because there were too many rows to wait for late ones
   */
  #advanceCursor(now: number, highest: number, read: number): void {
    this.#highest.push({ at: now, seq: highest });
    let from = Math.max(this.#from ?? 0, read);
    while ((this.#highest[0]?.at ?? now) < now - LATE_MS) from = Math.max(from, this.#highest.shift()?.seq ?? 0);
    this.#from = from;
    for (const seq of this.#reported) if (seq <= from) this.#reported.delete(seq);
  }
}

import { createHash } from "node:crypto";
import { sql } from "kysely";
import { RULES_MAX, type Rule, ruleSchema } from "@/lib/contract";
import type { StoreDatabase } from "./database";
import type { Store } from "./store";
import { type ValueRow, writeValue } from "./values";

const POLL_EVERY_MS = 1000;
/** A newer console on the same database may add fields. */
const storedSchema = ruleSchema.strip();

/** The rules of one cluster in `store_values`. Each pattern has its own row, so concurrent writers and restores lose no other rule. */
export class StoredRules {
  readonly #store: Store;
  readonly #onLoad: (rules: readonly Rule[]) => void;
  #loadsStarted = 0;
  #loadApplied = 0;
  #warning: string | null = null;

  constructor(store: Store, onLoad: (rules: readonly Rule[]) => void) {
    this.#store = store;
    this.#onLoad = onLoad;
  }

  get #prefix(): string {
    return `rule ${this.#store.owner.cluster}/`;
  }

  /** Why the rules in use may differ from the stored ones. */
  get warning(): string | null {
    return this.#loadApplied === 0 ? "Rules are not loaded: the database is unavailable." : this.#warning;
  }

  /** @throws the error of the database */
  async load({ database }: Store = this.#store): Promise<void> {
    const load = ++this.#loadsStarted;
    this.#apply(load, await this.#select(database));
  }

  #apply(load: number, rows: readonly ValueRow[]): void {
    // A slow poll must not undo a change that was made since it began.
    if (load < this.#loadApplied) return;
    this.#loadApplied = load;
    const rules = rows.flatMap(({ value }) => parseRule(value) ?? []);
    const invalid = rows.length - rules.length;
    this.#warning = invalid === 0 ? null : `Invalid stored rules ignored: ${invalid}.`;
    this.#onLoad(rules);
  }

  /** Like `load`, but a failure only sets `warning`. */
  async refresh(): Promise<void> {
    await this.load().catch(() => {
      this.#warning = "The database cannot be read. The last known rules stay in effect.";
    });
  }

  /** Picks up the changes of other consoles, commands and restores. */
  follow(until: AbortSignal): void {
    setTimeout(() => {
      if (!until.aborted) void this.refresh().then(() => this.follow(until));
    }, POLL_EVERY_MS).unref();
  }

  /** Adds the rule, or replaces the one with its pattern. @returns false at the limit @throws WriteFailure */
  async save(rule: Rule): Promise<boolean> {
    const name = this.#prefix + createHash("sha256").update(rule.pattern, "utf16le").digest("hex");
    return this.#change(async (transaction, rows) => {
      if (rows.length >= RULES_MAX && !rows.some((row) => row.name === name)) return false;
      await writeValue(transaction, { name, value: JSON.stringify(rule) });
      return true;
    });
  }

  /** @returns false if it was removed or replaced meanwhile @throws WriteFailure */
  async remove(id: string): Promise<boolean> {
    return this.#change(async (transaction, rows) => {
      const row = rows.find(({ value }) => parseRule(value)?.id === id);
      if (row !== undefined) await transaction.deleteFrom("store_values").where("name", "=", row.name).execute();
      return row !== undefined;
    });
  }

  async #change(apply: (transaction: StoreDatabase, rows: readonly ValueRow[]) => Promise<boolean>): Promise<boolean> {
    const { isChanged, rows } = await this.#store.write(async (transaction) => {
      // The lock on this row makes writers take turns, so the rows that they read stay current.
      await writeValue(transaction, { name: "rules lock", value: "null" });
      const isChanged = await apply(transaction, await this.#select(transaction));
      // Read here, so that a committed change takes effect even if the database fails right after it.
      return { isChanged, rows: await this.#select(transaction) };
    });
    this.#apply(++this.#loadsStarted, rows);
    return isChanged;
  }

  #select(database: StoreDatabase): Promise<ValueRow[]> {
    const start = sql<string>`substr(name, 1, ${sql.lit(this.#prefix.length)})`;
    return database.selectFrom("store_values").selectAll().where(start, "=", this.#prefix).execute();
  }
}

function parseRule(text: string): Rule | null {
  try {
    return storedSchema.parse(JSON.parse(text));
  } catch {
    return null;
  }
}

// Keeps the commands on one key as a bounded list of rows. Times are milliseconds since the start of the trace.

import { isWrite } from "../parse/key-uses";
import { estimateSentBytes, type SentCall, type SentCommand } from "../parse/sent-call";
import type { CommandEffect, InferredCommand } from "./command-effect";

/** One command, or the repeats of it that one connection sent while the key kept its holder. */
export interface CommandRow {
  readonly at: number;
  /** The time of the last repeat. */
  until: number;
  count: number;
  readonly address: string;
  /** The first of the repeats. */
  readonly sent: SentCall;
  /** A repeat had other arguments than the first. */
  argumentsVary: boolean;
  readonly effect: CommandEffect | null;
}

interface KeptRow extends CommandRow {
  /** Equal for commands that count as repeats. It is emptied when no more can follow. */
  signature: string;
  /** It is a failed command or a read. */
  readonly isRetry: boolean;
  /** Shared by the rows between two changes of the key. */
  readonly period: { retries: number };
}

const ROWS_MAX = 1000;
/** A full list reduces the retries of its oldest hold to this many rows, before it drops that hold's acquire. */
const RETRY_ROWS_KEPT = 100;
const ROW_BYTES = 250;
const NEVER_REPEATED: readonly unknown[] = ["acquired", "created", "deleted"];
const FAILED: readonly unknown[] = ["refused", "invalid"];

export class CommandRows {
  /** The number of commands whose rows were dropped. */
  omitted = 0;
  /** An estimate of its memory. */
  bytes = 0;
  readonly #rows: KeptRow[] = [];
  /** The rows since the last change of the key, by signature. */
  readonly #open = new Map<string, KeptRow>();
  #period = { retries: 0 };

  get list(): readonly CommandRow[] {
    return this.#rows;
  }

  add(command: Pick<InferredCommand, "use" | "sent" | "effect" | "value">): void {
    const { use, sent, effect } = command;
    const { at, address } = use;
    const changesHands = NEVER_REPEATED.includes(effect?.kind);
    const signature = changesHands ? "" : toSignature(command);
    const first = changesHands ? undefined : this.#open.get(signature);
    if (first !== undefined) {
      first.count += 1;
      first.until = at;
      first.argumentsVary ||= JSON.stringify(first.sent) !== JSON.stringify(sent);
      return;
    }
    const isRead = effect === null && !use.effects.some(isWrite);
    if (changesHands || effect?.kind === "overwrote" || (effect === null && !isRead)) {
      for (const row of this.#open.values()) row.signature = "";
      this.#open.clear();
      this.#period = { retries: 0 };
    }
    const [period, isRetry] = [this.#period, isRead || FAILED.includes(effect?.kind)];
    const row = { at, until: at, count: 1, address, sent, argumentsVary: false, effect, signature, isRetry, period };
    period.retries += Number(isRetry);
    this.#rows.push(row);
    this.#open.set(signature, row);
    this.bytes += ROW_BYTES + estimateSentBytes(sent);
    if (this.#rows.length > ROWS_MAX) this.#dropOne();
  }

  #dropOne(): void {
    const hasManyRetries = (this.#rows[0]?.period.retries ?? 0) > RETRY_ROWS_KEPT;
    const index = hasManyRetries ? this.#rows.findIndex(({ isRetry }) => isRetry) : 0;
    const row = index === 0 ? this.#rows.shift() : this.#rows.splice(index, 1)[0];
    if (row === undefined) return;
    row.period.retries -= Number(row.isRetry);
    if (this.#open.get(row.signature) === row) this.#open.delete(row.signature);
    this.omitted += row.count;
    this.bytes -= ROW_BYTES + estimateSentBytes(row.sent);
  }
}

/** Repeats may have new tokens, but not the key's own value in place of another. Failed ones may also vary their TTL. */
function toSignature({ use, sent, effect, value }: Parameters<CommandRows["add"]>[0]): string {
  const toShape = ({ name, args }: SentCommand): string =>
    `${name} ${args.map((each) => {
      if (each.kind === "value") return each.id === value ? "own" : "";
      return each.kind === "keyword" || (each.kind === "ttl" && !FAILED.includes(effect?.kind)) ? each.text : each.kind;
    })}`;
  const context = [use.address, use.script?.id, effect?.kind, value === undefined, sent.isInTransaction];
  return [...context, toShape(sent), ...sent.inner.map(toShape)].join();
}

import { performance } from "../timers";
import type { Facts } from "./facts";

/** How long a loss of keys is reported, milliseconds. */
const REPORTED_FOR_MS = 10 * 60 * 1000;

/**
 * Why the database in use may have lost keys. emptied: FLUSHALL, which empties every database. perhaps: FLUSHDB or SWAPDB, since no server tells for
 * which database. restarted: the server may have loaded an old copy of its data.
 */
export type LossCause = "emptied" | "perhaps" | "restarted";

/** Detects flushes and restarts by comparing probes. A client that reads keys extends it to verify what was lost. */
export class Losses {
  /** How often it lost keys without a restart. */
  flushes = 0;
  /** See `MasterStatus.completeUntil`. */
  completeUntil = Number.NEGATIVE_INFINITY;
  /** Called when this database may have been flushed. */
  onFlush: () => void = () => {};
  /** The server synced every write before its last restart, and started from an append-only file. */
  protected isRestartDurable = false;
  /** The last restart was no failover, and the server says that it loaded no key. Redis says so from version 7. */
  protected isRestartEmpty = false;
  #last: { readonly facts: Facts; readonly at: number } | null = null;
  /** Where the present server was found, if Sentinels name it. */
  #address: string | undefined;
  /** The last change of the run ID was to another server, which was running already. */
  #isFailover = false;
  #loss = { how: "", at: Number.NEGATIVE_INFINITY };

  /**
   * @param facts from a probe
   * @param keysBefore number of keys at the probe before; null = not known
   * @param sentAt when this probe was sent, monotonic
   * @param wasDurable at the probe before, see `durabilityOf`
   * @param address of the master that the Sentinels name
   */
  learn(facts: Facts, keysBefore: number | null, sentAt: number, wasDurable = false, address?: string): void {
    const last = this.#last;
    if (facts.runId === null && (facts.uptimeMs === null || facts.flushes === null)) return;
    this.#last = { facts, at: performance.now() };
    const cause = last === null ? null : causeBetween(last.facts, facts);
    if (last !== null && cause === "restarted") {
      // An uptime is the difference of two times in whole seconds, so it can be a second too long.
      this.#isFailover = address !== this.#address || (facts.uptimeMs ?? 0) - 1000 > performance.now() - last.at;
      // The former master goes on granting locks that no client of the new one can see.
      if (address !== this.#address) this.lost(cause);
    }
    if (last === null || cause === "restarted") this.#address = address;
    if (cause === "restarted") this.isRestartDurable = wasDurable && (facts.isLoading || facts.isAppendOnly === true);
    const hasLoadedNothing = facts.loadedKeys === 0 && !facts.isLoading && facts.isAppendOnly !== true;
    if (cause === "restarted") this.isRestartEmpty = !this.#isFailover && hasLoadedNothing;
    if (cause !== null && cause !== "perhaps" && this.isBlind && keysBefore !== 0) this.lost(cause);
    if (cause === "emptied" || cause === "perhaps") this.onFlush();
    this.verify?.(cause, sentAt, last?.at ?? 0);
  }

  /** For the operator, each a sentence. */
  get faults(): readonly string[] {
    const { how, at } = this.#loss;
    if (performance.now() - at > REPORTED_FOR_MS) return [];
    return [
      `${how} in the last 10 minutes: it may have lost locks, and still grants new ones to clients without the restart guard.`,
    ];
  }

  /** A client that has read no keys only knows how many there were. */
  protected get isBlind(): boolean {
    return true;
  }

  /** Called after each probe, to check a possible loss against the keys and advance `completeUntil`. Times are monotonic. */
  protected verify?(cause: LossCause | null, sentAt: number, lastProbeAt: number): void;

  protected lost(cause: LossCause): void {
    if (cause !== "restarted") this.flushes += 1;
    const replaced = this.#isFailover ? "Failover" : "Restarted";
    this.#loss = { how: cause === "restarted" ? replaced : "Flushed", at: performance.now() };
  }
}

function causeBetween(last: Facts, now: Facts): LossCause | null {
  if (last.runId !== now.runId) return "restarted";
  if (now.runId === null && (now.uptimeMs ?? 0) < (last.uptimeMs ?? 0)) return "restarted";
  if (hasGrown(last.flushes, now.flushes)) return "emptied";
  return hasGrown(last.databaseFlushes, now.databaseFlushes) ? "perhaps" : null;
}

/** The counter starts at 0 again after CONFIG RESETSTAT. */
function hasGrown(before: number | null, now: number | null): boolean {
  if (before === null || now === null) return false;
  return now > (now < before ? 0 : before);
}

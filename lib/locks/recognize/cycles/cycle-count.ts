import { isLockLibraryToken } from "@/lib/masters/layouts";
import { earliestEnd, type KeyState, type TimedKeyReading } from "../../observe/mirror/key-state";
import { PROOFS } from "../proofs";

const CYCLES_MIN = PROOFS.cycles.behavior.timesMin;
/** Cycles older than this are forgotten. */
const WITHIN_MS = 24 * 3_600_000;
/** More than half of the cycles must have been held for at most this long. */
const TYPICAL_MS_MAX = 60_000;
/**
 * An overwrite with `SET` and then `EXPIRE` sends two messages, as a handover does. So the key must also be found
 * absent this often, unless its tokens are those of a known lock library.
 */
const ABSENCES_MIN = 3;
/** A server can report a release and the next acquire as one write, so an overwrite cancels only some cycles. */
const CYCLES_PER_OVERWRITE = 3;
/** A key that is gone this close to its expiry may have expired. */
const EXPIRY_ERROR_MS = 50;
/**
 * A handover counts only after a hold of at least this length. The messages about faster writes cannot be matched with
 * the readings.
 */
const HANDOVER_MS_MIN = 5;

interface Cycle {
  readonly fingerprint: string | null;
  readonly layoutId: string | undefined;
  readonly endedAt: number;
  readonly heldMs: number;
  readonly wasAbsent: boolean;
}

/**
 * Counts the *cycles* of one name on one node: how often it got a new token that was then deleted. Enough cycles
 * confirm it as a lock. In a *handover*, the next token is written before a reading finds the key absent. An
 * *overwrite* replaces the value without a deletion, as a cache does, and cancels cycles. Only the number of tracking
 * messages tells them apart: two for a handover, one for an overwrite. Times are monotonic milliseconds.
 */
export class CycleCount {
  #cycles: readonly Cycle[] = [];
  #key: KeyState | null = null;
  #takenAt = 0;
  #readAt = Number.NEGATIVE_INFINITY;
  /** Tracking messages that no change of the token accounts for. A reading can overtake one, which makes this -1. */
  #spareMessages = 0;
  /** The last change went directly from one token to another, so it may yet prove to be an overwrite. */
  #wasReplaced = false;

  get count(): number {
    return this.#cycles.length;
  }

  /** The lock library whose token format every cycle had. */
  get libraryId(): string | null {
    const id = this.#cycles[0]?.layoutId;
    return id && isLockLibraryToken(id) && this.#cycles.every(({ layoutId }) => layoutId === id) ? id : null;
  }

  get isLock(): boolean {
    const cycles = this.#cycles;
    return (
      cycles.length >= CYCLES_MIN &&
      cycles.filter(({ heldMs }) => heldMs <= TYPICAL_MS_MAX).length > CYCLES_MIN / 2 &&
      (this.libraryId !== null || cycles.filter(({ wasAbsent }) => wasAbsent).length >= ABSENCES_MIN)
    );
  }

  noteMessage(): void {
    this.#spareMessages += 1;
  }

  /**
   * Compares a reading with the previous one, and decides what a change of the token means:
   *
   * 1. The key is new, or its previous token may have expired: no cycle.
   * 2. Too few messages arrived, so a token was overwritten: the latest cycles are canceled.
   * 3. The key is gone: one cycle.
   * 4. The key has another token: one cycle if this counts as a handover, else none.
   *
   * @param isProbe the key was read as soon as a message arrived. Only such a reading can count a handover.
   */
  noteReading({ key, sentAt, receivedAt }: TimedKeyReading, isProbe: boolean): void {
    // A later reading was answered first.
    if (sentAt < this.#readAt) return;
    const before = this.#key;
    this.#readAt = sentAt;
    this.#key = key;
    if (before?.fingerprint === key?.fingerprint) return;
    const heldMs = receivedAt - this.#takenAt;
    this.#takenAt = receivedAt;
    if (before === null || receivedAt >= earliestEnd(before) - EXPIRY_ERROR_MS) {
      this.#spareMessages = 0;
      this.#wasReplaced = false;
      return;
    }
    // `spare` is the number of messages beyond those expected: one is expected for a deletion, and two for a handover.
    // One missing message may just be late, so it is carried over to the next change as -1.
    const spare = this.#spareMessages - (key === null ? 1 : 2);
    // At a deletion, one missing message shows an overwrite if the previous change replaced a token. At another
    // replacement, two must be missing, since one of them may be late.
    const isOverwritten = key === null ? this.#wasReplaced && spare < 0 : spare < -1;
    // With two or more spare messages, there were writes that the readings do not explain, so no handover is counted.
    const isHandover = isProbe && spare <= 1 && heldMs >= HANDOVER_MS_MIN;
    this.#spareMessages = spare === -1 ? -1 : 0;
    this.#wasReplaced = key !== null;
    if (isOverwritten) this.#cycles = this.#cycles.slice(0, -CYCLES_PER_OVERWRITE);
    else if (key === null || isHandover) {
      const { fingerprint, recognition } = before;
      this.#add({ fingerprint, layoutId: recognition?.id, endedAt: receivedAt, heldMs, wasAbsent: key === null });
    }
  }

  #add(cycle: Cycle): void {
    const recent = this.#cycles.filter(({ endedAt }) => cycle.endedAt - endedAt <= WITHIN_MS);
    // A token that returns is a cached value or the ID of a process.
    const repeated = recent.findIndex(({ fingerprint }) => fingerprint === cycle.fingerprint);
    this.#cycles = [...recent.slice(repeated + 1), cycle].slice(-CYCLES_MIN);
  }
}

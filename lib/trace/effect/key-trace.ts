// Summarizes what a trace tells about one key. MONITOR shows commands but not their replies, so the
// key's *uses* (what one command or script did to it) are *replayed* on a model of the key. That gives *steps*: the
// inferred outcomes, such as `acquired` or `refused`, each with the hold that it concerns (`hold`). A script is
// *opaque* if MONITOR printed none of its commands. Times are milliseconds since the start of the trace.

import { escapeBytes } from "../parse/calls";
import { estimateBytes, hasEffect, isInvalid, isWrite, type KeyUse, mayBeToken, shorten } from "../parse/key-uses";
import { estimateSentBytes, type SentCall, type SentValue, toSentValue } from "../parse/sent-call";
import { CommandLog } from "./command-log";
import type { CommandRow } from "./command-rows";
import { type Change, findOutcomes, KeyModel, type Snapshot, type Step } from "./key-model";
import type { KeyReading } from "./key-reading";
import type { Role } from "./key-roles";
import { releasesByTtl } from "./library-releases";
import type { LockCommands } from "./lock-commands";
import { findMistakes, type Mistake, offersSameForm } from "./mistakes";
import { type Span, StepTotals } from "./step-totals";

/** One connection that used the key during the trace. */
export interface KeyUser {
  readonly address: string;
  /** Its role at the end of the trace. */
  readonly role: Role;
  readonly commands: number;
  readonly refused: Span;
}

/** The summary of a timed trace for one key. */
export interface KeyTraceSummary {
  /**
   * The latest steps. For an acquire or a renewal, `until` is when that hold ended, or the end of the trace if that
   * came first.
   */
  readonly steps: readonly {
    readonly at: number;
    readonly address: string;
    readonly kind: Exclude<Step["kind"], "missed">;
    readonly until?: number;
  }[];
  /** Empty in a trace of all keys. Their values are secret. */
  readonly commands: readonly CommandRow[];
  readonly omittedCommands: number;
  /** The same commands for the join of all nodes, before repeats are merged. */
  readonly lockCommands: LockCommands;
  /** The string that was read before the first command, if any. It is secret. */
  readonly valueAtStart: SentValue | null;
  readonly mistakes: readonly Mistake[];
  /** Holders first, then waiters. */
  readonly clients: readonly KeyUser[];
  /** More connections used the key than are listed. */
  readonly isTruncated: boolean;
  /** The key existed at the end, and nothing shows that it was acquired or deleted during the trace. */
  readonly hasSameHolder: boolean;
  /** The key changed in a way that the steps do not explain. */
  readonly isUncertain: boolean;
  /** A command such as INCR was used on the key. Only its reply tells a client whether it was refused. */
  readonly isCounter: boolean;
  /** The refusals of all connections, including those that `clients` omits. */
  readonly refused: Span;
  /** The refused clients tried to write a value like the stored one. */
  readonly offersSameForm: boolean;
}

type ListedCommands = Pick<KeyTraceSummary, "commands" | "omittedCommands" | "lockCommands" | "valueAtStart">;

/** What a replay needs besides the key's uses. These are functions, since their answers change while the trace runs. */
export interface TraceContext {
  /** The key before a use at this time; undefined if it was not read. */
  readBefore(at: number): KeyReading | undefined;
  /** Whether the key may have changed between that reading and the start of MONITOR. */
  mayBeStale?(at: number): boolean;
  /** Whether to keep the first bytes of the key's values. */
  readonly keepsValues?: boolean | undefined;
  /** Whether MONITOR prints the commands of scripts. If so, a script without any did not run, as after NOSCRIPT. */
  showsScripts(): boolean;
}

/** When the pending uses reach this size, the older half is replayed. The rest shows which attempts succeeded. */
const PENDING_BYTES_MAX = 2 ** 20;
/** An estimate for the entries that the model and the totals keep. */
const MODEL_BYTES = 2 ** 19;
/**
 * A `Snapshot` is the key's values and expiry at one time, or null for an absent key. This one stands for a key that
 * exists with unknown content.
 */
const UNKNOWN_KEY: Snapshot = { values: [], expiresAt: Number.POSITIVE_INFINITY };
/** Two expiry times this close count as equal. The margin is needed because the TTL is read shortly after the trace. */
const SAME_EXPIRY_MS = 50;
const ROLE_ORDER = ["holder", "waiter", "other"];

/** The state of the replay, which is kept from one batch to the next. */
interface Replay {
  readonly model: KeyModel;
  readonly totals: StepTotals;
  /** The key at the start; null if it was absent. It comes from a reading if `wasRead`, else from `guessStart`. */
  readonly first: Snapshot | null;
  readonly wasRead: boolean;
  /** A reading after the start of MONITOR agrees with `first`. */
  readonly isStartCertain: boolean;
  readonly valueAtStart: SentValue | null;
  /** The first use, if any, with which `summarize` can repeat the guess. */
  readonly firstUses: readonly KeyUse[];
}

/** A use that awaits its replay, with its call if that is to be listed. */
interface Pending {
  readonly use: KeyUse;
  readonly sent: SentCall | null;
  readonly bytes: number;
}

/** Replays the uses of one key in batches, and keeps only totals and the latest steps and commands. */
export class KeyTrace {
  readonly #context: TraceContext;
  readonly #log: CommandLog;
  #pending: Pending[] = [];
  #pendingBytes = 0;
  #replayedBytes = 0;
  #replay: Replay | undefined;
  /** A command such as INCR was used on the key. The only mistake reported is then `data_key`. */
  #isCounter = false;
  #hasOpaqueScript = false;
  /** A second replay for `listSoFar`, so that the summary can still use later commands and the final reading. */
  #live: KeyTrace | undefined;

  constructor(context: TraceContext, log: CommandLog) {
    this.#log = log;
    this.#context = context;
  }

  /** An estimate of its memory. */
  get bytes(): number {
    return this.#pendingBytes + this.#replayedBytes + this.#log.bytes + (this.#live?.bytes ?? 0);
  }

  add(use: KeyUse, sent: SentCall | null): void {
    this.#live?.add(use, sent);
    const bytes = estimateBytes(use) + (sent === null ? 0 : estimateSentBytes(sent));
    this.#pending.push({ use, sent, bytes });
    this.#pendingBytes += bytes;
    this.#isCounter ||= hasEffect(use, "count");
    if (this.#pendingBytes < PENDING_BYTES_MAX) return;
    this.#replayShare(0.5, UNKNOWN_KEY, use.at);
    this.#pendingBytes = this.#pending.reduce((sum, each) => sum + each.bytes, 0);
    this.#replayedBytes = MODEL_BYTES;
  }

  /** The commands of a running trace. The summary may infer other effects for them. */
  listSoFar(): ListedCommands {
    if (this.#live === undefined && this.#replay === undefined) {
      this.#live = new KeyTrace(this.#context, new CommandLog(this.#log.releaseScripts));
      for (const { use, sent } of this.#pending) this.#live.add(use, sent);
    }
    // It is too late for a second replay once this one has begun. The list then lacks the pending uses.
    if (this.#live === undefined) return this.#listReplayed();
    this.#live.#replayPending();
    return this.#live.#listReplayed();
  }

  #replayPending(): void {
    const last = this.#pending.at(-1);
    if (last !== undefined) this.#replayShare(1, UNKNOWN_KEY, last.use.at);
    this.#pendingBytes = 0;
  }

  #listReplayed(): ListedCommands {
    return {
      commands: this.#log.rows.list,
      omittedCommands: this.#log.rows.omitted,
      lockCommands: this.#log.lockCommands,
      valueAtStart: this.#replay?.valueAtStart ?? null,
    };
  }

  /**
   * Replays the remaining uses, and compares the result with a final reading of the key.
   *
   * @param after that reading; null if it failed
   * @param isField the lock is one field of a hash, so the values in that reading are ignored
   */
  summarize(after: KeyReading | null, isField: boolean, durationMs: number): KeyTraceSummary {
    // `last` is the final reading as a snapshot. It is null both for an absent key and for a failed reading.
    const read = after && toSnapshot(after, durationMs);
    const last = read && isField ? { ...read, values: [] } : read;
    const wasReplayed = this.#replay !== undefined;
    const { model, totals, first, wasRead, firstUses } = this.#replayShare(1, last, durationMs);
    const steps = totals.latest.flatMap(({ kind, use: { at, address }, hold }) => {
      if (kind === "missed") return [];
      const isHolding = (kind === "acquired" || kind === "renewed") && hold.addresses.has(address);
      return { at, address, kind, ...(isHolding && { until: Math.max(at, Math.min(hold.until, durationMs)) }) };
    });
    // Whether the key exists at the end. If the final reading failed, the start of the trace decides.
    const isThere = after === null ? first !== null : last !== null;
    const listTokens = (key: Snapshot | null): string | undefined => key?.values.filter(mayBeToken).sort().join();
    // Whether the readings are consistent with one hold that lasted throughout.
    // - The start was read: both readings must have the same tokens, unless the final one failed.
    // - The start was guessed in an earlier batch, without the final reading: the guess is repeated with it, and must
    //   find that the key existed.
    // - The start was guessed just now: the replay has already used the final reading.
    const isUnchanged = wasRead
      ? after === null || listTokens(first) === listTokens(last)
      : !wasReplayed || guessStart(firstUses, last, durationMs) !== null;
    // `current` is the hold that the replay ends with. It `isReplaced` if the key's final value is none of that hold's
    // values, and then does not count as the present hold.
    const current = isThere && model.latest?.isDeleted === false ? model.latest : undefined;
    const value = after?.type === "string" ? last?.values[0] : undefined;
    const isReplaced =
      value !== undefined && current !== undefined && current.values.size > 0 && !current.values.has(value);
    const mistakes = findMistakes({ model, totals }, this.#log.releases.judge(durationMs), after).filter(
      ({ kind }) => !this.#isCounter || kind === "data_key",
    );
    // A client whose release failed is refused by its own lock, and does not wait for another holder.
    const releasers = mistakes.flatMap((each) => (each.kind === "mismatched_release" ? each.addresses : []));
    const clients = Array.from(totals.users, ([address, { commands, refused }]): KeyUser => {
      const role = totals.roles.findRole(address, isReplaced ? undefined : current);
      return { address, role: role === "waiter" && releasers.includes(address) ? "other" : role, commands, refused };
    }).sort((a, b) => ROLE_ORDER.indexOf(a.role) - ROLE_ORDER.indexOf(b.role) || b.commands - a.commands);
    return {
      steps,
      ...this.#listReplayed(),
      mistakes,
      clients,
      isTruncated: totals.hasMoreUsers,
      hasSameHolder: isThere && isUnchanged && !totals.hasChangedHands,
      isUncertain: model.hasUnknownWrite || this.#hasOpaqueScript || model.hasDisplacedHold,
      isCounter: this.#isCounter,
      refused: totals.refused,
      offersSameForm: after !== null && offersSameForm(totals, after),
    };
  }

  /**
   * Replays the oldest pending uses.
   *
   * @param share the fraction of them to replay
   * @param last the key at the time `at`, after all pending uses
   */
  #replayShare(share: number, last: Snapshot | null, at: number): Replay {
    const listUses = (pending: readonly Pending[]): KeyUse[] =>
      pending.map(({ use }) => use).filter(({ script }) => !(script?.isOpaque && this.#context.showsScripts()));
    const uses = listUses(this.#pending).filter((use) => !isInvalid(use));
    if (this.#replay === undefined) {
      const firstAt = uses[0]?.at ?? at;
      const before = this.#context.readBefore(firstAt);
      const first = before === undefined ? guessStart(uses, last, at) : toSnapshot(before, 0);
      const value = before?.value ?? null;
      const mayBeStale = this.#context.mayBeStale?.(firstAt);
      const mayHaveLastTtl = before && releasesByTtl(escapeBytes(before.resource), first?.values[0]);
      this.#replay = {
        model: new KeyModel(first && { ...first, mayBeStale, mayHaveLastTtl }),
        totals: new StepTotals(),
        first,
        wasRead: before !== undefined,
        isStartCertain: before !== undefined && mayBeStale === false,
        valueAtStart: value === null ? null : toSentValue(escapeBytes(value), this.#context.keepsValues === true),
        firstUses: uses.slice(0, 1),
      };
      const key = this.#replay.model.latest;
      if (key !== undefined)
        this.#log.lockCommands.start = {
          key,
          value: first?.values.findLast(mayBeToken) ?? first?.values[0],
          expiresAt: this.#replay.isStartCertain ? key.until : undefined,
        };
    }
    const { model, totals } = this.#replay;
    // If the start is certain, a final value that no use has sent may be from after the trace, and refutes no attempt.
    const isSent = uses.some(({ effects }) => effects.some(({ value = "" }) => last?.values.includes(value)));
    const outcomes = findOutcomes(uses, this.#replay.isStartCertain && !isSent ? null : last);
    const batch = this.#pending.splice(0, Math.ceil(share * this.#pending.length));
    const replayed = listUses(batch);
    const changes = new Map<KeyUse, Change>();
    this.#hasOpaqueScript ||= replayed.some(({ script }) => script?.isOpaque);
    totals.add(replayed, model.replay(replayed, outcomes, changes), model.latest);
    for (const { use, sent } of batch) if (sent !== null) this.#log.add(use, sent, changes.get(use));
    return this.#replay;
  }
}

function toSnapshot({ type, value, elements, remainingMs }: KeyReading, at: number): Snapshot | null {
  if (type === "none") return null;
  const values = value === null ? (elements?.words ?? []).filter((word) => Number.isNaN(Number(word))) : [value];
  return { values: values.map(escapeBytes).map(shorten), expiresAt: at + (remainingMs ?? Number.POSITIVE_INFINITY) };
}

/**
 * Guesses whether a key that was not read existed at the start of the trace: `UNKNOWN_KEY` if so, otherwise null.
 *
 * - The first use, if any, is no attempt to create the key. The key existed if it exists at the end or a use deleted
 *   it. It also did if the first use is a script with a token, and some use may have written the key.
 * - The first use tries to create the key, which is later deleted or missing. The attempt is assumed to have succeeded,
 *   so the key was absent.
 * - The first use tries to create the key, which is there at the end. Its expiry decides.
 *
 * @param last the key at `durationMs`; null if it is absent or could not be read
 */
function guessStart(uses: readonly KeyUse[], last: Snapshot | null, durationMs: number): Snapshot | null {
  const [use] = uses;
  const created = use?.effects.find(({ kind }) => kind === "create");
  const isDeleted = uses.some((each) => hasEffect(each, "delete", "leave"));
  const isWritten = uses.some(({ effects, script }) => effects.some(isWrite) || script?.isOpaque);
  if (use === undefined || created === undefined)
    return last || isDeleted || (isWritten && use?.script?.tokens.length) ? UNKNOWN_KEY : null;
  if (last === null || isDeleted) return null;
  // The attempt succeeded, so the key was absent, if `last` has the expiry that the attempt asked for. The same is
  // assumed if that TTL ended during the trace and no more than one such TTL remains (`isRecreated`).
  const expiresAt = use.at + (created.ttlMs ?? Number.POSITIVE_INFINITY);
  const isRecreated = expiresAt < durationMs && last.expiresAt - durationMs <= expiresAt - use.at;
  return isRecreated || Math.abs(expiresAt - last.expiresAt) <= SAME_EXPIRY_MS ? null : UNKNOWN_KEY;
}

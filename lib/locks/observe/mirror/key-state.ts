import { escapeInvisible, showDeclaredName } from "@/lib/contract";
import type { MonotonicMs, NodeId } from "@/lib/engine/core";
import { fingerprintOfBytes, parseToken } from "@/lib/engine/redis";
import { type KeyReading, toKeySample } from "@/lib/masters";
import {
  classifyValue,
  findValueForm,
  type Identity,
  isRandomTokenLayout,
  type Layouts,
  type Recognition,
  type ValueKind,
} from "@/lib/masters/layouts";
import { readHolderName } from "./holder-name";
import { hashValue } from "./value-hash";
import { findValueParts, type ValueParts } from "./value-parts";
import { findValueShape, type ValueShape } from "./value-shape";

/** The smallest change of an expiry time that counts as a write. Smaller ones come from rounding and network delay. */
export const EXPIRY_CHANGE_MS_MIN = 50;

/** One key on one node, as it was last read. Holds the fingerprint, never the token. */
export interface KeyState
  extends Pick<
      KeyContent,
      | "type"
      | "fingerprint"
      | "recognition"
      | "clientTag"
      | "valueKind"
      | "valueForm"
      | "valueShape"
      | "valueParts"
      | "holderName"
    >,
    Pick<ReplyTimes, "sentAt" | "receivedAt" | "isFound"> {
  /**
   * The node's own fingerprint, if `fingerprint` was replaced by one for all nodes. That is done where one holder
   * writes a different value to each node, as Redisson's RedLock does.
   */
  readonly ownFingerprint?: string;
  /** Remaining time when the request was sent, milliseconds; null = the key never expires. */
  readonly remainingMs: number | null;
}

/** All that is needed to tell when a key expires. */
export type KeyExpiry = Pick<KeyState, "remainingMs" | "sentAt" | "receivedAt">;

/** Why a key is unknown although the node answers. */
export const LEFT_OUT = "not tracked: too many keys match";
export const FORBIDDEN = "no permission to read the key";

/** The state of one key on one node: the one shape between reading a node and judging a lock. */
export interface NodeKeyState {
  readonly node: NodeId;
  /** Null: the node has no such key. Of an unreachable node, the key as it was last read. */
  readonly key: KeyState | null;
  /** Why the state is unknown now; null when it is known. */
  readonly silent: string | null;
  readonly roundTripMs: number | null;
}

/** The result of reading a key on one node, with the times of the request and the reply in monotonic milliseconds. */
export interface TimedKeyReading {
  readonly sentAt: number;
  readonly receivedAt: number;
  readonly key: KeyState | null;
}

/** In place of the Redis type of a key whose content must not be shown. */
export const HIDDEN_TYPE = "hidden";

export function withoutContent(state: NodeKeyState): NodeKeyState {
  if (state.key === null) return state;
  const { remainingMs, sentAt, receivedAt, isFound } = state.key;
  const key = { type: HIDDEN_TYPE, fingerprint: null, recognition: null, remainingMs, sentAt, receivedAt, isFound };
  return { ...state, key };
}

/** The times of one reply, shared by all keys in it. */
export class ReplyTimes {
  /** The node read the keys between these two times. */
  readonly sentAt: MonotonicMs;
  readonly receivedAt: MonotonicMs;
  /** The keys were discovered, as by a scan, and not seen being written. So their age is unknown. */
  readonly isFound: boolean;
  /** When the reply arrived, as Unix time in milliseconds on the node's clock; undefined where it does not matter. */
  readonly nodeTimeMs: number | undefined;
  #asFound: ReplyTimes | null = null;

  constructor(sentAt: MonotonicMs, receivedAt: MonotonicMs, isFound: boolean, nodeTimeMs?: number) {
    this.sentAt = sentAt;
    this.receivedAt = receivedAt;
    this.isFound = isFound;
    this.nodeTimeMs = nodeTimeMs;
  }

  /** The same times with `isFound` set. */
  get asFound(): ReplyTimes {
    this.#asFound ??= this.isFound ? this : new ReplyTimes(this.sentAt, this.receivedAt, true, this.nodeTimeMs);
    return this.#asFound;
  }
}

/** A stored key. There is one for each key on each node, so it holds only what differs between nodes. */
export class StoredKey implements KeyState {
  readonly content: KeyContent;
  readonly remainingMs: number | null;
  readonly times: ReplyTimes;

  constructor(content: KeyContent, remainingMs: number | null, times: ReplyTimes) {
    this.content = content;
    this.remainingMs = remainingMs;
    this.times = times;
  }

  get type(): string {
    return this.content.type;
  }

  get fingerprint(): string | null {
    return this.content.fingerprint;
  }

  get recognition(): Recognition | null {
    return this.content.recognition;
  }

  get clientTag(): ClientTag | null | undefined {
    return this.content.clientTag;
  }

  get valueKind(): ValueKind | undefined {
    return this.content.valueKind;
  }

  get valueForm(): number | undefined {
    return this.content.valueForm;
  }

  get valueShape(): ValueShape | undefined {
    return this.content.valueShape;
  }

  get valueParts(): ValueParts | undefined {
    return this.content.valueParts;
  }

  get holderName(): string | null | undefined {
    return this.content.holderName;
  }

  get sentAt(): MonotonicMs {
    return this.times.sentAt;
  }

  get receivedAt(): MonotonicMs {
    return this.times.receivedAt;
  }

  get isFound(): boolean {
    return this.times.isFound;
  }
}

/**
 * Converts a reading to a stored key.
 *
 * @param known the key's content on another node or at an earlier reading, which is reused if it is the same
 * @returns null when there is no such key
 */
export function storedKeyOf(
  reading: KeyReading,
  times: ReplyTimes,
  layouts: Layouts,
  known: KeyContent | null = null,
  mayKeepName?: NameFilter,
): StoredKey | null {
  if (reading.type === "none") return null;
  const content = contentOf(reading, layouts, known, times.nodeTimeMs);
  const isNamed = content.holderName === null && mayKeepName?.(reading, content) === true;
  return new StoredKey(isNamed ? addHolderName(content, reading) : content, reading.remainingMs, times);
}

/**
 * Whether a key is known to be a lock, so that a holder's name may be kept from its value. The values of other keys are
 * not kept in any form.
 */
type NameFilter = (reading: KeyReading, content: KeyContent) => boolean;

function addHolderName(content: KeyContent, { resource, value }: KeyReading): KeyContent {
  return { ...content, holderName: (value === null ? null : readHolderName(resource, value)) ?? undefined };
}

/** The name in the value that has this fingerprint; null without one. */
export function findHolderName(states: readonly NodeKeyState[], fingerprint: string | null): string | null {
  for (const { key } of states) if (key?.holderName && key.fingerprint === fingerprint) return key.holderName;
  return null;
}

/** A key that a scan found keeps that flag at later readings, until its token changes. */
export function keepFoundFlag(before: StoredKey | null, seen: StoredKey): StoredKey {
  if (before === null || !before.isFound || seen.isFound || before.fingerprint !== seen.fingerprint) return seen;
  return new StoredKey(seen.content, seen.remainingMs, seen.times.asFound);
}

/** Earliest time at which the key can expire, monotonic; infinite without an expiry. */
export function earliestEnd({ remainingMs, sentAt }: KeyExpiry): number {
  return remainingMs === null ? Number.POSITIVE_INFINITY : sentAt + remainingMs;
}

/** Latest time at which the key can expire, monotonic; infinite without an expiry. */
export function latestEnd({ remainingMs, receivedAt }: KeyExpiry): number {
  return remainingMs === null ? Number.POSITIVE_INFINITY : receivedAt + remainingMs;
}

/** Whether the expiry was extended between two readings, by more than a slow reply explains. */
export function isRenewed(before: KeyExpiry, after: KeyExpiry): boolean {
  return earliestEnd(after) > latestEnd(before) + EXPIRY_CHANGE_MS_MIN;
}

/** Whether two readings of a key differ by more than the time that passed, or the second is much more exact. */
export function isChanged(before: KeyState | null, after: KeyState | null): boolean {
  if (before === null || after === null) return before !== after;
  if (before.type !== after.type || before.fingerprint !== after.fingerprint) return true;
  if (after.holderName && !before.holderName) return true;
  return hasOtherExpiry(before, after) || earliestEnd(after) > earliestEnd(before) + EXPIRY_CHANGE_MS_MIN;
}

export function hasOtherExpiry(before: KeyExpiry, after: KeyExpiry): boolean {
  const isShortened = latestEnd(after) < earliestEnd(before) - EXPIRY_CHANGE_MS_MIN;
  return isShortened || isRenewed(before, after);
}

/** The client and intent that a token names, if it is one of the engine's. */
export type ClientTag = NonNullable<ReturnType<typeof parseToken>>;

/** The content of a key, shared by all nodes that have the same. Holds the fingerprint, never the token. */
export interface KeyContent {
  readonly type: string;
  /** Of the value that identifies the holder. Null where there is none: a key of an unknown layout that is no string, or is too long. */
  readonly fingerprint: string | null;
  readonly recognition: Recognition | null;
  readonly clientTag?: ClientTag | null | undefined;
  readonly valueKind?: ValueKind | undefined;
  /** For a token, its length and whether it has capitals or punctuation, encoded as one number by `findValueForm`. */
  readonly valueForm?: number | undefined;
  readonly valueShape?: ValueShape | undefined;
  /** Left out for a bare token, which has no other parts. */
  readonly valueParts?: ValueParts | undefined;
  /**
   * The holder's name as `readHolderName` takes it from the value. Null: the value may have one, but the key was not
   * known to be a lock when it was read. Undefined: the value has none, or is not searched for one.
   */
  readonly holderName?: string | null | undefined;
  /** For a short string, a hash of its value and of whether it expires; null for other keys. */
  readonly mark: number | null;
  /** The key is there, but the console's user may not read what is in it. */
  readonly isForbidden: boolean;
}

/** Types that some client uses for its locks, besides strings. */
const LOCK_TYPES: readonly string[] = ["hash", "zset", "set"];

/**
 * Derives the content of a key from a reading.
 *
 * @param known the key's content on another node or at an earlier reading, which is returned if it is the same
 * @param at when the key was read, as Unix time in milliseconds on the node's clock. Some clients store each holder's
 * deadline in the key.
 */
export function contentOf(reading: KeyReading, layouts: Layouts, known: KeyContent | null, at?: number): KeyContent {
  const { type, value, remainingMs } = reading;
  const mark = value === null ? null : hashValue(value, remainingMs !== null);
  // Only short strings have a hash. Other keys are read in part, so two of them never count as the same.
  if (mark !== null && known?.mark === mark) return known;
  const isForbidden = type === "unknown" || (LOCK_TYPES.includes(type) && reading.elements === null);
  // A key that may not be read is recognised by its name alone.
  const key = toKeySample(isForbidden ? { ...reading, type: "string" } : reading, at);
  const identity = layouts.identify(key);
  const owner = identity?.owner ?? value;
  const fingerprint = owner === null ? null : fingerprintOfBytes(owner);
  const showHolder = layouts.isDeclared(key.key, key.type) ? maskHolder : escapeHolder;
  const recognition =
    identity === null ? null : sharedRecognition(addSharers(showHolder(addRefusals(identity)), identity));
  const valueKind = classifyValue(value, recognition?.id);
  const valueForm = findValueForm(value);
  const valueShape = findValueShape(reading);
  const clientTag = value === null ? null : parseToken(value);
  const plain = { type, fingerprint, recognition, clientTag, valueKind, valueForm, valueShape, mark, isForbidden };
  const isBareToken = clientTag || isRandomTokenLayout(recognition?.id ?? "");
  const valueParts = value === null || isBareToken ? undefined : findValueParts(value, at ?? Date.now());
  const content = valueParts === undefined ? plain : { ...plain, valueParts };
  // A value is searched for a holder's name only if no layout names its holder or knows it to be random. So ordinary
  // tokens cost neither a `holderName` field nor a search.
  const isUnparsed =
    value !== null && owner === value && !clientTag && (recognition === null || mayHideName(recognition));
  return isUnparsed ? { ...content, holderName: null } : content;
}

function mayHideName({ id, holderLabel, unmaskedLabel }: Recognition): boolean {
  return (unmaskedLabel ?? holderLabel) === null && !isRandomTokenLayout(id);
}

function addRefusals({ recognition, isRevocable, release }: Identity): Recognition {
  if (isRevocable) return recognition;
  const outcome = release();
  return { ...recognition, isRevocable, refusal: outcome.kind === "refused" ? outcome.reason : undefined };
}

function addSharers(recognition: Recognition, identity: Identity): Recognition {
  const sharers = identity.sharers?.map(({ owner, label }) => ({
    fingerprint: fingerprintOfBytes(owner),
    label: label && escapeInvisible(label),
  }));
  return sharers === undefined ? recognition : { ...recognition, sharers };
}

/** Escapes invisible characters in the holder's name. It is part of the value, which any client can write. */
function escapeHolder(recognition: Recognition): Recognition {
  const { holderLabel, holderProcess } = recognition;
  if (holderLabel === null) return recognition;
  return {
    ...recognition,
    holderLabel: escapeInvisible(holderLabel),
    holderProcess: holderProcess && escapeInvisible(holderProcess),
  };
}

/** Moves a declared layout's name for the holder aside, so that no answer, alert or text is made from it. */
function maskHolder(recognition: Recognition): Recognition {
  const { holderLabel } = recognition;
  if (holderLabel === null) return recognition;
  const unmaskedLabel = escapeInvisible(holderLabel);
  return { ...recognition, holderLabel: showDeclaredName(unmaskedLabel), unmaskedLabel };
}

const RECOGNITION_FIELDS = Object.keys({
  id: 0,
  label: 0,
  confidence: 0,
  holderLabel: 0,
  unmaskedLabel: 0,
  holderProcess: 0,
  holdCount: 0,
  group: 0,
  counts: 0,
  locksOn: 0,
  heldUntil: 0,
  statedStart: 0,
  mayRepeat: 0,
  releasesByTtl: 0,
  ignoresToken: 0,
  usage: 0,
  isRevocable: 0,
  refusal: 0,
  sharers: 0,
} satisfies Record<keyof Recognition, 0>) as readonly (keyof Recognition)[];

/** The latest recognition of each layout, by layout ID. */
const lastRecognitions = new Map<string, Recognition>();

/**
 * Returns the layout's previous recognition if it is equal. Most locks of a client are recognized alike, and sharing
 * one object saves 400 bytes for each.
 */
function sharedRecognition(recognition: Recognition): Recognition {
  const last = lastRecognitions.get(recognition.id);
  if (last !== undefined && RECOGNITION_FIELDS.every((name) => last[name] === recognition[name])) return last;
  lastRecognitions.set(recognition.id, recognition);
  return recognition;
}

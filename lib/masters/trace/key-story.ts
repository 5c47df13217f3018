// What a trace tells about one key, without any value. Times are milliseconds since the start of the trace.

import type { KeyReading } from "../master";
import { escapeBytes } from "./calls";
import { type Replay, replay, type Snapshot, type Step } from "./key-model";
import { hasEffect, type KeyUse, mayBeToken } from "./key-uses";
import { findMistakes, type Mistake } from "./mistakes";

/** How often something happened, and between which times. */
export interface Span {
  readonly count: number;
  readonly from: number;
  readonly until: number;
}

export interface KeyUser {
  readonly address: string;
  /** At the end of the trace. */
  readonly role: "holder" | "waiter" | "other";
  readonly commands: number;
  readonly refused: Span;
}

export interface KeyStory {
  /** The latest ones. `until` is when the hold ended that a step began or renewed, at most the end of the trace. */
  readonly steps: readonly {
    readonly at: number;
    readonly address: string;
    readonly kind: Exclude<Step["kind"], "missed">;
    readonly until?: number;
  }[];
  readonly stepCount: number;
  readonly mistakes: readonly Mistake[];
  /** Holders first, then waiters. */
  readonly clients: readonly KeyUser[];
  /** More connections used the key than are listed. */
  readonly isTruncated: boolean;
  readonly hasSameHolder: boolean;
  /** It was deleted without a comparison, perhaps by its holder. */
  readonly hasPlainDelete: boolean;
  /** Holders that tried to release or renew a lock that had ended without a deletion. */
  readonly lateHolders: number;
}

interface Readings {
  /** Undefined if the key was not known at the start. */
  readonly before: KeyReading | undefined;
  /** Null if it could not be read. */
  readonly after: KeyReading | null;
  /** The lock is one field, about which the readings say nothing. */
  readonly isField: boolean;
  readonly durationMs: number;
}

const STEPS_MAX = 1000;
const CLIENTS_MAX = 1000;
/** A TTL is read shortly after the trace. */
const SAME_EXPIRY_MS = 50;
const ROLE_ORDER = ["holder", "waiter", "other"];
const NEVER: Span = { count: 0, from: Number.POSITIVE_INFINITY, until: Number.NEGATIVE_INFINITY };

export function joinSpans(spans: readonly Span[]): Span {
  return spans.reduce(
    (a, b) => ({ count: a.count + b.count, from: Math.min(a.from, b.from), until: Math.max(a.until, b.until) }),
    NEVER,
  );
}

export function tellStory(uses: readonly KeyUse[], { before, after, isField, durationMs }: Readings): KeyStory {
  const read = after && toSnapshot(after, durationMs);
  const last = read && isField ? { ...read, values: [] } : read;
  const first = before === undefined ? guessStart(uses, last, durationMs) : toSnapshot(before, 0);
  const replayed = replay(uses, first, last);
  const steps = replayed.steps.flatMap(({ kind, use: { at, address }, tenure }) => {
    if (kind === "missed") return [];
    const isHolding = (kind === "acquired" || kind === "renewed") && tenure.addresses.has(address);
    return { at, address, kind, ...(isHolding && { until: Math.max(at, Math.min(tenure.until, durationMs)) }) };
  });
  const isThere = after === null ? first !== null : last !== null;
  const listTokens = (key: Snapshot | null): string | undefined => key?.values.filter(mayBeToken).sort().join();
  const isUnchanged = before === undefined || after === null || listTokens(first) === listTokens(last);
  const clients = listUsers(uses, replayed, isThere);
  const isCounter = uses.some((use) => hasEffect(use, "count"));
  return {
    steps: steps.slice(-STEPS_MAX),
    stepCount: steps.length,
    mistakes: findMistakes(replayed, after, durationMs).filter(({ kind }) => !isCounter || kind === "data_key"),
    clients: clients.slice(0, CLIENTS_MAX),
    isTruncated: clients.length > CLIENTS_MAX,
    hasSameHolder: isThere && isUnchanged && steps.every(({ kind }) => kind === "refused" || kind === "renewed"),
    hasPlainDelete: replayed.steps.some(({ kind, isChecked }) => kind === "deleted" && !isChecked),
    lateHolders: new Set(replayed.steps.filter(isLate).map(({ tenure }) => tenure)).size,
  };
}

function isLate({ kind, tenure, use, isChecked }: Step): boolean {
  return kind === "missed" && !tenure.isDeleted && (isChecked || tenure.addresses.has(use.address));
}

function toSnapshot({ type, value, elements, remainingMs }: KeyReading, at: number): Snapshot | null {
  if (type === "none") return null;
  const values = value === null ? (elements?.words ?? []).filter((word) => Number.isNaN(Number(word))) : [value];
  return { values: values.map(escapeBytes), expiresAt: at + (remainingMs ?? Number.POSITIVE_INFINITY) };
}

/** Whether a key that was not read existed before its first attempt. */
function guessStart(uses: readonly KeyUse[], last: Snapshot | null, durationMs: number): Snapshot | null {
  const [use] = uses;
  const unknown = { values: [], expiresAt: Number.POSITIVE_INFINITY };
  const created = use?.effects.find(({ kind }) => kind === "create");
  const isDeleted = uses.some((each) => hasEffect(each, "delete", "leave"));
  if (use === undefined || created === undefined)
    return last || isDeleted || use?.script?.tokens.length ? unknown : null;
  if (last === null || isDeleted) return null;
  const expiresAt = use.at + (created.ttlMs ?? Number.POSITIVE_INFINITY);
  const isRecreated = expiresAt < durationMs && last.expiresAt - durationMs <= expiresAt - use.at;
  return isRecreated || Math.abs(expiresAt - last.expiresAt) <= SAME_EXPIRY_MS ? null : unknown;
}

function listUsers(uses: readonly KeyUse[], { steps, tenures }: Replay, isHeld: boolean): KeyUser[] {
  const users = new Map<string, { commands: number; refused: Span; isWaiting: boolean }>();
  for (const { address } of uses)
    users.set(address, { commands: (users.get(address)?.commands ?? 0) + 1, refused: NEVER, isWaiting: false });
  for (const { kind, use, tenure } of steps) {
    const user = users.get(use.address);
    if (user === undefined || kind === "missed" || (kind === "renewed" && !tenure.addresses.has(use.address))) continue;
    user.isWaiting = kind === "refused";
    if (user.isWaiting) user.refused = joinSpans([user.refused, { count: 1, from: use.at, until: use.at }]);
  }
  const current = tenures.at(-1);
  return Array.from(users, ([address, { commands, refused, isWaiting }]): KeyUser => {
    const isHolder = isHeld && current?.isDeleted === false && current.addresses.has(address);
    return { address, role: isHolder ? "holder" : isWaiting ? "waiter" : "other", commands, refused };
  }).sort((a, b) => ROLE_ORDER.indexOf(a.role) - ROLE_ORDER.indexOf(b.role) || b.commands - a.commands);
}

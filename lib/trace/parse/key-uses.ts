// Splits a call into what it did to each key. Calls with the same `unit` belong to one transaction. Four kinds of
// effect do not count as writes: `probe` asks whether the key exists, `compare` reads its holder, `invalid` was
// rejected, and `other` is treated as having no effect on the lock.

import { hash } from "node:crypto";
import { READING_TOKEN } from "@/lib/engine/core";
import { areUnlockKeys } from "@/lib/masters/layouts";
import { type Call, copyText, isScript, unescapeBytes } from "./calls";
import { type Effect, listEffects } from "./commands";
import { findHolderScript, withoutGuard } from "./guard-markers";
import { READING_SCRIPTS, REMOVAL_SCRIPTS } from "./own-commands";

/** What one call (a command or a script) did to one key. */
export interface KeyUse extends Pick<Call, "address" | "at" | "serverAt" | "unit"> {
  readonly key: string;
  readonly effects: readonly Effect[];
  /** Null for a single command. */
  readonly script: ScriptInput | null;
}

interface ScriptInput {
  /** Its SHA-1, or the name of a function. */
  readonly id: string;
  /** It changed any key. */
  readonly hasWritten: boolean;
  /** It is the engine's `takeOver`, which replaces a token that its holder has passed on. */
  readonly isTakeover: boolean;
  /** Arguments that may be tokens. */
  readonly tokens: readonly string[];
  /** The script has several arguments, and one is a number that may be a TTL. */
  readonly hasTtl: boolean;
  /** Its keys show that it is a release, although it has a TTL. */
  readonly isUnlock: boolean;
  /**
   * The string and TTL that the script would presumably have written. Set if these were its only two arguments and it
   * ran nothing but EXISTS. The TTL may be in seconds or milliseconds.
   */
  readonly offer: { readonly value: string; readonly ttl: number } | null;
  /** MONITOR printed none of its commands. */
  readonly isOpaque: boolean;
}

export const NUMBER = /^-?[\d.]{1,16}$/;
/**
 * The smallest script argument that is taken for a TTL, since a smaller number is more often a count. `hasTtl` accepts
 * any number if the script ran EXISTS.
 */
const TTL_MIN = 10;
/**
 * Limits on a script's tokens and on its effects per key, which no lock script exceeds. They bound the cost: each key
 * gets a copy of the tokens, and `KeyModel` compares each effect with the others.
 */
const TOKENS_MAX = 32;
const EFFECTS_MAX = 100;
const VALUE_LENGTH_MAX = 256;
/** The argument of a takeover as MONITOR prints it: the new token, then each one that it replaces, after a NUL. */
const TAKEOVER_TOKENS = /^[0-9a-f]{40}\\x00[0-9a-f]{40}/;

/** Excludes TTLs, counters and constants such as `1` or `locked`, which every client sends. */
export function mayBeToken(word: string): boolean {
  return word.length >= 8 && !NUMBER.test(word) && !/^([a-z_-]{1,15}|[A-Z_-]{1,15})$/.test(word);
}

/** The tokens in a script's argument. A takeover that changed nothing is no use of the tokens that it would replace. */
function splitTokens(word: string, hasWritten: boolean): string[] {
  return TAKEOVER_TOKENS.test(word) ? word.split("\\x00", hasWritten ? TOKENS_MAX : 1) : [word];
}

export function listKeyUses(sent: Call): KeyUse[] {
  const call = withoutGuard(sent);
  const { address, at, unit, serverAt, inner } = call;
  if (!isScript(call))
    return listEffects(call, serverAt).map((effect) => ({
      key: effect.key,
      address,
      at,
      serverAt,
      unit,
      effects: [effect],
      script: null,
    }));
  const [source = "", keyCount, ...rest] = call.args;
  const id = /^eval(_ro)?$/.test(call.name) ? hashScript(source) : source;
  if (READING_SCRIPTS.has(id)) return [];
  const effects = inner.flatMap((command) => listEffects(command, serverAt));
  // A check changes nothing. A reclaim continues a hold that began before the server did, so it is no acquire or renewal.
  if (findHolderScript(sent) !== null) {
    const written = new Set(effects.filter(isWrite).map(({ key }) => key));
    return Array.from(written, (key) => ({
      key,
      address,
      at,
      serverAt,
      unit,
      effects: [{ key, kind: "unknown" }],
      script: null,
    }));
  }
  const keys = rest.slice(0, Number(keyCount));
  const given = rest.slice(Number(keyCount));
  const values = given.filter((word) => word !== READING_TOKEN);
  const [value = "", ttl] = values;
  const isProbing = inner.some(({ name }) => name === "exists");
  const isOffer = values.length === 2 && Number(ttl) >= TTL_MIN && inner.every(({ name }) => name === "exists");
  const hasWritten = effects.some(isWrite);
  const script = {
    id,
    hasWritten,
    isTakeover: values.some((word) => TAKEOVER_TOKENS.test(word)),
    tokens: values
      .flatMap((word) => splitTokens(word, hasWritten))
      .filter(mayBeToken)
      .slice(0, TOKENS_MAX),
    hasTtl: values.length > 1 && values.some((word) => NUMBER.test(word) && (isProbing || Number(word) >= TTL_MIN)),
    isUnlock: areUnlockKeys(keys),
    offer: isOffer ? { value, ttl: Number(ttl) } : null,
    isOpaque: inner.length === 0,
  };
  const byKey = new Map<string, Effect[]>(keys.map((key) => [key, []]));
  for (const effect of effects) byKey.getOrInsert(effect.key, []).push(effect);
  for (const [key, own] of byKey)
    if (own.splice(EFFECTS_MAX).some(isWrite) || call.isTruncated) own.push({ key, kind: "unknown" });
  // A script that failed before it wrote a key was not refused, and its token did not mismatch.
  const hasFailed = effects.at(-1)?.kind === "invalid";
  for (const [key, own] of byKey)
    if (!own.some(isWrite) && (hasFailed || own.some(({ kind }) => kind === "invalid")))
      byKey.set(key, [{ key, kind: "invalid" }]);
  // An engine client that waits for the restart guard reads the key with an extension that cannot succeed.
  if (values.length < given.length) for (const [key, own] of byKey) if (!own.some(isWrite)) byKey.delete(key);
  return Array.from(byKey, ([key, effects]) => ({ key, address, at, serverAt, unit, effects, script }));
}

/** The SHA-1 by which EVALSHA calls a script. @param printed its text as MONITOR prints it */
export function hashScript(printed: string): string {
  return hash("sha1", Buffer.from(unescapeBytes(printed), "latin1"));
}

/** Replaces the middle of a long value with a hash. Equal values stay equal, and both ends still show the format. */
export function shorten(value: string): string {
  return value.length <= VALUE_LENGTH_MAX
    ? value
    : `${value.slice(0, VALUE_LENGTH_MAX / 2)}${hash("sha1", value)}${value.slice(-8)}`;
}

/** A copy to keep, with short values and no reference to the input. */
export function copyUse({ key: printed, address, at, serverAt, unit, effects, script }: KeyUse): KeyUse {
  const key = copyText(printed);
  const keep = (value: string): string => copyText(shorten(value));
  return {
    key,
    address: copyText(address),
    at,
    serverAt,
    unit,
    effects: effects.map(({ kind, value, ttlMs, ttlConditions, only, unless, field, entries, isSwap }) => ({
      key,
      kind,
      entries,
      isSwap,
      ttlMs,
      ttlConditions,
      field: field && keep(field),
      value: value && keep(value),
      only: typeof only === "string" ? keep(only) : only,
      unless: unless && keep(unless),
    })),
    script: script && {
      ...script,
      id: keep(script.id),
      tokens: script.tokens.map(keep),
      offer: script.offer && { value: keep(script.offer.value), ttl: script.offer.ttl },
    },
  };
}

/** An estimate of the memory that a use takes. */
export function estimateBytes({ key, effects, script }: KeyUse): number {
  const effectBytes = effects.reduce(
    (sum, { value = "", field = "" }) => sum + 200 + key.length + value.length + field.length,
    0,
  );
  return 250 + key.length + effectBytes + (script?.tokens.reduce((sum, token) => sum + 32 + token.length, 250) ?? 0);
}

/** A revoke or a force-expire by a console. */
export function isOwnAction({ script }: KeyUse): boolean {
  return script !== null && REMOVAL_SCRIPTS.has(script.id);
}

export function isWrite({ kind }: Effect): boolean {
  return kind !== "probe" && kind !== "compare" && kind !== "other" && kind !== "invalid";
}

/** Redis rejected the command, or a command of the script, and the key stayed as it was. */
export function isInvalid({ effects }: KeyUse): boolean {
  return effects.length > 0 && effects.every(({ kind }) => kind === "invalid");
}

export function hasEffect({ effects }: KeyUse, ...kinds: readonly Effect["kind"][]): boolean {
  return effects.some(({ kind }) => kinds.includes(kind));
}

/** A script with a TTL looked at the key and left it as it was, as a refused acquire does. */
export function isLikeRefusedScript(use: KeyUse): boolean {
  const { script, effects } = use;
  if (!script?.hasTtl || effects.some(isWrite)) return false;
  // A script that only asks whether the key exists, and goes on to write others, has read a flag.
  if (script.hasWritten && effects.every(({ kind }) => kind === "probe")) return false;
  return hasEffect(use, "probe") || (script.tokens.length > 0 && (script.isOpaque || hasEffect(use, "compare")));
}

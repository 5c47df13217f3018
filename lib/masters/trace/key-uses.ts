// Splits a call into what it did to each key.

import { READ, READ_IDLE, READ_TTLS } from "../lua/scripts.generated";
import { type Call, escapeBytes, isScript } from "./calls";
import { type Effect, listEffects } from "./commands";

export interface KeyUse extends Pick<Call, "address" | "at" | "unit"> {
  readonly key: string;
  readonly effects: readonly Effect[];
  /** Null for a single command. */
  readonly script: ScriptInput | null;
}

interface ScriptInput {
  /** Arguments that may be tokens. */
  readonly tokens: readonly string[];
  /** One of several arguments is a number, as a TTL is. */
  readonly hasTtl: boolean;
  /** Set if it got just a value and a TTL, in either unit, and only asked whether its keys exist: it would have written a string. */
  readonly offer: { readonly value: string; readonly ttl: number } | null;
  /** MONITOR printed none of its commands. */
  readonly isOpaque: boolean;
}

export const NUMBER = /^-?[\d.]{1,16}$/;
/** A smaller number is more often a count. */
const TTL_MIN = 10;
/** A console reads a key after every change. */
const OWN_SCRIPTS = new Set([READ, READ_TTLS, READ_IDLE].flatMap(({ sha, source }) => [sha, escapeBytes(source)]));

/** Excludes TTLs, counters and constants such as `1` or `locked`, which every client sends. */
export function mayBeToken(word: string): boolean {
  return word.length >= 8 && !NUMBER.test(word) && !/^([a-z_-]{1,15}|[A-Z_-]{1,15})$/.test(word);
}

export function listKeyUses(call: Call): KeyUse[] {
  const { address, at, unit, serverAt, inner } = call;
  if (!isScript(call))
    return listEffects(call, serverAt).map((effect) => ({
      key: effect.key,
      address,
      at,
      unit,
      effects: [effect],
      script: null,
    }));
  const [source = "", keyCount, ...rest] = call.args;
  if (OWN_SCRIPTS.has(source)) return [];
  const values = rest.slice(Number(keyCount));
  const [value = "", ttl] = values;
  const isProbing = inner.some(({ name }) => name === "exists");
  const isOffer = values.length === 2 && Number(ttl) >= TTL_MIN && inner.every(({ name }) => name === "exists");
  const script = {
    tokens: values.filter(mayBeToken),
    hasTtl: values.length > 1 && values.some((word) => NUMBER.test(word) && (isProbing || Number(word) >= TTL_MIN)),
    offer: isOffer ? { value, ttl: Number(ttl) } : null,
    isOpaque: inner.length === 0,
  };
  const byKey = new Map<string, Effect[]>(rest.slice(0, Number(keyCount)).map((key) => [key, []]));
  for (const effect of inner.flatMap((command) => listEffects(command, serverAt)))
    if (!byKey.get(effect.key)?.push(effect)) byKey.set(effect.key, [effect]);
  return Array.from(byKey, ([key, effects]) => ({ key, address, at, unit, effects, script }));
}

export function hasEffect({ effects }: KeyUse, ...kinds: readonly Effect["kind"][]): boolean {
  return effects.some(({ kind }) => kinds.includes(kind));
}

/** A script with a TTL looked at the key and left it as it was, as a refused acquire does. */
export function hasOnlyLooked(use: KeyUse): boolean {
  const { script, effects } = use;
  if (!script?.hasTtl || effects.some(({ kind }) => kind !== "probe" && kind !== "compare" && kind !== "other"))
    return false;
  return hasEffect(use, "probe") || (script.tokens.length > 0 && (script.isOpaque || hasEffect(use, "compare")));
}

// Builds a layout from an operator's description, for locks that the built-in layouts do not know. Two things are read
// from a key. The *holder* is a name for display, such as `worker-3` in the value `worker-3:9f2c`. The *owner* is the
// secret content that identifies the hold, here the whole value. A release checks that the key still has this owner.

import { bytesOf } from "./bytes";
import { globMatcher } from "./glob";
import {
  type Identity,
  isComplete,
  jointOwner,
  type KeySample,
  type Layout,
  type LocksOn,
  ownerOfMembers,
  pairsOf,
} from "./layout";
import {
  compareAndDelete,
  type Release,
  type ReleaseStep,
  recipe,
  refused,
  removeMembers,
  TOO_MANY_HOLDERS,
} from "./release";

/**
 * An operator's expression is only applied to this many characters of a value. With several `.*` its time grows as a power of the length, and other
 * clients write the values.
 */
const EXPRESSION_TEXT_MAX = 256;

/** A layout that an operator has described, already validated by `lib/setup`. */
export interface DeclaredLayout {
  readonly id: string;
  readonly label: string;
  /** Redis glob pattern of the keys. */
  readonly pattern: string;
  readonly type: "string" | "hash" | "set" | "zset";
  /** Which part of the value is the holder's name; null = none. */
  readonly holder:
    | { readonly kind: "regex"; readonly source: string }
    | { readonly kind: "json"; readonly path: readonly string[] }
    | { readonly kind: "field"; readonly name: string }
    | null;
  /** Why the console must not release such a lock; null = it may. */
  readonly refusal: string | null;
  /** Default `either`. */
  readonly locksOn?: LocksOn;
  /** Published after a release. `{key}` stands for the key. */
  readonly publish: { readonly channel: string; readonly message: string } | null;
}

/** The layout for a description. Its recognitions are certain, since operators describe their own keys. */
export function declaredLayout(declared: DeclaredLayout): Layout {
  const { id, label, type, refusal, locksOn = "either" } = declared;
  const fits = globMatcher(declared.pattern);
  const holderOf = holderReader(declared);
  return {
    id,
    label,
    type,
    locksOn,
    identify(sample) {
      if (!fits(sample.key)) return null;
      const owner = ownerOf(sample, declared);
      return {
        confidence: "certain",
        holderLabel: holderOf(sample),
        // Different clients may write the same value: a description does not say whether values are unique.
        mayRepeat: true,
        owner,
        // A revoke replaces the whole value of a string, so it does not apply to other types.
        isRevocable: type === "string" && refusal === null,
        release: () => (refusal === null ? releaseOf(sample, declared, owner) : refused(refusal)),
      };
    },
  };
}

function ownerOf(sample: KeySample, { type, holder }: DeclaredLayout): Identity["owner"] {
  switch (type) {
    case "string":
      return sample.value;
    case "hash": {
      const fields = pairsOf(sample);
      const named = holder?.kind === "field" ? fields.filter(([name]) => name === bytesOf(holder.name)) : fields;
      return named.length === 0 ? null : jointOwner(named.map(([name, value]) => `${name} ${value}`));
    }
    case "zset":
    case "set":
      return ownerOfMembers(sample, membersOf(sample));
    default:
      return type satisfies never;
  }
}

function releaseOf(sample: KeySample, declared: DeclaredLayout, owner: Identity["owner"]): Release {
  const { key, value } = sample;
  const wake = wakeOf(key, declared);
  if (owner === null) return refused("The key does not identify its holder, so it cannot be compared.");
  switch (declared.type) {
    case "string":
      return value === null ? refused("Its value is too long to be compared.") : compareAndDelete(key, value, wake);
    case "hash": {
      const { holder } = declared;
      const named = pairsOf(sample).filter(([name]) => holder?.kind !== "field" || name === bytesOf(holder.name));
      const own = bytesOf(key);
      const expects = named.map(([element, is]) => ({ kind: "element", key: own, element, value: is }) as const);
      return recipe(key, expects, [{ kind: "delete", key: own }, ...wake]);
    }
    case "zset":
    case "set":
      return isComplete(sample) ? withSteps(removeMembers(key, membersOf(sample)), wake) : TOO_MANY_HOLDERS;
    default:
      return declared.type satisfies never;
  }
}

function membersOf(sample: KeySample): readonly string[] {
  return sample.type === "zset" ? pairsOf(sample).map(([member]) => member) : (sample.elements?.words ?? []);
}

function withSteps(release: Release, more: readonly ReleaseStep[]): Release {
  if (release.kind === "refused") return release;
  return { kind: "recipe", recipe: { ...release.recipe, steps: [...release.recipe.steps, ...more] } };
}

function wakeOf(key: string, { publish }: DeclaredLayout): readonly ReleaseStep[] {
  if (publish === null) return [];
  const filled = (text: string) => bytesOf(text).replaceAll("{key}", () => bytesOf(key));
  return [{ kind: "publish", channel: filled(publish.channel), message: filled(publish.message) }];
}

/** @returns a function that reads the holder's name from a key */
function holderReader({ holder }: DeclaredLayout): (sample: KeySample) => string | null {
  switch (holder?.kind) {
    case "regex": {
      const expression = new RegExp(holder.source);
      return ({ value, elements }) => {
        const match = expression.exec((value ?? elements?.words[0] ?? "").slice(0, EXPRESSION_TEXT_MAX));
        return match === null ? null : (match[1] ?? match[0]);
      };
    }
    case "json":
      return ({ value }) => (value === null ? null : atPath(value, holder.path));
    case "field":
      return (sample) => pairsOf(sample).find(([name]) => name === bytesOf(holder.name))?.[1] ?? null;
    case undefined:
      return () => null;
    default:
      return holder satisfies never;
  }
}

function atPath(text: string, path: readonly string[]): string | null {
  let at: unknown;
  try {
    at = JSON.parse(text);
  } catch {
    return null; // Not JSON, so the holder has no name.
  }
  for (const name of path) {
    if (typeof at !== "object" || at === null || !Object.hasOwn(at, name)) return null;
    at = (at as Readonly<Record<string, unknown>>)[name];
  }
  return typeof at === "string" || typeof at === "number" ? String(at) : null;
}

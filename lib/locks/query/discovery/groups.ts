// Builds the table of Discovery, which samples the nodes' keys and shows which of them look like locks. A *group* is
// the sampled keys of one family and Redis type. It gets two ratings:
// - `certainty`: whether its keys count as confirmed locks, possible locks or data (null)
// - `looksLikeLock`: how well their format matches a lock library's layout. A rule overrides it, and it is at most
//   `possible` for an unconfirmed group.

import { type DiscoveryAnswer, escapeGlob, type FamilyOf, hasWord, maskIds, type Rule } from "@/lib/contract";
import { bytesOfKey } from "@/lib/engine/core";
import {
  classifyValue,
  confirmKey,
  isConfirmedByAgreement,
  type KeySample,
  type Layouts,
  LOCK_LIKE_NAME,
  looksLikeLock,
  type Recognition,
  recogniseByAgreement,
} from "@/lib/masters/layouts";
import { Families } from "../../recognize/families";
import type { LockRules } from "../../recognize/rules";

/** One key on one node. */
export interface NodeKeySample {
  readonly node: string;
  readonly keySample: KeySample;
}

/** The keys of one family and Redis type, and whether they look like locks. */
type Group = DiscoveryAnswer["groups"][number];

/** What decides grouping and certainty besides the keys themselves. */
interface GroupContext {
  /** The families that the loop has learned. */
  readonly familyOf?: FamilyOf | undefined;
  readonly rules?: LockRules | undefined;
  /** Whether a node is a copy of another, such as a replica. An equal value there does not confirm a lock. */
  readonly isCopy?: (node: string) => boolean;
  readonly isConfigured?: (key: string) => boolean;
}

type Judgement = Pick<Group, "looksLikeLock" | "label" | "why">;

/** The share of its keys that must be confirmed, or match a layout, for the same to be said of the group. */
const SHARE_MIN = 0.8;
const EXAMPLES_MAX = 3;
/** The pattern for locks whose names have nothing in common. It would also include every other key. */
const EVERY_KEY = "*";
const RANK: readonly Group["looksLikeLock"][] = ["certain", "probable", "possible", "no"];

/**
 * Groups a sample of keys by family and type, and decides which groups look like locks. Those come first, the most certain ones at the top.
 *
 * @param samples a limited number of keys from the nodes
 * @param isCovered whether the console already reads a key
 */
export function groupsOf(
  samples: readonly NodeKeySample[],
  layouts: Layouts,
  isCovered: (key: string) => boolean,
  context: GroupContext = {},
): readonly Group[] {
  const byKey = Map.groupBy(samples, ({ keySample }) => keySample.key);
  const samplesOf = (key: string) => byKey.get(key) ?? [];
  const groups: Group[] = [];
  const certainties = new Map(
    Array.from(byKey, ([key, own]) => [key, assessKey(key, dropCopies(own, context), layouts, context)]),
  );
  for (const [pattern, keys] of groupByFamily(certainties, context)) {
    const byType = Map.groupBy(keys, (key) => samplesOf(key)[0]?.keySample.type ?? "none");
    for (const [type, own] of byType) {
      const recognised = own.map((key) => recognitionOf(dropCopies(samplesOf(key), context), layouts));
      const [first = null, ...others] = new Set(own.map((key) => context.rules?.match(key) ?? null));
      const rule = others.length === 0 ? first : null;
      const certainty = combineCertainty(own.map((key) => certainties.get(key) ?? null));
      groups.push({
        pattern,
        type,
        keys: own.length,
        expiring: own.filter((key) => samplesOf(key).every(({ keySample }) => keySample.hasExpiry)).length,
        covered: own.filter(isCovered).length,
        nodes: [...new Set(own.flatMap((key) => samplesOf(key).map(({ node }) => node)))].sort(),
        examples: own.slice(0, EXAMPLES_MAX),
        certainty,
        rule,
        ...applyCertainty(judge(pattern, recognised), certainty, rule),
      });
    }
  }
  return groups.sort((a, b) => RANK.indexOf(a.looksLikeLock) - RANK.indexOf(b.looksLikeLock) || b.keys - a.keys);
}

/**
 * The value of `REDLOCK_KEY_PATTERNS` with which the console also reads the groups that look like locks. Existing patterns stay in it, since a sample
 * may contain none of their locks.
 *
 * @param present the current patterns; null when there are none, and every key is read
 * @returns null when there is nothing to add
 */
export function patternsLine(groups: readonly Group[], present: readonly string[] | null): string | null {
  const found = groups
    .filter(({ looksLikeLock, covered, keys }) => looksLikeLock !== "no" && (present === null || covered < keys))
    // A configured pattern confirms its keys, so a token-shaped value alone is not enough.
    .filter(({ certainty, pattern }) => certainty === "confirmed" || looksLikeLock(pattern, { recognition: null }))
    .map(({ pattern }) => pattern)
    .filter((pattern) => pattern !== EVERY_KEY);
  if (found.length === 0) return null;
  const patterns = [...new Set([...(present ?? []), ...found])];
  return `REDLOCK_KEY_PATTERNS="${patterns.join(" ").replace(/[\\"$`]/g, "\\$&")}"`;
}

/**
 * Groups keys by name pattern. The sample learns its own families instead of adding to those of the loop, because the
 * loop stores what it learns, and the name of a data key can be a secret. Confirmed locks, possible locks and data are
 * learned separately, so that a cache's family does not absorb the few locks under its prefix.
 */
function groupByFamily(
  certainties: ReadonlyMap<string, Group["certainty"]>,
  { familyOf = maskIds }: GroupContext,
): ReadonlyMap<string, readonly string[]> {
  const families = { confirmed: new Families(), possible: new Families(), data: new Families() };
  const select = (key: string): Families => families[certainties.get(key) ?? "data"];
  const keys = [...certainties.keys()];
  const noted = new Map(keys.map((key) => [key, select(key).note(familyOf(decodeName(key)))]));
  return Map.groupBy(keys, (key) => toPattern(select(key).find(noted.get(key) ?? key)));
}

/** The name of a key that is not UTF-8, with one character per byte. Bytes outside ASCII become a control character. */
function decodeName(key: string): string {
  const bytes = bytesOfKey(key);
  return bytes === null ? key : Array.from(bytes, (byte) => String.fromCharCode(Math.min(byte, 0x7f))).join("");
}

/** Converts a family to a glob pattern. A character that a list of patterns cannot contain becomes `?`. */
function toPattern(family: string): string {
  if (!hasWord(family)) return EVERY_KEY;
  return family
    .split("*")
    .map(escapeGlob)
    .join("*")
    .replace(/[\s,\p{Cc}]/gu, "?");
}

function dropCopies(samples: readonly NodeKeySample[], { isCopy }: GroupContext): readonly NodeKeySample[] {
  const independent = samples.filter(({ node }) => !isCopy?.(node));
  return independent.length > 0 ? independent : samples.slice(0, 1);
}

function assessKey(
  key: string,
  samples: readonly NodeKeySample[],
  layouts: Layouts,
  { rules, isConfigured }: GroupContext,
): Group["certainty"] {
  const rule = rules?.match(key);
  if (rule) return rule.kind === "locks" ? "confirmed" : null;
  if (isConfigured?.(key)) return "confirmed";
  let isPossible = false;
  for (const { keySample } of samples) {
    const { type, value, hasExpiry } = keySample;
    const recognition = layouts.identify(keySample)?.recognition ?? null;
    const shape = { type, recognition, valueKind: classifyValue(value, recognition?.id) };
    const isShared = samples.filter((other) => other.keySample.value === value).length > 1;
    if (confirmKey(key, shape) !== null || (isShared && isConfirmedByAgreement(key, shape, hasExpiry)))
      return "confirmed";
    isPossible ||= looksLikeLock(key, shape);
  }
  return isPossible ? "possible" : null;
}

function combineCertainty(keys: readonly Group["certainty"][]): Group["certainty"] {
  if (keys.filter((certainty) => certainty === "confirmed").length >= SHARE_MIN * keys.length) return "confirmed";
  return keys.some((certainty) => certainty !== null) ? "possible" : null;
}

function applyCertainty(byFormat: Judgement, certainty: Group["certainty"], rule: Rule | null): Judgement {
  if (rule?.kind === "locks") return { ...byFormat, looksLikeLock: "certain", why: ["A rule marks them as locks."] };
  if (rule !== null) return { looksLikeLock: "no", label: null, why: ["A rule marks them as not locks."] };
  if (certainty === "confirmed" || byFormat.looksLikeLock === "no") return byFormat;
  return {
    ...byFormat,
    looksLikeLock: "possible",
    why: [...byFormat.why, "Unconfirmed: sessions, tokens and cache entries can look the same."],
  };
}

/** Recognizes a key's layout by its value on any node, or else by how many nodes have the same value. */
function recognitionOf(samples: readonly NodeKeySample[], layouts: Layouts): Recognition | null {
  let shape: Recognition | null = null;
  for (const { keySample } of samples) {
    const recognition = layouts.identify(keySample)?.recognition ?? null;
    // `counts` is set if the key on one node is too little evidence of a lock.
    if (recognition !== null && recognition.counts === undefined) return recognition;
    shape ??= recognition;
  }
  const values = samples.flatMap(({ keySample }) => keySample.value ?? []);
  const most = Math.max(0, ...values.map((value) => values.filter((other) => other === value).length));
  return recogniseByAgreement({
    nodesWithSameValue: most,
    hasExpiry: samples.every(({ keySample }) => keySample.hasExpiry),
    shape,
  });
}

/** Decides whether a group looks like locks from the layouts recognized for its keys, or else from its pattern. */
function judge(pattern: string, recognised: readonly (Recognition | null)[]): Judgement {
  const known = recognised.filter((recognition) => recognition !== null);
  const ranked = [...Map.groupBy(known, ({ id }) => id).values()].sort((a, b) => b.length - a.length);
  const why = ranked.map(
    ([{ label, confidence }, ...others]) =>
      `${others.length + 1} of ${recognised.length} match: ${label} (${confidence}).`,
  );
  if (known.length > 0 && pattern === EVERY_KEY) {
    why.push("No pattern separates these names from other keys. Leave REDLOCK_KEY_PATTERNS unset to list them.");
  }
  const [most] = ranked[0] ?? [];
  if (most !== undefined && known.length >= SHARE_MIN * recognised.length) {
    return { looksLikeLock: most.confidence, label: most.label, why };
  }
  if (LOCK_LIKE_NAME.test(pattern)) {
    why.push(
      "The name suggests a lock, but the format is unknown. Add a rule, or describe the format in REDLOCK_LAYOUTS.",
    );
    return { looksLikeLock: "possible", label: most?.label ?? null, why };
  }
  why.push("Neither the names nor the values look like locks.");
  return { looksLikeLock: "no", label: null, why };
}

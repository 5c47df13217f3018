import type { DiscoveryAnswer } from "@/lib/api/contract";
import {
  type Layouts,
  type Recognition,
  recogniseByAgreement,
  type Sighting,
  TELLING_NAME,
} from "@/lib/masters/layouts";
import { add, groupKeys } from "./name-patterns";

/** One key on one node. */
export interface Sample {
  readonly node: string;
  readonly sighting: Sighting;
}

/** Keys of one kind, and whether they look like locks. */
type Group = DiscoveryAnswer["groups"][number];

/** This part of a group must be recognised as one kind for the whole group to count as that kind. */
const SHARE_MIN = 0.8;
const EXAMPLES_MAX = 3;
/** The pattern for locks whose names have nothing in common. It would also include every other key. */
const EVERY_KEY = "*";
const RANK: readonly Group["looksLikeLock"][] = ["certain", "probable", "possible", "no"];

/**
 * Groups a sample of keys by name and type, and decides which groups look like locks. Those come first, the most certain ones at the top.
 *
 * @param samples a limited number of keys from the nodes
 * @param isCovered whether the console already reads a key
 */
export function groupsOf(
  samples: readonly Sample[],
  layouts: Layouts,
  isCovered: (key: string) => boolean,
): readonly Group[] {
  const byKey = new Map<string, Sample[]>();
  for (const sample of samples) add(byKey, sample.sighting.key, sample);
  const samplesOf = (key: string) => byKey.get(key) ?? [];
  const groups: Group[] = [];
  for (const [pattern, keys] of groupKeys([...byKey.keys()])) {
    const byType = new Map<string, string[]>();
    for (const key of keys) add(byType, samplesOf(key)[0]?.sighting.type ?? "none", key);
    for (const [type, own] of byType) {
      const recognised = own.map((key) => recognitionOf(samplesOf(key), layouts));
      groups.push({
        pattern,
        type,
        keys: own.length,
        expiring: own.filter((key) => samplesOf(key).every(({ sighting }) => sighting.hasExpiry)).length,
        covered: own.filter(isCovered).length,
        nodes: [...new Set(own.flatMap((key) => samplesOf(key).map(({ node }) => node)))].sort(),
        examples: own.slice(0, EXAMPLES_MAX),
        ...judge(pattern, recognised),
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
    .map(({ pattern }) => pattern)
    .filter((pattern) => pattern !== EVERY_KEY);
  if (found.length === 0) return null;
  const patterns = [...new Set([...(present ?? []), ...found])];
  return `REDLOCK_KEY_PATTERNS="${patterns.join(" ").replace(/[\\"$`]/g, "\\$&")}"`;
}

/** By its value on any node, otherwise by how many nodes have the same value. */
function recognitionOf(samples: readonly Sample[], layouts: Layouts): Recognition | null {
  let shape: Recognition | null = null;
  for (const { sighting } of samples) {
    const recognition = layouts.identify(sighting)?.recognition ?? null;
    if (recognition !== null && recognition.counts === undefined) return recognition;
    shape ??= recognition;
  }
  const values = samples.flatMap(({ sighting }) => sighting.value ?? []);
  const most = Math.max(0, ...values.map((value) => values.filter((other) => other === value).length));
  return recogniseByAgreement({
    nodesWithSameValue: most,
    hasExpiry: samples.every(({ sighting }) => sighting.hasExpiry),
    shape,
  });
}

function judge(
  pattern: string,
  recognised: readonly (Recognition | null)[],
): Pick<Group, "looksLikeLock" | "label" | "why"> {
  const byLayout = new Map<string, Recognition[]>();
  for (const recognition of recognised) if (recognition !== null) add(byLayout, recognition.id, recognition);
  const ranked = [...byLayout.values()].sort((a, b) => b.length - a.length);
  const known = ranked.flat().length;
  const why = ranked.flatMap((alike) =>
    alike
      .slice(0, 1)
      .map(({ label, confidence }) => `${alike.length} of ${recognised.length} look like ${label} (${confidence}).`),
  );
  if (known > 0 && pattern === EVERY_KEY) {
    why.push("No pattern tells their names from others: leave REDLOCK_KEY_PATTERNS unset to see them.");
  }
  const [most] = ranked[0] ?? [];
  if (most !== undefined && known >= SHARE_MIN * recognised.length) {
    return { looksLikeLock: most.confidence, label: most.label, why };
  }
  if (TELLING_NAME.test(pattern)) {
    why.push(
      "The name says so, but what is in them is of no client the console knows: describe it in REDLOCK_LAYOUTS.",
    );
    return { looksLikeLock: "possible", label: most?.label ?? null, why };
  }
  why.push("Neither their names nor what is in them looks like a lock.");
  return { looksLikeLock: "no", label: null, why };
}

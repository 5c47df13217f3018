// Identifies the holds of a dry run of a search, so that a later command can act on exactly those.

import { createHash } from "node:crypto";
import { formatExpiry, parseHoldId } from "@/lib/api/actions";
import type { Target } from "@/lib/contract";

export const PREVIEW_ID = /^[0-9a-f]{12}(_(-?[0-9a-z]+(\.[0-9a-z]+)*)?)*$/;

type MayRepeat = (target: Target) => boolean;

/** A hash of the names and values, then the expiry times of each hold whose value may repeat. */
export function formatPreviewId(targets: readonly Target[], mayRepeat: MayRepeat): string {
  const expiries = sortByName(targets)
    .filter(mayRepeat)
    .map(({ holdId = "" }) => encodeTimes(parseHoldId(holdId).expiry ?? []));
  return [hashValues(targets), ...expiries].join("_");
}

/**
 * Gives each hold whose value may repeat the expiry that the dry run saw, for the action to compare.
 *
 * @returns null if these are not the names and values of that dry run
 */
export function applyPreviewId(id: string, targets: readonly Target[], mayRepeat: MayRepeat): Target[] | null {
  const [hash, ...expiries] = id.split("_");
  const repeating = sortByName(targets).filter(mayRepeat);
  if (hash !== hashValues(targets) || expiries.length !== repeating.length) return null;
  const seen = new Map(repeating.map((target, index) => [target, expiries[index]]));
  return targets.map((target) => {
    const times = seen.get(target);
    // The hold ID of this command's own preview would vouch for a hold that began after the dry run.
    return times ? { ...target, holdId: undefined, expiry: formatExpiry(decodeTimes(times)) } : target;
  });
}

function sortByName(targets: readonly Target[]): Target[] {
  return targets.toSorted((a, b) => (a.resource < b.resource ? -1 : 1));
}

function hashValues(targets: readonly Target[]): string {
  const values = sortByName(targets).map(({ id, fingerprint }) => [id, fingerprint]);
  return createHash("sha256").update(JSON.stringify(values)).digest("hex").slice(0, 12);
}

/** The earliest time and the distances of the others, so that 5,000 holds on five nodes fit into one argument. */
function encodeTimes(times: readonly number[]): string {
  const [first, ...others] = times.toSorted((a, b) => a - b);
  return first === undefined ? "" : [first, ...others.map((time) => time - first)].map((n) => n.toString(36)).join(".");
}

function decodeTimes(text: string): number[] {
  const [first = 0, ...distances] = text.split(".").map((part) => Number.parseInt(part, 36));
  return [first, ...distances.map((distance) => first + distance)];
}

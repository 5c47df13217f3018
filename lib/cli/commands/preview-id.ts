// Identifies the holds of a dry run of a search, so that a later command can act on exactly those.

import { createHash } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import { HOLD_ID_LENGTH_MAX } from "@/lib/api/actions";
import { MATCHES_MAX, type Target } from "@/lib/contract";

export const PREVIEW_ID = /^[0-9a-f]{12}(_[\w-]+)?$/;

/** Ends the entry of a hold whose active holder was accepted. */
const ACTIVE = "!";

/** A hash of the names and values, then each hold's ID, which has its expiry. Compressed, to fit one argument. */
export function formatPreviewId(targets: readonly Target[]): string {
  const entries = sortByName(targets).map(({ holdId = "", fingerprint, expiry }) =>
    // A token of the engine has no `expiry`. The hash covers the fingerprint, with which each ID begins.
    expiry === undefined ? "" : holdId.slice(fingerprint.length) + (expiry === "any" ? ACTIVE : ""),
  );
  const hash = hashValues(targets);
  return entries.some(Boolean) ? `${hash}_${deflateRawSync(entries.join()).toString("base64url")}` : hash;
}

/**
 * Gives each hold the ID that it had in the dry run. The ID of this command's own preview would vouch for a hold that
 * began after the dry run, and for a holder that has become active.
 *
 * @returns null if these are not the names and values of that dry run
 */
export function applyPreviewId(id: string, targets: readonly Target[]): Target[] | null {
  const hash = hashValues(targets);
  const entries = id === hash ? targets.map(() => "") : readEntries(id.slice(hash.length + 1));
  if (!id.startsWith(hash) || entries?.length !== targets.length) return null;
  return sortByName(targets).map((target, index) => {
    const entry = entries[index] ?? "";
    const holdId = entry === "" ? undefined : target.fingerprint + entry.replace(ACTIVE, "");
    return { ...target, holdId, expiry: entry.endsWith(ACTIVE) ? "any" : undefined };
  });
}

/** @returns null if the text was cut or mistyped */
function readEntries(text: string): string[] | null {
  const maxOutputLength = MATCHES_MAX * (HOLD_ID_LENGTH_MAX + 1);
  try {
    return inflateRawSync(Buffer.from(text, "base64url"), { maxOutputLength }).toString().split(",");
  } catch {
    return null;
  }
}

function sortByName(targets: readonly Target[]): Target[] {
  return targets.toSorted((a, b) => (a.resource < b.resource ? -1 : 1));
}

function hashValues(targets: readonly Target[]): string {
  const values = sortByName(targets).map(({ id, fingerprint }) => [id, fingerprint]);
  return createHash("sha256").update(JSON.stringify(values)).digest("hex").slice(0, 12);
}

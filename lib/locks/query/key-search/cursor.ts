// The whole state of a search is in its cursor, so any console behind a load balancer can continue it.

import { createHash } from "node:crypto";
import { deflateRawSync, inflateRawSync } from "node:zlib";
import * as z from "zod";
import { keySearchGapSchema, refusedField } from "@/lib/contract";

const STATE_BYTES_MAX = 256 * 1024;
const count = z.number().int().nonnegative();

const positionSchema = z.object({
  serverId: z.string(),
  /** Databases still to search. */
  pending: z.array(count),
  /** The SCAN cursor in the first database of `pending`. */
  cursor: z.string().regex(/^\d{1,40}$/),
  /** Without INFO: the next database number to try. */
  nextDatabase: count.nullable(),
  /** An estimate of the keys scanned so far. */
  scannedKeys: count,
  totalKeys: count.nullable(),
});
/** How far the search has come on one server. */
export type ScanPosition = z.infer<typeof positionSchema>;

const stateSchema = z.object({
  /** A hash of the search text and the node IDs, so that a cursor continues only its own search. */
  searchId: z.string(),
  /** By node and shard; null when that server is finished. */
  servers: z.record(z.string(), positionSchema.nullable()),
  /** The reasons why the results so far may be incomplete. */
  gaps: z.array(keySearchGapSchema),
});
type SearchState = z.infer<typeof stateSchema>;

export function shortHash(text: string): string {
  return createHash("sha256").update(text).digest("base64url").slice(0, 10);
}

export function encodeCursor(state: SearchState): string {
  return deflateRawSync(JSON.stringify(state)).toString("base64url");
}

/** @throws AppError invalid_request */
export function decodeCursor(cursor: string, searchId: string): SearchState {
  try {
    const json = inflateRawSync(Buffer.from(cursor, "base64url"), { maxOutputLength: STATE_BYTES_MAX });
    return stateSchema.extend({ searchId: z.literal(searchId) }).parse(JSON.parse(json.toString()));
  } catch {
    throw refusedField("query", "cursor", null, "must be the nextCursor of a search for the same text");
  }
}

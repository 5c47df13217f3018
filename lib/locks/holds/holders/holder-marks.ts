import { type HolderMarks, unwrapToken } from "@/lib/contract";
import { fingerprintOf } from "@/lib/engine/redis";

const ENGINE_CLIENT = /^[0-9a-f]{12}$/;
const REDISSON_CLIENT = /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/;

/**
 * Derives the fingerprints and IDs by which a search finds the holds of a token or client.
 *
 * @param text a full token or client ID, as an application logs it
 */
export function deriveHolderMarks(text: string): HolderMarks {
  const token = unwrapToken(text);
  const id = token.toLowerCase();
  return {
    // Redisson appends `:write` to the thread that holds a write lock.
    fingerprints: [...new Set([text, token, `${token}:write`])].map((value) => fingerprintOf(value)),
    clientId: ENGINE_CLIENT.test(id) ? id : null,
    process: REDISSON_CLIENT.test(id) ? `client ${id.slice(0, 8)}` : null,
  };
}

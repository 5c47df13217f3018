import { isInImage } from "@/lib/config";
import { isLoopback } from "@/lib/contract";
import type { MasterStatus } from "@/lib/engine/redis";

/**
 * Explains what a loopback address means in the container image, for a node that has never answered there. Such an
 * address can also be right, as for a Redis in the same pod.
 *
 * @returns null for any other node
 */
export function explainLoopback(
  address: string,
  { state, lastAnswerMsAgo, shards }: Pick<MasterStatus, "state" | "lastAnswerMsAgo" | "shards">,
): string | null {
  if (state !== "down" || lastAnswerMsAgo !== null || shards !== undefined) return null;
  const host = address.replace(/:\d+$/, "");
  if (!isLoopback(host) || !isInImage()) return null;
  return `The console runs in a container, where ${host} means the container itself. If Redis runs outside it, use an address that the container can reach (docs/deployment.md).`;
}

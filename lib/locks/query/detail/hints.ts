import {
  describeAssumedHeld,
  isAssumedHeld,
  joinWithAnd,
  type LockDetail,
  type LockState,
  nameLibrary,
  nameServers,
} from "@/lib/contract";
import type { Layouts } from "@/lib/masters/layouts";
import { isHeld, type LockFacts } from "../../diagnose/assess/facts";
import { isOverYear } from "../../diagnose/assess/limits";
import { CHECK_UNIT } from "../../diagnose/assess/phrases";

/** Caveats for a lock's page that no other field covers, such as unusual behavior of its client library. */
export function hintsOf(lock: LockState, layouts: Layouts): string[] {
  const hints: string[] = [];
  const layoutId = lock.layout?.id ?? "";
  const isOneServer = layouts.isOneServer(layoutId);
  const alone = lock.nodes.flatMap(({ node, reading, isEnough }) =>
    reading === "token" && (isOneServer || isEnough) ? [node] : [],
  );
  if (lock.nodes.length > 1 && alone.length > 0) {
    const client = nameLibrary(lock.layout) ?? "Its client";
    const locks = isOneServer ? "locks on one server" : "may lock on one server";
    hints.push(
      `${client} ${locks} (${nameServers(alone, lock.nodes).join(", ")}). The console acquires on a quorum, which may be free, so both could hold the lock.`,
    );
  }
  const mayBeLock = lock.certainty === "possible" && lock.resemblance !== undefined;
  if (mayBeLock && lock.nodes.some(({ remainingMs }) => isOverYear(remainingMs))) hints.push(CHECK_UNIT);
  if (isAssumedHeld(lock)) hints.push(`"Held" is an assumption: ${describeAssumedHeld([lock])}`);
  if (lock.verdict === "free" && lock.nodes.some(({ reading }) => reading === "foreign")) {
    hints.push(
      `${nameLibrary(lock.layout) ?? "Its client"} keeps the key after its holders expire. The last holder has expired, so the key does not block clients of this library.`,
    );
  }
  if (lock.verdict === "free" && /%[0-9A-F]{2}/.test(lock.resource))
    hints.push(
      "This name looks percent-encoded, so the lock that you mean may be held. Use its plain name, or in the API its pathId.",
    );
  const unread = lock.nodes.flatMap(({ node, reading }) => (reading === "unknown" ? [node] : []));
  if (lock.verdict === "free" && unread.length > 0) {
    hints.push(`A key may remain on ${nameServers(unread, lock.nodes).join(", ")}, which could not be read.`);
  }
  return hints;
}

/** Hints that explain which statistics a shared lock lacks, and why. */
export function describeSharing(facts: LockFacts): string[] {
  if (facts.purpose !== "shared") return [];
  const hints = ["Hold counts, hold times, saturation and overlaps assume one holder, so a shared lock has none."];
  if (isHeld(facts) && facts.layout?.sharers?.length === 0)
    hints.push("The key has too many holders to read, so their ages are unknown and no hold time applies.");
  return hints;
}

/** A hint about the keys on nodes that a force-expire has missed, if they may be a new holder's. */
export function describeUnclearKeys({ unclearKeys, nodes }: LockDetail): string[] {
  if (unclearKeys === undefined) return [];
  return [
    `A force-expire missed ${nameServers(unclearKeys.nodes, nodes).join(", ")}. The same value is there now, but the console cannot tell an old key from a new holder's.`,
  ];
}

/** What a force-expire has left, and may have left on nodes that still cannot be read. */
export function warnOfMissedKeys({ missedKeys, unreadKeys, nodes: readings }: LockFacts): string | undefined {
  const name = (nodes: readonly string[]): string => joinWithAnd(nameServers(nodes, readings()));
  const sentences: string[] = [];
  if (missedKeys !== undefined)
    sentences.push(`A force-expire missed ${name(missedKeys.nodes)}, and the old key is still there.`);
  if (unreadKeys !== undefined) {
    const { nodes } = unreadKeys;
    const when = nodes.length === 1 ? "that node is" : "those nodes are";
    sentences.push(
      `A force-expire missed ${name(nodes)}, so the old key may remain there. It can be finished when ${when} back.`,
    );
  }
  return sentences.join(" ") || undefined;
}

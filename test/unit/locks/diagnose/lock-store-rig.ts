import { monotonicMs, nodeId } from "@/lib/engine/core";
import { toLockState } from "@/lib/locks/diagnose/lock-state";
import { LockStore, type Recheck } from "@/lib/locks/diagnose/lock-store";
import { describeTimeline } from "@/lib/locks/holds/records/timeline";
import type { ViewContext } from "@/lib/locks/observe/context";
import type { NodeKeyState } from "@/lib/locks/observe/mirror/key-state";

const NODES = ["a", "b", "c", "d", "e"];

/** An empty one that lists every key. */
export function newLockStore(): LockStore {
  return new LockStore({ listsEverything: true, maxTtlMs: null });
}

/** A view at `now`; the wall clock is 5 s ahead of the monotonic one. */
export function contextAt(now: number, votingNodes = 5): ViewContext {
  return { now: monotonicMs(now), readAt: 5000 + now, votingNodes, isQuarantined: () => false };
}

/** What five nodes say at `now`. Per node: `token@end`, `token` without expiry, `-` free, `?` silent, `?token@end` silent since then. */
export function statesAt(now: number, text: string): NodeKeyState[] {
  return text.split(" ").map((word, index) => {
    const isSilent = word.startsWith("?");
    const [token = "", end] = word.replace("?", "").split("@");
    const seenAt = monotonicMs(now);
    const remainingMs = end === undefined ? null : Number(end) - now;
    const times = { remainingMs, sentAt: seenAt, receivedAt: seenAt, isFound: false };
    const isThere = token !== "-" && token !== "";
    return {
      node: nodeId(NODES[index] ?? ""),
      key: isThere ? { type: "string", fingerprint: token, recognition: null, valueKind: "token", ...times } : null,
      silent: isSilent ? "no answer" : null,
      roundTripMs: 1,
    };
  });
}

/** The same word on all five nodes. */
export function onAll(word: string): string {
  return Array(5).fill(word).join(" ");
}

/** Judges a reading. @returns what became of the lock, with the lock itself where it has changed */
export function judged(
  store: LockStore,
  resource: string,
  states: readonly NodeKeyState[],
  context: ViewContext,
  recheck?: Recheck,
) {
  const judgement = store.judge(resource, states, context, recheck);
  return judgement.kind === "changed" ? { ...judgement, view: store.published(resource, context) } : judgement;
}

/** A reading as the API would return it. */
export function viewOf(store: LockStore, resource: string, states: readonly NodeKeyState[], context: ViewContext) {
  return toLockState(store.inspector.inspect(resource, context, states), context);
}

/** Assesses every listed lock again from its last reading, as the loop does when time passes. */
export function reassessAll(store: LockStore, context: ViewContext): void {
  for (const { resource, states } of [...store.rows.all.values()]) store.judge(resource, states, context);
}

export function timelineOf(store: LockStore, now: number, resource = "r") {
  return describeTimeline(store.holds.list(resource), now);
}

import { expect, test } from "vitest";
import { describeAction } from "@/lib/contract";

test.each([
  ["lock.released", "lost", "Release failed: the token did not match"],
  ["lock.extended", "lost", "Extend failed: the token did not match"],
  ["lock.force_expired", "expired", "Force-expired"],
  ["lock.force_expired", "partial", "Force-expire partially applied"],
  ["lock.force_expired", "refused: lock_changed", "Force-expire refused: lock changed"],
  ["lock.force_expired", null, "Force-expire: outcome unknown"],
  ["lock.released", "expired", "Release: lock had expired"],
  ["lock.acquired", "not_acquired: quorum_unreachable", "Acquire failed: no quorum"],
  ["lock.release_requested", "still_held", "Request release: still held"],
  ["node.faulted", "pause", "Pause"],
  ["node.faulted", "stop", "Stop"],
  ["node.faulted", null, "Stop or disrupt node: outcome unknown"],
  ["node.faulted", "failed", "Stop or disrupt node failed"],
  ["lock.moved_away", "moved", "lock moved away: moved"],
])("%s with the outcome %s reads: %s", (action, outcome, text) => {
  expect(describeAction({ action, outcome })).toBe(text);
});

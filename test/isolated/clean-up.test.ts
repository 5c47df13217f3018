import { afterEach, beforeEach, expect, test, vi } from "vitest";
import { asToken, type Token } from "@/lib/engine/core";
import { CleanUp } from "@/lib/engine/redis/voting/clean-up";

vi.mock("@/lib/engine/redis/timers", () => import("@/test/support/global-timers"));

beforeEach(() => {
  vi.useFakeTimers();
});
afterEach(() => {
  vi.useRealTimers();
});

test("a release is repeated when it is due, also while an older one is not due for long", async () => {
  const sent: Token[] = [];
  const [old, fresh] = [asToken("old"), asToken("fresh")];
  const cleanUp = new CleanUp(async ({ token }) => {
    sent.push(token);
    return token === old ? "failed" : "confirmed";
  });
  cleanUp.add({ resources: ["x"], token: old, keepTryingForMs: 60_000 }, "failed");
  // Repeated after 100, 400 and 1600 ms: the next time is in five seconds.
  await vi.advanceTimersByTimeAsync(2200);
  expect(sent).toEqual([old, old, old]);
  cleanUp.add({ resources: ["y"], token: fresh, keepTryingForMs: 60_000 }, "failed");
  await vi.advanceTimersByTimeAsync(200);
  expect(sent).toEqual([old, old, old, fresh]);
  cleanUp.stop();
});

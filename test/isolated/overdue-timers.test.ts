// Node.js warns of a negative delay only once in a process.

import { expect, test, vi } from "vitest";
import { systemClock } from "@/lib/engine/redis";
import { withinLimit } from "@/lib/engine/redis/connection/time-limit";

test("a deadline that has just passed ends its wait without a warning", async () => {
  const warn = vi.spyOn(process, "emitWarning");
  await new Promise<void>((resolve) => systemClock.schedule(-0.1, resolve, true));
  expect(await withinLimit(new Promise(() => undefined), -0.1)).toEqual({ kind: "timeout" });
  expect(warn).not.toHaveBeenCalled();
});

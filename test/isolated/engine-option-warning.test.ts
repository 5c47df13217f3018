import { expect, test, vi } from "vitest";
import { createCompatTestRedlock } from "@/lib/engine/testing";

test("a mistake that every client and call repeats causes one process warning", async () => {
  const warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
  for (const retryDelay of [-1, -2, -3]) {
    await createCompatTestRedlock({ time: "manual" }).acquire(["r"], 1000, { retryDelay });
  }
  expect(warn.mock.calls).toEqual([[expect.stringContaining("retryDelay must be"), { code: "REDLOCK_OPTION" }]]);
});

import { expect, test, vi } from "vitest";
import { trace } from "@/lib/cli/commands/trace";
import type { Session } from "@/lib/cli/session";

test("trace refuses a duration over the limit before it announces anything", async () => {
  const say = vi.fn();
  const output = { isTerminal: false, print: say, answer: say, note: say };
  const given = {
    words: [],
    values: { duration: "31s", yes: true },
    rest: [],
    output,
    signal: new AbortController().signal,
  };
  await expect(trace.run(given, {} as Session)).rejects.toThrow("--duration must be between 1ms and 30s.");
  expect(say).not.toHaveBeenCalled();
});

import { expect, it } from "vitest";
import { eventWords } from "@/components/history/event-looks";

it("History does not claim that no console ran during a gap, which may have been a stall", () => {
  const gap = { id: "gap:1000", kind: "gap", at: 1000, until: 5000 } as unknown as Parameters<typeof eventWords>[0];
  expect(eventWords(gap).text).toBe("Not observed");
});

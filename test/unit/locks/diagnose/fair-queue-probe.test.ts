import { expect, test } from "vitest";
import { hexTokens } from "@/lib/masters/layouts/random-tokens";

test("the fair queue is read behind a node-redlock holder, and an empty one proves nothing", () => {
  expect(hexTokens.find(({ id }) => id === "redlock-hex")?.waiters?.("r")).toMatchObject({
    sources: [{ kind: "sorted_set", key: "redlock:{guard}:queue:r" }],
    isComplete: false,
  });
});

import { createRequire } from "node:module";
import { expect, it } from "vitest";

const withoutDescriptions: (source: string) => string = createRequire(import.meta.url)(
  "../../../lib/setup/without-descriptions.cjs",
);

it("removes descriptions, and keeps the checks and their messages", () => {
  const source = `z.string().describe("A \\"name\\") of a lock.").min(1, "enter a name").describe(
    "First line, " +
      "second line.",
  ).optional()`;
  expect(withoutDescriptions(source)).toBe('z.string().min(1, "enter a name").optional()');
});

it("leaves a description that is computed", () => {
  const source = 'z.string().describe("At most " + LIMIT).describe(describeLimit("ms"))';
  expect(withoutDescriptions(source)).toBe(source);
});

import { expect, test } from "vitest";
import { runProgram } from "@/lib/setup/children.mjs";
import { requireProgram } from "@/lib/setup/programs/find.mjs";

test("Docker Compose accepts compose.yaml without a warning", async () => {
  const args = ["-f", "lib/server/deploy/compose.yaml", "config", "--quiet"];
  expect(await runProgram(requireProgram("compose"), args)).toMatchObject({ code: 0, output: "" });
});

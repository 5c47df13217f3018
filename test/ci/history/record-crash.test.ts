import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, test } from "vitest";
import { bundle } from "@/lib/setup/bundle.mjs";
import { recordIn } from "../../support/console/record";
import { makeBundleFolder } from "../../support/run-bundled.mjs";
import { until } from "../../support/until";

const folder = mkdtempSync(join(tmpdir(), "redlock-crash-"));
const program = makeBundleFolder();

beforeAll(() => bundle(process.cwd(), { writer: "test/support/console/record-writer.ts" }, program));
afterAll(() => {
  for (const made of [folder, program]) rmSync(made, { recursive: true, force: true });
});

const ENTRIES = 50;

test("SIGKILL at any moment loses no action that was written, and the next console goes on", async () => {
  const written: string[] = [];
  for (let kill = 0; kill < 4; kill += 1) {
    const writer = spawn(process.execPath, [
      join(program, "writer.mjs"),
      join(folder, "console.db"),
      String(1e6 * kill),
    ]);
    let printed = "";
    writer.stdout.on("data", (chunk) => {
      printed += chunk;
    });
    await until(() => printed.split("\n").length > ENTRIES, "the writer to be at work");
    writer.kill("SIGKILL");
    await once(writer, "close");
    written.push(...printed.split("\n").slice(0, -1));
  }
  const found = new Set((await recordIn(folder)).map(({ id }) => id));
  expect(written.filter((id) => !found.has(id))).toEqual([]);
  expect(written.length).toBeGreaterThan(4 * ENTRIES - 1);
});

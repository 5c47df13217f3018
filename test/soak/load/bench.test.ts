// What `npm run bench -- NAME --json FILE` writes is read by others: its shape is looked at, and no time.

import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";

async function bench(name: string, ...words: readonly string[]): Promise<unknown> {
  const folder = mkdtempSync(join(tmpdir(), "redlock-bench-test-"));
  try {
    const file = join(folder, "result.json");
    const child = spawn(process.execPath, ["test/tools/bench/main.mjs", name, "--json", file, ...words], {
      stdio: ["ignore", "ignore", "inherit"],
    });
    expect(await new Promise((resolve) => child.once("close", resolve))).toBe(0);
    return JSON.parse(readFileSync(file, "utf8"));
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const anyNumber = expect.any(Number);
const place = {
  machine: { cpus: anyNumber, model: expect.any(String), memoryGb: anyNumber },
  versions: expect.objectContaining({
    node: process.version,
    redis: expect.any(String),
    "redlock-5": expect.any(String),
  }),
};

test("throughput", async () => {
  const words = ["--seconds", "1", "--rounds", "1", "--concurrency", "1,10", "--subjects", "engine,resp-bound"];
  const row = { cyclesPerSecond: anyNumber, p50Ms: anyNumber, p99Ms: anyNumber, clientCpuUsPerCycle: anyNumber };
  expect(await bench("throughput", ...words)).toMatchObject({
    name: "throughput",
    ...place,
    rows: [5, 1].flatMap((masters) =>
      [1, 10].flatMap((concurrency) => [
        { subject: "engine", masters, concurrency, ...row },
        { subject: "resp-bound", masters, concurrency, ...row },
      ]),
    ),
  });
});

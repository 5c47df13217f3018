import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, symlinkSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, test, vi } from "vitest";
import { runFault } from "../../support/engine/run-fault";
import { runFaultChecker } from "../../tools/fault/run";

// The fault checker in short. fault-scenarios.test.ts has all scenarios, and `test/soak` random faults for a minute.

test("over the same fault this engine stays green, and a library that fails goes red", async () => {
  const { output, lastLine } = await runFault("--scenario", "late third vote", "--seed", "1");
  // Which of the libraries fails depends on how late a busy machine is.
  expect(output).toMatch(/\| late third vote[^|]*\| ok, refused \| .*\*\*V\*\* .*while another holds it/);
  expect(lastLine, output).toMatch(/^violations 0, grants \d+, faults 6, /);
}, 60_000);

function removeKeptLogs(output: string): void {
  const kept = /logs are kept in (\S+)/.exec(output)?.[1];
  if (kept !== undefined) rmSync(kept, { recursive: true, force: true });
}

test.concurrent("an empty restart of one Redis fails a library that has no guard", async ({ expect }) => {
  const { code, output, lastLine } = await runFault(
    ..."--single empty-restart --client redlock-5 --ttl 10000 --seed 1".split(" "),
  );
  removeKeptLogs(output);
  expect(output).toMatch(/\| Redis restarts empty \| redlock 5 \| [\d.]+s[^|]* \| [\d.]+s \| lost \|/);
  expect([code, lastLine]).toEqual([1, "FAILED: redlock-5 in empty-restart"]);
});

test.concurrent("a short run of random restarts reports its figures, and this engine passes", async ({ expect }) => {
  const { code, output, lastLine } = await runFault(..."--restarts --nodes 1 --seconds 15 --seed 1".split(" "));
  removeKeptLogs(output);
  expect(output).toMatch(/^Kills: [1-9].*\nGrants: [1-9].*\n.*\nOverlaps: 0\nLongest time without a grant: /m);
  expect([code, lastLine], output).toEqual([0, expect.stringMatching(/^PASSED/)]);
});

let withoutCompiler: string;
beforeAll(() => {
  withoutCompiler = mkdtempSync(join(tmpdir(), "redlock-no-compiler-"));
  const server = execFileSync("/bin/sh", ["-c", "command -v redis-server"], { encoding: "utf8" }).trim();
  symlinkSync(server, join(withoutCompiler, "redis-server"));
});
afterEach(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
});
afterAll(() => rmSync(withoutCompiler, { recursive: true, force: true }));

test("without a C compiler the faults that need one are left out, and said to be", async () => {
  vi.stubEnv("PATH", withoutCompiler);
  const { output, lastLine } = await runFault("--seconds", "1", "--seed", "1");
  const kept = /history is kept in (\S+)/.exec(output)?.[1];
  if (kept !== undefined) rmSync(kept, { recursive: true, force: true });
  expect(output).toMatch(/^Left out: slow-fsync, clock-step; .*no C compiler \(cc, gcc, clang\).*install one/m);
  expect(output).toMatch(/kill-empty,flush, 1 s/);
  expect(lastLine, output).toMatch(/^violations 0, /);
}, 60_000);

test("asked for by name, they are refused with the reason", async () => {
  const printed = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  // Here, since it starts none of its programs.
  const refuse = async (...words: readonly string[]) => {
    printed.mockClear();
    expect(await runFaultChecker(words, { root: "", worker: "", holder: "", application: "" })).toBe(2);
    return printed.mock.calls.join("");
  };
  expect(await refuse("--nodes", "2", "--nemesis", "clock-step")).toMatch(
    /^Impossible here: clock-step; with fewer than 3 nodes/m,
  );
  vi.stubEnv("PATH", withoutCompiler);
  const output = await refuse("--nemesis", "hold,clock-step");
  expect(output).toMatch(/^Impossible here: clock-step; .*no C compiler/m);
  expect(output).not.toContain("violations");
});

import { cpSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, test } from "vitest";
import { installed, ROOT, run, startConsole } from "../../support/console/installed";

const base = mkdtempSync(join(tmpdir(), "redlock-console-package-"));
afterAll(() => rmSync(base, { recursive: true, force: true }));

test("a Git address gives the same console", async () => {
  const repository = join(base, "repository");
  const files = await run(ROOT, "git", "ls-files", "--cached", "--others", "--exclude-standard");
  for (const file of files.trim().split("\n")) cpSync(join(ROOT, file), join(repository, file));
  const git = (...args: string[]) =>
    run(repository, "git", "-c", "user.name=test", "-c", "user.email=test@localhost", ...args);
  await git("init", "--quiet");
  await git("add", "--all");
  await git("commit", "--quiet", "--message", "Everything");
  const { stop } = await startConsole(await installed(base, `git+file://${repository}`));
  await stop();
});

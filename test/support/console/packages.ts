import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { runProgram } from "@/lib/setup/children.mjs";
import { withLock } from "@/lib/setup/lock.mjs";
import project from "@/package.json";

const ROOT = process.cwd();
const LIMIT_MS = 300_000;
const FOLDER = join(ROOT, "test-results");

/** Makes both packages and `dist`, once for all files of a run. */
export async function makePackages() {
  mkdirSync(FOLDER, { recursive: true });
  await withLock(FOLDER, async () => {
    const [stamp, run] = [join(FOLDER, "packed"), String(process.env.TEST_RUN)];
    if (existsSync(stamp) && readFileSync(stamp, "utf8") === run) return;
    const words = ["lib/setup/main.mjs", "package"];
    const { code, output } = await runProgram(process.execPath, words, { cwd: ROOT, limitMs: LIMIT_MS });
    if (code !== 0) throw new Error(output);
    writeFileSync(stamp, run);
  });
  const { name, version } = project;
  return { console: join(ROOT, `${name}-${version}.tgz`), engine: join(ROOT, `${name}-engine-${version}.tgz`) };
}

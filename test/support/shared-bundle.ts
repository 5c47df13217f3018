import { hash } from "node:crypto";
import { existsSync, mkdirSync, readdirSync, renameSync, rmSync } from "node:fs";
import { join } from "node:path";
import { fingerprintOf } from "@/lib/setup/build.mjs";
import { bundle } from "@/lib/setup/bundle.mjs";
import { withLock } from "@/lib/setup/lock.mjs";
import { ROOT } from "./run-bundled.mjs";

const SOURCES = ["lib", "test/support", "package-lock.json", "tsconfig.json"];

interface SharedBundle {
  /** Contains `NAME.mjs` for each program, once `build` has resolved. */
  readonly folder: string;
  /** Bundles the programs, unless another test file has done so from the same sources. */
  build(): Promise<void>;
}

/** @param programs source files below the project's folder, by the names of their bundles */
export function sharedBundle(programs: Readonly<Record<string, string>>): SharedBundle {
  const cache = join(ROOT, "node_modules/.cache/redlock-test-programs", hash("md5", JSON.stringify(programs)));
  const folder = join(cache, fingerprintOf(ROOT, SOURCES));
  async function replaceBundle(): Promise<void> {
    if (existsSync(folder)) return;
    for (const name of readdirSync(cache)) rmSync(join(cache, name), { recursive: true, force: true });
    const draft = join(cache, "draft");
    await bundle(ROOT, programs, draft);
    // Atomic, because readers take no lock.
    renameSync(draft, folder);
  }
  return {
    folder,
    async build() {
      if (existsSync(folder)) return;
      mkdirSync(cache, { recursive: true });
      await withLock(cache, replaceBundle);
    },
  };
}

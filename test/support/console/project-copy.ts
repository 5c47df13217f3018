import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";

/** The project in a folder of its own, which may have files that other tests must not see. */
export interface ProjectCopy {
  readonly folder: string;
  remove(): void;
}

/** @param files written at the top level, by name */
export function copyProject(files: Readonly<Record<string, string | Buffer>>): ProjectCopy {
  const folder = mkdtempSync(join(tmpdir(), "redlock-console-project-"));
  const link = (path: string) => symlinkSync(join(process.cwd(), path), join(folder, path));
  for (const name of readdirSync(".")) if (name !== "lib" && !name.startsWith(".env")) link(name);
  mkdirSync(join(folder, "lib"));
  for (const name of readdirSync("lib")) if (name !== "setup") link(`lib/${name}`);
  // The launcher takes the folder it really stands in for the project's.
  cpSync("lib/setup", join(folder, "lib/setup"), { recursive: true });
  for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  return { folder, remove: () => rmSync(folder, { recursive: true, force: true }) };
}

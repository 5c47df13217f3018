import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

/** The commit of version 0.14, the only release whose interfaces are recorded. */
export const LAST_RELEASE = "31f1b99c";

/** Recordings are never changed to fit the code. */
export function readRecording<T>(release: string, name: string): T {
  return JSON.parse(gunzipSync(readFileSync(`test/released/${release}/${name}.json.gz`)).toString());
}

/** Calls a synchronous function in a temporary working directory that contains the files. */
export function withFiles<T>(files: Record<string, string>, use: (folder: string) => T): T {
  const previous = process.cwd();
  const folder = mkdtempSync(join(tmpdir(), "redlock-released-"));
  try {
    for (const [name, text] of Object.entries(files)) writeFileSync(join(folder, name), text);
    process.chdir(folder);
    return use(process.cwd());
  } finally {
    process.chdir(previous);
    rmSync(folder, { recursive: true });
  }
}

/** The path of every field in a JSON value, without array indexes. */
export function listFields(value: unknown, path = ""): string[] {
  if (value === null || typeof value !== "object") return [path];
  const fields = Object.entries(value).flatMap(([key, item]) =>
    listFields(item, `${path}/${Array.isArray(value) ? "*" : key}`),
  );
  return [...new Set([path, ...fields])];
}

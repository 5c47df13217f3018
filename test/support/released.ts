import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gunzipSync } from "node:zlib";

export const RELEASES = [
  "d922d57",
  "1a11fd45",
  "0278cc02",
  "e468cdce",
  "79b0ec9b",
  "f283c8aa",
  "bac308f9",
  "a9934156",
  "114e282e",
  "83ed57fb",
  "374a28ec",
  "74fd6c20",
  "82f954ae",
] as const;
export const LAST_RELEASE = "1ebf50ff";
export type Release = (typeof RELEASES)[number] | typeof LAST_RELEASE;

/** Recordings are never changed to fit the code. */
export function readRecording<T>(release: Release, name: string): T {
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

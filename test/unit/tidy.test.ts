// Rules of lib/README.md that the linter cannot check. Each rule is also tried on files that break it, so that a rule that
// finds nothing any more fails.

import { existsSync, readdirSync, readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { ERROR_STATUS } from "@/lib/api/contract";
import { plant, RULES } from "../support/tidy-cases";
import { IMPORT_TABLE, moduleOf } from "../support/tidy-imports";
import { topLevel, undocumentedCodes } from "../support/tidy-shape";
import { readSources } from "../support/tidy-source";

const root = fileURLToPath(new URL("../..", import.meta.url)).replace(/\/$/, "");
const rootFiles = ["instrumentation.ts", "next.config.js", "README.md"].filter((name) => existsSync(`${root}/${name}`));
const sources = readSources(root, ["app", "components", "lib", "test"], rootFiles);

describe("the sources", () => {
  for (const { rule, says } of RULES) {
    it(says, () => expect(rule(sources)).toEqual([]));
  }

  it("have only known entries at the top level", () => {
    // Git ignores what is built or installed there.
    const ignored = readFileSync(`${root}/.gitignore`, "utf8").split("\n");
    const isIgnored = (name: string) =>
      ignored.some(
        (line) => line.replaceAll("/", "") === name || (line.startsWith("*") && name.endsWith(line.slice(1))),
      );
    expect(topLevel(readdirSync(root).filter((name) => !isIgnored(name)))).toEqual([]);
  });

  it("explain every error code", () => {
    const documents = sources.filter((file) => file.path.endsWith("README.md"));
    expect(undocumentedCodes(Object.keys(ERROR_STATUS), documents)).toEqual([]);
  });

  it("are all read", () => {
    const modules = new Set(sources.map((file) => moduleOf(file.path)));
    expect([...modules]).toEqual(expect.arrayContaining(["lib/engine/core", "lib/api/contract", "lib/setup"]));
  });
});

describe("a rule", () => {
  for (const { rule, says, broken, sound } of RULES) {
    it(`finds a violation: ${says}`, () => {
      for (const [file, place] of broken) {
        const problems = rule([file]);
        expect(problems, file.text).toHaveLength(1);
        expect(problems[0]).toMatch(new RegExp(`^${place.replace(/[[\]]/g, "\\$&")} `));
      }
    });

    it(`accepts correct files: ${says}`, () => {
      for (const file of sound) expect(rule([file]), file.text).toEqual([]);
    });
  }

  it("of the import table lists only modules above it", () => {
    const rows = Object.keys(IMPORT_TABLE);
    for (const [row, allowed] of Object.entries(IMPORT_TABLE)) {
      for (const target of allowed) expect(rows.indexOf(target), `${row} → ${target}`).toBeLessThan(rows.indexOf(row));
      expect(rows).toEqual(expect.arrayContaining([...allowed]));
    }
  });

  it("finds an unknown entry at the top level", () => {
    expect(topLevel(["app", "utils", ".vscode"])).toEqual(["utils:1 does not belong at the top level"]);
  });

  it("finds an error code that no document explains", () => {
    const document = plant("README.md", "| `not_found` | no such node |");
    expect(undocumentedCodes(["not_found", "internal"], [document])).toEqual([expect.stringContaining("`internal`")]);
  });
});

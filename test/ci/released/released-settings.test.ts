import { describe, expect, test } from "vitest";
import { parseArguments } from "@/lib/cli/program/parser";
import { readSettings } from "@/lib/config";
import { withFiles } from "../../support/released";
import { listExpected } from "../../support/released-changes";

describe("in the last release", () => {
  test.each(listExpected("settings"))("$env with files $files keeps its meaning", ({ env, files, config }) => {
    const result = withFiles(files, (folder) => JSON.stringify(readSettings(folder, env)).replaceAll(folder, "$CWD"));
    expect(JSON.parse(result)).toMatchObject({ errors: [], config });
  });

  test.each(listExpected("serve-flags"))("$flag sets $variable", async ({ flag, takesValue, variable }) => {
    expect(await parseArguments(takesValue ? [flag, "1"] : [flag])).toMatchObject({ settings: { [variable]: "1" } });
  });
});

import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { expect, test } from "vitest";
import { COMMANDS } from "@/lib/cli/program/commands";
import { PARSER_COMMANDS } from "@/lib/cli/program/parser";
import { openApi } from "@/lib/server/http/api";
import { formatTable } from "../support/markdown-table";
import { withMarkedText } from "../support/marked-text.mjs";

interface OpenApiDocument {
  /** Operations by path and method. `description` names the role, and is absent if no login is needed. */
  readonly paths: Record<string, Record<string, { readonly summary: string; readonly description?: string }>>;
}

/** The endpoints that scripts commonly call. The manual refers to the OpenAPI document for the others. */
const COMMON_PATH =
  /^\/api\/v1\/(locks(\/\{id\}|\/bulk)?(\/(extend|release|force-expire|revoke|undo|request-release|holds))?|cluster|causes|alerts(\/mutes)?|rules|audit|events)$/;

function listCommands(): string {
  const rows = Object.entries({ ...COMMANDS, ...PARSER_COMMANDS }).map(([name, { takes, summary }]) => [
    `\`${takes === undefined ? name : `${name} ${takes}`}\``,
    summary,
  ]);
  return formatTable(["Command", "Purpose"], rows);
}

function listEndpoints(): string {
  const rows = Object.entries((openApi() as OpenApiDocument).paths)
    .filter(([path]) => COMMON_PATH.test(path))
    .flatMap(([path, operations]) =>
      Object.entries(operations).map(([method, { summary, description }]) => [
        `\`${method.toUpperCase()} ${path}\``,
        description?.replace(/.*`(\w+)`.*/, "$1") ?? "anyone",
        summary,
      ]),
    );
  return formatTable(["Endpoint", "Role", "Purpose"], rows);
}

test.each([
  ["docs/cli.md", "commands", listCommands],
  ["docs/api.md", "endpoints", listEndpoints],
])("%s has the current table of %s; `--update` writes it", async (page, name, list) => {
  await expect(withMarkedText(readFileSync(page, "utf8"), name, list())).toMatchFileSnapshot(resolve(page));
});

test("the OpenAPI document has the path of every route file, except catch-all routes, itself and single sign-on", () => {
  const paths = readdirSync("app", { recursive: true, encoding: "utf8" })
    .filter((file) => basename(file) === "route.ts" && !file.includes("[..."))
    .map((file) => `/${dirname(file).replace(/\[(\w+)\]/g, "{$1}")}`);
  const described = Object.keys((openApi() as OpenApiDocument).paths);
  expect(paths.filter((path) => !described.includes(path)).toSorted()).toEqual(["/api/openapi.json", "/login/oidc"]);
});

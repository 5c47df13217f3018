import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname, resolve } from "node:path";
import { expect, test } from "vitest";
import { COMMANDS } from "@/lib/cli/commands";
import { PARSER_COMMANDS } from "@/lib/cli/parser";
import { SCENARIOS } from "@/lib/lab/scenarios/table";
import { openApi } from "@/lib/server/http/api";
import { formatTable } from "../support/markdown-table";
import { withMarkedText } from "../support/marked-text.mjs";

interface OpenApiDocument {
  /** Operations by path and method. `description` names the role, and is absent if no login is needed. */
  readonly paths: Record<string, Record<string, { readonly summary: string; readonly description?: string }>>;
}

/** Every route: those of the OpenAPI document, and the two that it does not describe. */
const ROUTES = [
  ...Object.entries((openApi() as OpenApiDocument).paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, { summary, description }]) => ({
      method: method.toUpperCase(),
      path,
      role: description?.replace(/.*`(\w+)`.*/, "$1") ?? "anyone",
      summary,
    })),
  ),
  { method: "GET", path: "/api/openapi.json", role: "viewer", summary: "Get the OpenAPI description of the API" },
  { method: "GET", path: "/login/oidc", role: "anyone", summary: "Start or complete single sign-on in a browser" },
];

function listCommands(): string {
  const rows = Object.entries({ ...COMMANDS, ...PARSER_COMMANDS }).map(([name, { takes, summary }]) => [
    `\`${takes === undefined ? name : `${name} ${takes}`}\``,
    summary,
  ]);
  return formatTable(["Command", "Purpose"], rows);
}

function listEndpoints(): string {
  const rows = ROUTES.map(({ method, path, role, summary }) => [method, `\`${path}\``, role, summary]);
  return formatTable(["Method", "Path", "Role", "Purpose"], rows);
}

function listScenarios(): string {
  const rows = Object.values(SCENARIOS).map(({ title, question }) => [title, question]);
  return formatTable(["Scenario", "Question that it answers"], rows);
}

test.each([
  ["docs/cli.md", "commands", listCommands],
  ["docs/api.md", "endpoints", listEndpoints],
  ["docs/demonstration.md", "scenarios", listScenarios],
])("%s has the current table of %s; `--update` writes it", async (page, name, list) => {
  await expect(withMarkedText(readFileSync(page, "utf8"), name, list())).toMatchFileSnapshot(resolve(page));
});

test("the table of endpoints has the path of every route file, except catch-all routes", () => {
  const paths = readdirSync("app", { recursive: true, encoding: "utf8" })
    .filter((file) => basename(file) === "route.ts" && !file.includes("[..."))
    .map((file) => `/${dirname(file).replace(/\[(\w+)\]/g, "{$1}")}`);
  expect(paths).toContain("/healthz");
  expect(ROUTES.map(({ path }) => path)).toEqual(expect.arrayContaining(paths));
});

import { readdirSync, readFileSync } from "node:fs";
import { basename, dirname } from "node:path";
import { expect, test } from "vitest";
import { COMMANDS } from "@/lib/cli/program/commands";
import { openApi } from "@/lib/server/http/api";

interface OpenApiDocument {
  readonly paths: Record<string, unknown>;
}

test("the table in docs/cli.md names exactly the commands that exist", () => {
  const [table = ""] = /^\| To \| Commands \|\n(?:\|.*\n)+/m.exec(readFileSync("docs/cli.md", "utf8")) ?? [];
  const named = Array.from(table.matchAll(/`([\w-]+)`/g), ([, name]) => name);
  expect(named.toSorted()).toEqual(Object.keys(COMMANDS).toSorted());
});

test("the OpenAPI document has the path of every route file, except catch-all routes, itself and single sign-on", () => {
  const paths = readdirSync("app", { recursive: true, encoding: "utf8" })
    .filter((file) => basename(file) === "route.ts" && !file.includes("[..."))
    .map((file) => `/${dirname(file).replace(/\[(\w+)\]/g, "{$1}")}`);
  const described = Object.keys((openApi() as OpenApiDocument).paths);
  expect(paths.filter((path) => !described.includes(path)).toSorted()).toEqual(["/api/openapi.json", "/login/oidc"]);
});

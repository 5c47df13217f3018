import { readdirSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { expect, test } from "vitest";
import { ENDPOINTS } from "@/lib/api/actions";

const FOLDER = "app/api/v1";
const FILES = readdirSync(FOLDER, { recursive: true, encoding: "utf8" }).filter(
  (file) => file.endsWith("route.ts") && !file.includes("..."),
);

test.each(FILES)("%s names every endpoint that it takes from the catch-all", (file) => {
  const route = new RegExp(`^/${dirname(file).replace(/\[\w+\]/g, "[^/]+")}$`);
  const named = readFileSync(join(FOLDER, file), "utf8").match(/(?<=")[A-Z]+ \/[^"]+/g);
  expect(new Set(named)).toEqual(new Set(ENDPOINTS.filter(({ path }) => route.test(path)).map(({ name }) => name)));
});

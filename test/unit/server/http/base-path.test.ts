import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { runInNewContext } from "node:vm";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { readEnvironment } from "@/lib/config";
import { addBasePath, refuseOwnPath, removeBasePath } from "@/lib/server/http/base-path";
import { freeBasePath, freeCode, PLACEHOLDER } from "@/lib/setup/build-path.mjs";

describe("REDLOCK_BASE_PATH", () => {
  test.each([
    ["/locks-console", "/locks-console"],
    ["locks-console/", "/locks-console"],
    ["/tools/locks", "/tools/locks"],
    ["/", ""],
    [null, ""],
  ])("%j is the path %j", (text, expected) => {
    const { config, errors } = readEnvironment({ REDLOCK_BASE_PATH: text ?? undefined });
    expect([config.basePath, errors]).toEqual([expected, []]);
  });

  test.each(["https://example.com/locks", "/a b", "/../etc", '/"', "/a//b", "/ä"])("%j is refused", (text) => {
    const { config, errors } = readEnvironment({ REDLOCK_BASE_PATH: text ?? undefined });
    expect([config.basePath, errors]).toEqual([
      "",
      expect.arrayContaining([expect.stringContaining("such as /locks-console")]),
    ]);
  });
});

test.each([
  ["/tools", "/tools", "/", "/tools"],
  ["/tools", "/tools/", "/", "/tools"],
  ["/tools", "/tools?a=1", "/?a=1", "/tools?a=1"],
  ["/tools", "/tools/locks?a=/tools", "/locks?a=/tools", "/tools/locks?a=/tools"],
  ["/tools", "/locks", "/locks", "/tools/locks"],
  ["/tools", "/toolsmith", "/toolsmith", "/tools/toolsmith"],
  ["", "/locks", "/locks", "/locks"],
])("below %j, %s is the page %s, and %s for Next", (basePath, url, page, forNext) => {
  expect(removeBasePath(url, basePath)).toBe(page);
  expect(addBasePath(page, basePath)).toBe(forNext);
});

describe("a build", () => {
  let root: string;
  beforeEach(() => {
    root = mkdtempSync(join(tmpdir(), "redlock-base-path-"));
  });
  afterEach(() => rmSync(root, { recursive: true }));

  const write = (path: string, text: string) => {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), text);
  };
  const read = (path: string) => readFileSync(join(root, path), "utf8");

  test("has the path of its start in each script, and in the browser that of the script's address", () => {
    const code = `[\`${PLACEHOLDER}/icon.svg\`, "${PLACEHOLDER}", "${PLACEHOLDER}/_next/" + 1]`;
    write(".next/server/chunks/a.js", code);
    write(".next/static/chunks/a.js", code);
    freeBasePath(root);
    const expected = ["/x/icon.svg", "/x", "/x/_next/1"];
    expect(runInNewContext(read(".next/server/chunks/a.js"), { redlockBasePath: "/x" })).toEqual(expected);
    const document = { currentScript: { src: "https://example.com/x/_next/static/chunks/a.js" } };
    expect(runInNewContext(read(".next/static/chunks/a.js"), { document, URL })).toEqual(expected);
  });

  test("has routes that match with every path", () => {
    const redirects = [
      { source: `${PLACEHOLDER}/`, destination: PLACEHOLDER },
      { source: "/:path+/", destination: "/:path+" },
    ];
    write(".next/routes-manifest.json", JSON.stringify({ basePath: PLACEHOLDER, redirects }));
    freeBasePath(root);
    expect(JSON.parse(read(".next/routes-manifest.json"))).toEqual({ basePath: "", redirects: [redirects[1]] });
  });

  test("in which the path has an unknown form is refused", () => {
    expect(() => freeCode(`"a${PLACEHOLDER}"`, "a.js")).toThrow("a.js");
  });

  test("refuses a path that begins like one of its pages", () => {
    write(".next/app-path-routes-manifest.json", JSON.stringify({ "/locks/[resource]/page": "/locks/[resource]" }));
    expect(() => refuseOwnPath(root, "/locks/console")).toThrow("Choose another");
    expect(() => refuseOwnPath(root, "/locks-console")).not.toThrow();
  });
});

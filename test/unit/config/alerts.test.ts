import { describe, expect, test } from "vitest";
import { maskedLines, readEnvironment } from "@/lib/config";
import { ALERT_CAUSES } from "@/lib/contract";

const SECRET = "T0K3N";
const URL_WITH_SECRET = `https://hooks.slack.com/services/${SECRET}?sig=${SECRET}`;

function read(value: unknown, env: Record<string, string> = {}) {
  const text = typeof value === "string" ? value : JSON.stringify(value);
  return readEnvironment({ REDLOCK_ALERTS: text, ...env });
}

describe("REDLOCK_ALERTS", () => {
  test("has a default for everything but the address", () => {
    const { config, errors } = read([{ url: URL_WITH_SECRET }]);
    expect(errors).toEqual([]);
    expect(config.alerts).toEqual([
      {
        ...{ url: URL_WITH_SECRET, form: "json", causes: [...ALERT_CAUSES], afterMs: 30_000 },
        name: "json to https://hooks.slack.com/***",
      },
    ]);
  });

  test("can be a file, also by REDLOCK_ALERTS_FILE", () => {
    const readFile = () => JSON.stringify([{ url: URL_WITH_SECRET, afterMs: "2m" }]);
    for (const name of ["REDLOCK_ALERTS", "REDLOCK_ALERTS_FILE"]) {
      const { config, errors } = readEnvironment({ [name]: "/etc/alerts.json" }, { readFile });
      expect([errors, config.alerts[0]?.afterMs]).toEqual([[], 120_000]);
    }
  });

  test("is shown without the secret parts of addresses", () => {
    const lines = maskedLines(read([{ url: URL_WITH_SECRET, form: "slack", headers: { Authorization: SECRET } }])).join(
      "\n",
    );
    expect(lines).toContain("REDLOCK_ALERTS=slack to https://hooks.slack.com/***");
    expect(lines).not.toContain(SECRET);
  });

  test.each([
    [URL_WITH_SECRET, "must be JSON, or the path of a readable JSON file"],
    [`[{ "url": "${URL_WITH_SECRET}" "form": "slack" }]`, "invalid JSON"],
    [`[${URL_WITH_SECRET}]`, "invalid JSON"],
    [{ url: URL_WITH_SECRET }, "must be a list"],
    [[URL_WITH_SECRET], "entry 1: must be an object"],
    [[{ url: `ftp://${SECRET}` }], "url must be the webhook's URL"],
    [[{ url: `https://ann:${SECRET}@example.com` }], "url must not contain a user name or password"],
    [[{ url: URL_WITH_SECRET, form: SECRET }], "form must be one of json, slack, teams"],
    [[{ url: URL_WITH_SECRET, causes: ["no_quorum", SECRET] }], "causes must be a list of these values"],
    [[{ url: URL_WITH_SECRET, afterMs: -1 }], "afterMs must be a number of milliseconds"],
    [[{ url: URL_WITH_SECRET, [SECRET]: 1 }], "unknown field"],
    [[{ url: URL_WITH_SECRET, format: SECRET }], "format"],
    [[{ url: URL_WITH_SECRET, headers: SECRET }], "headers must map"],
    [[{ url: URL_WITH_SECRET, headers: { [`Bearer ${SECRET}`]: "x" } }], "headers must map"],
    [[{ url: URL_WITH_SECRET, headers: { Authorization: `a\n${SECRET}` } }], "headers must map"],
    [[{ url: URL_WITH_SECRET, headers: { Host: SECRET } }], "headers cannot set host"],
    [[{ url: URL_WITH_SECRET, labels: { env: SECRET } }], "labels needs the form alertmanager"],
    [[{ url: URL_WITH_SECRET, form: "alertmanager", labels: { "a-b": SECRET } }], "labels must map"],
  ])("is refused with a sentence that quotes no secret: %#", (value, sentence) => {
    const errors = read(value).errors.join("\n");
    expect(errors).toContain(sentence);
    expect(errors).not.toContain(SECRET);
  });
});

test("REDLOCK_PUBLIC_URL is the address for links, by default where the console answers", () => {
  const urlOf = (env: Record<string, string>) => readEnvironment(env).config.publicUrl;
  expect(urlOf({ REDLOCK_PUBLIC_URL: "https://ops.example.com/locks/" })).toBe("https://ops.example.com/locks");
  expect(urlOf({ PORT: "4000", REDLOCK_BASE_PATH: "/locks-console" })).toBe("http://127.0.0.1:4000/locks-console");
  expect(readEnvironment({ REDLOCK_PUBLIC_URL: "locks.example.com" }).errors.join()).toContain(
    "https://locks.example.com",
  );
});

test.each([
  ["https://ops.example.com", "/locks-console", true],
  ["https://locks-console", "/locks-console", true],
  ["https://ops.example.com/locks-console/", "/locks-console", false],
  ["https://ops.example.com/locks", "/", false],
])("REDLOCK_PUBLIC_URL %s with the base path %s starts; warning: %s", (url, basePath, isWarned) => {
  const { config, errors, warnings } = readEnvironment({ REDLOCK_PUBLIC_URL: url, REDLOCK_BASE_PATH: basePath });
  expect(errors).toEqual([]);
  expect(config.publicUrl).toBe(url.replace(/\/$/, ""));
  expect(warnings).toEqual(isWarned ? [expect.stringContaining(`${url}${basePath}`)] : []);
});
